using System.Collections.Immutable;
using System.Diagnostics;
using System.IO.Hashing;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Snapshots;

/// <summary>Produces an RDB file of some shards at one instant, from their <see cref="SnapshotCommands"/>. A shard's
/// keys are those that a scan finds and those that have changed since. Redis rejects a file that has a key twice, so
/// the keys of the current shard and database are remembered. It runs on the thread pool.</summary>
/// <param name="server">The node's server.</param>
/// <param name="shards">What the file covers.</param>
/// <param name="write">Receives the file in pieces, and completes when it has room for the next one.</param>
internal sealed class RdbSnapshot(ServerState server, ImmutableArray<ShardRange> shards, Func<byte[], Task> write)
{
    private const int KeysPerStep = 256;
    private const int BytesPerSentKey = 64;
    private const byte DatabaseOpcode = 0xFE;
    private const byte EndOpcode = 0xFF;
    private const int PausesMax = 5;

    /// <summary>The changed records of all shards may take this fraction of the smallest heap.</summary>
    private const int HeapDivisor = 8;
    private const long ShardBytesMin = 4 << 20;

    private static readonly TimeSpan s_pauseMax = TimeSpan.FromMilliseconds(500);

    private readonly long _id = server.Options.Random.NextInt64();
    private readonly HashSet<UInt128> _sent = [];
    private ulong _checksum;

    /// <summary>Returns the error if the cluster cannot take snapshots yet.</summary>
    public static string? Refuse(ConnectionSession session, string command) =>
        Features.RdbSnapshots.IsEnabledAt(session.Map.Level) ? null
            : $"ERR '{command}' {CommandLevel.Requirement(Features.RdbSnapshots.Level)}";

    /// <param name="begun">Is called once later writes can no longer reach the file.</param>
    /// <exception cref="IOException">The file is incomplete.</exception>
    public async Task WriteAsync(Action? begun = null)
    {
        var ended = 0;
        try
        {
            var databases = await BeginAsync();
            var libraries = server.Scripts.State.Libraries.Values.Select(static each => each.Source);
            begun?.Invoke();
            await WritePieceAsync([.. "REDIS0010"u8, .. FunctionDump.Write(libraries)[..^DumpFormat.TailBytes]]);
            for (; ended < shards.Length; ended++)
            {
                foreach (var database in databases[ended])
                    await WriteDatabaseAsync(shards[ended].Id, database);
                await SendAsync(shards[ended].Id, Command(SnapshotCommands.End, _id));
            }
            await WritePieceAsync([EndOpcode]);
            await write(BitConverter.GetBytes(_checksum));
        }
        finally
        {
            await NotifyAsync(shards[ended..], SnapshotCommands.End);
        }
    }

    private static RespArguments Command(string name, params ReadOnlySpan<long> numbers)
    {
        var command = new RespArguments();
        command.Add(Encoding.ASCII.GetBytes(name));
        foreach (var number in numbers)
            command.Add(number);
        return command;
    }

    /// <summary>Returns the databases of each shard. Writes are paused only after an attempt without a pause, which
    /// also shows that all shards are available.</summary>
    private async Task<int[][]> BeginAsync()
    {
        var databases = await TryBeginAsync(SnapshotCommands.Begin);
        for (var pauses = 0; databases is null && pauses < PausesMax; pauses++)
        {
            await Task.Delay(pauses * s_pauseMax);
            try
            {
                var began = Stopwatch.GetTimestamp();
                do
                    databases = await TryBeginAsync(SnapshotCommands.PauseAndBegin);
                while (databases is null && Stopwatch.GetElapsedTime(began) < s_pauseMax);
            }
            finally
            {
                await NotifyAsync(shards, SnapshotCommands.Resume);
            }
        }
        return databases ?? throw new IOException("the writes in progress did not finish in time; try again");
    }

    private async Task<int[][]?> TryBeginAsync(string name)
    {
        var heap = server.Options.Gateway?.ForwarderOf(0).Loop.Admission.SmallestHeap ?? HeapLimits.OfThisProcess;
        var bytesMax = Math.Max(ShardBytesMin, heap.HeapBytes / HeapDivisor / Math.Max(1, shards.Length));
        var begun = await Task.WhenAll(shards.Select(shard => SendAsync(shard.Id, Command(name, _id, bytesMax))));
        var confirmed = await Task.WhenAll(
            shards.Select(shard => SendAsync(shard.Id, Command(SnapshotCommands.Confirm, _id))));
        return Array.Exists(confirmed, static replies => replies[0].Integer != 1) ? null : Array.ConvertAll(
            begun, static replies => Array.ConvertAll(replies[0].Items.ToArray(), each => (int)each.Integer));
    }

    /// <summary>A shard that misses this ends its pause by itself, and limits the memory of its snapshot.</summary>
    private async Task NotifyAsync(ImmutableArray<ShardRange> notified, string name) =>
        await Task.WhenAll(notified.Select(shard => (Task)SendAsync(shard.Id, Command(name, _id))))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task WriteDatabaseAsync(int shard, int database)
    {
        _sent.Clear();
        await WritePieceAsync([DatabaseOpcode, (byte)database]);
        await WriteListedAsync(shard, database, cursor =>
        {
            var scan = Command("shardstore.scan", cursor);
            scan.Add("COUNT"u8);
            scan.Add(KeysPerStep);
            return scan;
        });
        await WriteListedAsync(shard, database, cursor => Command(SnapshotCommands.ChangedKeys, _id, cursor));
    }

    private async Task WriteListedAsync(int shard, int database, Func<long, RespArguments> list)
    {
        long cursor = 0;
        do
        {
            var page = await SendAsync(shard, list(cursor), database);
            cursor = page[0].Integer;
            var keys = page[1].Items.ToArray().Select(static key => key.Bytes)
                .Where(key => _sent.Add(XxHash128.HashToUInt128(key.Span))).ToList();
            if ((long)_sent.Count * BytesPerSentKey > server.Options.Limits.Replies.BytesMax)
                throw new IOException($"shard {shard} has too many keys; use 'shardstore export'");
            while (keys.Count > 0)
                keys.RemoveRange(0, await WriteRecordsAsync(shard, database, keys));
        }
        while (cursor != 0);
    }

    /// <summary>Returns how many of the keys it has written.</summary>
    private async Task<int> WriteRecordsAsync(int shard, int database, List<ReadOnlyMemory<byte>> keys)
    {
        var command = Command(SnapshotCommands.Records, _id);
        keys.ForEach(key => command.Add(key.Span));
        var records = (await SendAsync(shard, command, database))[0].Items.ToArray();
        var (piece, length) = (new byte[records.Sum(static record => record.Bytes.Length)], 0);
        foreach (var record in records)
        {
            record.Bytes.CopyTo(piece.AsMemory(length));
            length += record.Bytes.Length;
        }
        await WritePieceAsync(piece);
        return records.Length;
    }

    private Task WritePieceAsync(byte[] piece)
    {
        _checksum = DumpFormat.Checksum(piece, _checksum);
        return piece.Length == 0 ? Task.CompletedTask : write(piece);
    }

    private Task<List<RespReply>> SendAsync(int shard, RespArguments command, int database = 0) =>
        ShardQuery.SendAsync(server, shard, database, command);
}
