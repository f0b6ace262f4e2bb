using System.Runtime.CompilerServices;
using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>A Redis server, or one master of a Redis Cluster, as an ordinary client sees it. One call at a time.
/// </summary>
internal sealed class SourceServer(NodeAddress address, SourceAccess access) : IDisposable
{
    /// <summary>Their values are in memory at the same time.</summary>
    public const int KeysPerFetch = 500;

    private SourceConnection? _connection;
    private ulong _selected;

    public NodeAddress Address => address;
    public SourceAccess Access => access;

    /// <summary>Stays the same after a failover of the source.</summary>
    public string Name => Slots is null ? "server" : $"slots-{Slots[0].First}-{Slots.Sum(r => r.Last - r.First + 1)}";

    /// <summary>Before Redis 7.0, only the remaining time to live can be read.</summary>
    public long ExpiryToleranceMs => HasExpireTime ? 0 : 5_000;

    public bool HasFieldTtls { get; private init; }

    /// <summary>As of the last fetch.</summary>
    public bool IsReplica { get; private set; }

    private (long First, long Last)[]? Slots { get; init; }
    private bool HasExpireTime { get; init; }

    public static async Task<SourceServer[]> DiscoverAsync(
        NodeAddress address, SourceAccess access, CancellationToken stop)
    {
        using var first = await SourceConnection.OpenAsync(address, access, stop);
        var report = (await first.CallAsync(["INFO"], stop)).Text;
        var commands = (await first.CallAsync(["COMMAND", "INFO", "PEXPIRETIME", "HPEXPIREAT"], stop)).Items;
        var hasExpireTime = commands.Span is [{ IsNull: false }, ..];
        var hasFieldTtls = commands.Span is [_, { IsNull: false }];
        if (!report.Contains("cluster_enabled:1", StringComparison.Ordinal))
            return [new(address, access) { HasExpireTime = hasExpireTime, HasFieldTtls = hasFieldTtls }];
        var ranges = (await first.CallAsync(["CLUSTER", "SLOTS"], stop)).Items.ToArray();
        return ranges is [] ? throw new BackupException($"the cluster of the {access.Role} {address} has no slots") :
        [
            .. ranges.Select(range => range.Items.ToArray()).GroupBy(
                range => new NodeAddress(
                    range[2].Items.Span[0].Text is { Length: > 0 } host ? host : address.Host,
                    (int)range[2].Items.Span[1].Integer),
                range => (range[0].Integer, range[1].Integer),
                (master, slots) => new SourceServer(master, access)
                    { Slots = [.. slots.Order()], HasExpireTime = hasExpireTime, HasFieldTtls = hasFieldTtls }),
        ];
    }

    public bool Holds(int slot) => Slots?.Any(range => slot >= range.First && slot <= range.Last) ?? true;

    /// <summary>The current end of the replication stream.</summary>
    public async Task<long> OffsetAsync(CancellationToken stop) =>
        OffsetIn(Checked(await PipelineAsync([["ROLE"]], stop))[0]);

    /// <summary>Reads keys, each together with the offset of the replication stream at that moment.</summary>
    public async Task<(RdbRecord Record, long Offset)[]> FetchAsync(
        ulong database, KvBytes[] keys, CancellationToken stop)
    {
        var expiry = HasExpireTime ? "PEXPIRETIME" : "PTTL";
        KvBytes[][] Read(KvBytes key) => [["MULTI"], ["ROLE"], [expiry, key], ["DUMP", key], ["EXEC"]];
        var replies = Checked(await PipelineAsync(database, [.. keys.SelectMany(Read)], stop));
        var sinceMs = HasExpireTime ? 0 : DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return [.. keys.Zip(replies.Chunk(5), (key, transaction) =>
        {
            var results = Checked([.. transaction[^1].Items.Span]);
            var expireAtMs = results[1].Integer < 0 ? 0 : sinceMs + results[1].Integer;
            IsReplica = !IsMaster(results[0]);
            return (RdbRecord.OfDump(key, results[2], expireAtMs) with { Database = database }, OffsetIn(results[0]));
        })];
    }

    /// <summary>Tries the commands that an import needs after the snapshot.</summary>
    public async Task ProbeAsync(ulong database, bool scans, CancellationToken stop)
    {
        var keys = Enumerable.Range(0, int.MaxValue).Select(number => (KvBytes)$"shardstore-import-{number}");
        var key = keys.First(each => Holds(HashSlot.Of(each.Span)));
        await FetchAsync(database, [key], stop);
        await KeysOfAsync([["GET", key]], stop);
        if (scans)
            Checked(await PipelineAsync([["SCAN", "0"]], stop));
    }

    /// <summary>For commands that ShardStore does not know. Returns none for a command without keys.</summary>
    public async Task<KvBytes[][]> KeysOfAsync(IEnumerable<KvBytes[]> commands, CancellationToken stop)
    {
        var replies = await PipelineAsync(
            [.. commands.Select(KvBytes[] (words) => ["COMMAND", "GETKEYS", .. words])], stop);
        Checked(replies.FindAll(reply => !reply.Text.StartsWith("ERR", StringComparison.Ordinal)));
        return [.. replies.Select(WordsIn)];
    }

    /// <summary>A server before Redis 7.0 does not know the command, and has no functions.</summary>
    public async Task<ImportedLibraries> FetchLibrariesAsync(CancellationToken stop) =>
        await PipelineAsync([["FUNCTION", "DUMP"]], stop) is var replies
        && replies[0].IsError && replies[0].Text.StartsWith("ERR unknown", StringComparison.Ordinal)
            ? new ImportedLibraries([]) : ImportedLibraries.OfDump(Checked(replies)[0]);

    public async Task<IEnumerable<ulong>> FindUsedAsync(CancellationToken stop) =>
        TargetDatabases.ListedIn(Checked(await PipelineAsync([["INFO", "keyspace"]], stop))[0].Text);

    public async IAsyncEnumerable<KvBytes[]> ScanAsync(ulong database, [EnumeratorCancellation] CancellationToken stop)
    {
        var cursor = "0";
        do
        {
            KvBytes[] scan = ["SCAN", cursor, "COUNT", $"{KeysPerFetch}"];
            var page = Checked(await PipelineAsync(database, [scan], stop))[0].Items;
            cursor = page.Span[0].Text;
            yield return WordsIn(page.Span[1]);
        }
        while (cursor != "0");
    }

    public void Dispose() => _connection?.Dispose();

    private static KvBytes[] WordsIn(RespReply array) => [.. array.Items.ToArray().Select(item => item.Bytes)];

    private static bool IsMaster(RespReply role) => role.Items.Span[0].Text == "master";

    private static long OffsetIn(RespReply role) => role.Items.Span[IsMaster(role) ? 1 : ^1].Integer;

    private List<RespReply> Checked(List<RespReply> replies) =>
        replies.FindIndex(reply => reply.IsError) is >= 0 and var at
            ? throw new BackupException($"the {access.Role} {address} refused a read: {replies[at].Text}") : replies;

    /// <summary>For commands that do not depend on the database.</summary>
    public Task<List<RespReply>> PipelineAsync(KvBytes[][] commands, CancellationToken stop) =>
        PipelineAsync(_selected, commands, stop);

    /// <summary>Tries a new connection once, because the source may have closed an idle one.</summary>
    public async Task<List<RespReply>> PipelineAsync(ulong database, KvBytes[][] commands, CancellationToken stop)
    {
        try
        {
            if (_connection is not null)
                return await SendAsync(_connection);
        }
        catch (IOException)
        {
            _connection!.Dispose();
        }
        (_connection, _selected) = (await SourceConnection.OpenAsync(address, access, stop), 0);
        return await SendAsync(_connection);

        async Task<List<RespReply>> SendAsync(SourceConnection connection)
        {
            if (database != _selected)
                await connection.CallAsync(["SELECT", $"{database}"], stop);
            _selected = database;
            return await connection.PipelineAsync(commands, stop);
        }
    }
}
