using System.Buffers.Text;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>CLUSTERSCAN of Valkey, which iterates over the keys of the whole cluster. A cursor is shard-{tag}-token.
/// The tag hashes to the first slot that is not finished, so that clients can route the cursor like a key.</summary>
internal sealed class ClusterScanCommand(ConnectionSession session, ClientRequest request)
{
    private static readonly Lazy<int[]> s_tags = new(FindTags);

    private readonly RespArguments _options = new();
    private int? _onlySlot;
    private int _slot;

    public static CommandSpec Row => ServerCommand.Row("clusterscan", -2, CommandFlags.ReadOnly | CommandFlags.NoMulti,
        (session, request) => new ClusterScanCommand(session, request).Run(), "Iterate over the keys of all nodes");

    private static int[] FindTags()
    {
        var tags = new int[HashSlot.Count];
        Span<byte> digits = stackalloc byte[10];
        for (int number = 1, left = tags.Length; left > 0; number++)
        {
            Utf8Formatter.TryFormat(number, digits, out var length);
            ref var tag = ref tags[HashSlot.Of(digits[..length])];
            if (tag == 0)
                (tag, left) = (number, left - 1);
        }
        return tags;
    }

    private void Run()
    {
        try
        {
            ParseOptions(request.Arguments.List);
            if (request.Arguments[1] is not [(byte)'0'])
            {
                Scan(request.Arguments[1]);
                return;
            }
            WritePage(shard: 0, _onlySlot ?? 0, token: 0, []);
            request.Complete();
        }
        catch (CommandException invalid)
        {
            request.Fail(invalid.Message);
        }
    }

    private void ParseOptions(ArgumentList arguments)
    {
        const string badSlot = "ERR Invalid or out of range slot";
        ThrowIf(arguments.Count % 2 != 0);
        for (var at = 0; at < arguments.Count; at += 2)
        {
            if (!Token.Is(arguments[at], "SLOT"u8))
            {
                _options.AddAll(arguments.Slice(at, 2));
                continue;
            }
            ThrowIf(_onlySlot is not null, "ERR SLOT option can only be specified once");
            _onlySlot = Token.Integer(arguments[at + 1], min: 0, badSlot) is < HashSlot.Count and var slot
                ? (int)slot : throw new CommandException(badSlot);
        }
        if (ScanOptions.TryParse(_options.List, out _) is { } error)
            throw new CommandException(error);
    }

    private void Scan(ReadOnlySpan<byte> cursor)
    {
        const string badCursor = "ERR Invalid cursor";
        var (open, close) = (cursor.IndexOf("-{"u8), cursor.IndexOf("}-"u8));
        ThrowIf(open < 0 || close < open, badCursor);
        var token = Token.Integer(cursor[(close + 2)..], min: 0, badCursor);
        _slot = HashSlot.Of(cursor);
        ThrowIf(_slot != (_onlySlot ?? _slot), "ERR Cursor slot mismatch with SLOT argument");
        if ((default(ShardTarget).Join(session.Map, cursor, out var target)
            ?? CommandDispatcher.MovedElsewhere(session, target)) is { } refusal)
        {
            request.Fail(refusal);
            return;
        }
        var command = new RespArguments();
        command.Add("shardstore.scan"u8);
        command.Add(Token.TryInteger(cursor[..open], out var shard) && shard == target.ShardId ? token : 0);
        command.AddAll(_options.List.Slice(2));
        session.Hold();
        SlotQuery.Send(session, request, command, _slot, OnPage);
    }

    private void OnPage(ShardRange shard, List<RespReply> replies)
    {
        var token = replies[0].Integer;
        var keys = Array.FindAll(replies[1].Items.ToArray(),
            key => HashSlot.Of(key.Bytes.Span) is var slot && slot >= _slot && slot == (_onlySlot ?? slot));
        WritePage(shard.Id, token != 0 ? _slot : _onlySlot is null ? shard.LastSlot + 1 : HashSlot.Count, token, keys);
    }

    private void WritePage(int shard, int slot, long token, RespReply[] keys)
    {
        request.Reply.WriteArrayHeader(2);
        request.Reply.WriteBulk(slot == HashSlot.Count ? "0" : $"{shard}-{{{s_tags.Value[slot]}}}-{token}");
        request.Reply.WriteArrayHeader(keys.Length);
        foreach (var key in keys)
            request.Reply.WriteBulk(key.Bytes.Span);
    }
}
