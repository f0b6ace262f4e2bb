using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Streams the keys that SCAN would return in each database as an RDB file. It takes one step whenever the
/// client has received everything so far: it either lists some keys of a shard or serializes them. Redis rejects a file
/// that has a key twice, so the keys of the current shard and database are remembered.</summary>
internal sealed class RdbTransfer(ConnectionSession session, ClientRequest request) : IRequestOwner
{
    private const int KeysPerStep = 256;
    private const int BytesPerSentKey = 64;
    private const byte DatabaseOpcode = 0xFE;
    private const byte EndOpcode = 0xFF;

    private readonly RespConnection _connection = session.Server.Connections.Open.First(c => c.Session == session);
    private readonly Queue<ShardRange> _ranges = new(ShardFanOut.OwnShards(session));
    private readonly byte[] _endMark = Encoding.ASCII.GetBytes(RandomNumberGenerator.GetHexString(40));
    private readonly HashSet<UInt128> _sent = [];
    private readonly List<byte[]> _listed = [];
    private readonly int _databases =
        Features.Databases.IsEnabledAt(session.Map.Level) ? session.Server.Live.DatabaseCount : 1;

    private int _database;
    private ShardRange _shard;
    private int _slot = -1;
    private long _token;
    private bool _hasReply;
    private volatile bool _isBusy;
    private volatile bool _isFinished;

    public bool IsOver => _isFinished || _connection.IsAborted;

    public bool IsGone => IsOver;

    public ReplyBudget? ReplyBudget => _connection.ReplyBudget;

    /// <summary>Called on the connection's loop when nothing is waiting to be sent.</summary>
    public void Continue()
    {
        if (_isBusy || IsOver)
            return;
        if (_slot < 0)
            SendHeader();
        if (_shard.Id != 0 && _token == 0 && _listed.Count == 0)
            (_slot, _shard) = (Math.Min(_shard.LastSlot, _ranges.Peek().LastSlot) + 1, default);
        if (_ranges.TryPeek(out var range) && _slot > range.LastSlot)
        {
            (_database, _slot) = ((_database + 1) % _databases, range.FirstSlot);
            if (_database == 0)
                _ranges.Dequeue();
            _sent.Clear();
        }
        if (_ranges.TryPeek(out range))
            Ask(_slot = Math.Max(_slot, range.FirstSlot));
        else
            SendEnd();
    }

    /// <summary>The protocol has no way to report an error inside a file, so the client only sees it break off.
    /// </summary>
    public void OnCompleted(ClientRequest step, int replyBytes)
    {
        if (!_hasReply && !IsOver)
        {
            step.WriteOutcome();
            var problem = RespErrorText.Show(step.Reply.Written.Trim("-\r\n"u8), charactersMax: 300);
            session.Server.Live.Failures.Report(
                "sync", step.Failure ?? new IOException($"The RDB file is incomplete: {problem}"));
            _connection.Abort();
        }
        step.Reply.Clear();
        _isBusy = _hasReply = false;
        _connection.Post();
    }

    private void Ask(int slot)
    {
        var (step, command) = (new ClientRequest(this), new RespArguments());
        step.Prepare(protocol: 2);
        step.Database = _database;
        step.SubmittedMicros = step.Connection.ReceivedMicros = session.Server.NowMicros;
        command.Add(_listed.Count > 0 ? "shardstore.records"u8 : "shardstore.scan"u8);
        _listed.ForEach(key => command.Add(key));
        if (_listed.Count == 0)
        {
            command.Add(_token);
            command.Add("COUNT"u8);
            command.Add(KeysPerStep);
        }
        _isBusy = true;
        SlotQuery.Send(session, step, command, slot, OnReply);
    }

    private void OnReply(ShardRange shard, List<RespReply> replies)
    {
        if (_shard.Id != 0 && _shard != shard)
        {
            // The shard has been split or merged, so its successor is listed from the start.
            (_shard, _token) = (default, 0);
            _listed.Clear();
        }
        else if (replies is [var token, var keys])
        {
            (_shard, _token) = (shard, token.Integer);
            _listed.AddRange(keys.Items.ToArray().Select(key => key.Bytes.ToArray())
                .Where(key => HashSlot.Of(key) >= _slot && _ranges.Peek().Holds(HashSlot.Of(key))));
        }
        else
        {
            SendRecords(replies[0].Items.Span);
        }
        _hasReply = true;
    }

    private void SendRecords(ReadOnlySpan<RespReply> records)
    {
        if ((long)_sent.Count * BytesPerSentKey > _connection.ReplyBudget.BytesMax)
            throw new InvalidOperationException("A shard has too many keys for SYNC; use 'shardstore export'.");
        if (_sent.Count == 0)
            _connection.Push([DatabaseOpcode, (byte)_database]);
        for (var i = 0; i < records.Length; i++)
        {
            if (!records[i].Bytes.IsEmpty && _sent.Add(XxHash128.HashToUInt128(_listed[i])))
                _connection.Push(records[i].Bytes.ToArray());
        }
        _listed.RemoveRange(0, records.Length);
    }

    private void SendHeader()
    {
        _slot = 0;
        _connection.Push([.. "$EOF:"u8, .. _endMark, .. "\r\n"u8]);
        var libraries = FunctionDump.Write(session.Server.Scripts.State.Libraries.Values.Select(each => each.Source));
        _connection.Push([.. "REDIS0010"u8, .. libraries[..^DumpFormat.TailBytes]]);
    }

    private void SendEnd()
    {
        // A checksum of zero means that there is none. Computing it for a large value would hold up the event loop.
        _connection.Push([EndOpcode, .. new byte[sizeof(ulong)], .. _endMark]);
        _isFinished = request.Connection.IsSilent = request.Connection.ClosesConnection = true;
        request.Complete();
    }
}
