using System.Runtime.CompilerServices;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <summary>The server that an export keeps up to date, or all masters of a Redis Cluster. A failure that may pass is
/// an <see cref="IOException"/>, and any other a <see cref="BackupException"/>.</summary>
internal sealed class ExportTarget : IDisposable
{
    /// <summary>The errors of a failover, a restart or a move.</summary>
    private static readonly string[] s_passing =
    [
        "MOVED ", "ASK ", "TRYAGAIN ", "CLUSTERDOWN ", "LOADING ", "BUSY ", "MASTERDOWN ", "SHARDSTORE.UNKNOWN ",
        "SHARDSTORE.OVERLOADED ",
    ];

    private readonly SourceServer[] _servers;

    private ExportTarget(SourceServer[] servers) => _servers = servers;

    /// <summary>Changes when a server restarts or is replaced, which may have lost data.</summary>
    public string RunIds { get; private set; } = "";

    public RdbFormat Format { get; private set; }

    public bool HasFieldTtls => _servers[0].HasFieldTtls;

    public static async Task<ExportTarget> ConnectAsync(
        NodeAddress address, SourceAccess access, CancellationToken stop)
    {
        var target = new ExportTarget(await SourceServer.DiscoverAsync(address, access, stop));
        try
        {
            var lines = await target.ReadInfoAsync(stop);
            target.Format = Array.Exists(lines, line => line.StartsWith("valkey_version:", StringComparison.Ordinal))
                ? RdbFormat.Valkey : RdbFormat.Redis;
            target.RunIds = RunIdsIn(lines);
            return target;
        }
        catch
        {
            target.Dispose();
            throw;
        }
    }

    /// <summary>The key may have expired between DUMP and PEXPIRETIME.</summary>
    public static RdbRecord RecordOf(KvBytes key, RespReply dump, RespReply expiry) =>
        RdbRecord.OfDump(key, expiry.Integer == -2 ? RespReply.Null : dump, expiry.Integer);

    public async Task<string> ReadRunIdsAsync(CancellationToken stop) => RunIdsIn(await ReadInfoAsync(stop));

    public async Task<HashSet<ulong>> FindUsedAsync(CancellationToken stop) =>
        [.. (await Task.WhenAll(_servers.Select(server => server.FindUsedAsync(stop)))).SelectMany(used => used)];

    public async IAsyncEnumerable<KvBytes[]> ScanAsync(ulong database, [EnumeratorCancellation] CancellationToken stop)
    {
        foreach (var server in _servers)
        {
            await foreach (var page in server.ScanAsync(database, stop))
                yield return page;
        }
    }

    /// <summary>Replaces or deletes the keys. Returns those whose values the target has rejected.</summary>
    public async Task<List<(RdbRecord Record, string Error)>> WriteAsync(
        ulong database, IReadOnlyList<RdbRecord> records, CancellationToken stop)
    {
        List<(RdbRecord, string)> rejected = [];
        foreach (var (record, reply) in records.Zip(await SendAsync(database, records, CommandFor, stop)))
        {
            if (reply.IsError && !reply.Text.StartsWith("ERR ", StringComparison.Ordinal))
                throw new BackupException($"the target refused to write {record.Name}: {reply.Text}");
            if (reply.IsError)
                rejected.Add((record, reply.Text));
        }
        return rejected;
    }

    /// <summary>Returns what the target has for the same keys.</summary>
    public async Task<RdbRecord[]> ReadAsync(ulong database, IReadOnlyList<RdbRecord> records, CancellationToken stop)
    {
        var dumps = await SendAsync(database, records, record => ["DUMP", record.Key], stop);
        var expiries = await SendAsync(database, records, record => ["PEXPIRETIME", record.Key], stop);
        return dumps.Concat(expiries).FirstOrDefault(reply => reply.IsError) is { IsError: true } refusal
            ? throw new BackupException($"the target refused a read: {refusal.Text}")
            : [.. records.Select((record, i) => RecordOf(record.Key, dumps[i], expiries[i]))];
    }

    /// <summary>Returns the error if a server rejects the library.</summary>
    public async Task<string?> LoadAsync(FunctionLibrary library, CancellationToken stop)
    {
        var replies = await Task.WhenAll(_servers.Select(
            server => server.PipelineAsync([["FUNCTION", "LOAD", "REPLACE", library.Source]], stop)));
        return replies.Select(each => Checked(each[0])).Where(reply => reply.IsError).Select(reply => reply.Text)
            .FirstOrDefault();
    }

    public Task<ImportedLibraries> FetchLibrariesAsync(CancellationToken stop) => _servers[0].FetchLibrariesAsync(stop);

    public void Dispose() => Array.ForEach(_servers, server => server.Dispose());

    private static string RunIdsIn(string[] info) =>
        string.Join(',', info.Where(line => line.StartsWith("run_id:", StringComparison.Ordinal)).Distinct().Order());

    private static KvBytes[] CommandFor(RdbRecord record)
    {
        if (!record.ExistsAt(nowMs: 0))
            return ["DEL", record.Key];
        var payload = new RdbWriter(1 + record.Value.Length + DumpFormat.TailBytes);
        payload.WriteByte((byte)record.Type);
        payload.WriteRaw(record.Value.Span);
        var version = record.Type switch
        {
            RdbType.ExpiringHash => DumpFormat.Redis74,
            RdbType.ValkeyExpiringHash => FieldTtls.Valkey9,
            _ => DumpFormat.Redis70,
        };
        return
        [
            "RESTORE", record.Key, $"{record.ExpireAtMs}", DumpFormat.Finish(payload, version).ToArray(), "REPLACE",
            "ABSTTL",
        ];
    }

    private static RespReply Checked(RespReply reply) =>
        reply.IsError && Array.Exists(s_passing, start => reply.Text.StartsWith(start, StringComparison.Ordinal))
            ? throw new IOException($"the target replied {reply.Text}") : reply;

    private async Task<string[]> ReadInfoAsync(CancellationToken stop) =>
    [
        .. (await Task.WhenAll(_servers.Select(server => server.PipelineAsync([["INFO", "server"]], stop))))
            .SelectMany(replies => replies[0].Text.Split("\r\n")),
    ];

    private async Task<RespReply[]> SendAsync(
        ulong database, IReadOnlyList<RdbRecord> records, Func<RdbRecord, KvBytes[]> commandFor, CancellationToken stop)
    {
        var replies = new RespReply[records.Count];
        await Task.WhenAll(Enumerable.Range(0, records.Count).GroupBy(i => ServerOf(records[i].Key)).Select(async own =>
        {
            var received = await own.Key.PipelineAsync(database, [.. own.Select(i => commandFor(records[i]))], stop);
            foreach (var (i, reply) in own.Zip(received))
                replies[i] = Checked(reply);
        }));
        return replies;
    }

    private SourceServer ServerOf(KvBytes key) =>
        HashSlot.Of(key.Span) is var slot && Array.Find(_servers, server => server.Holds(slot)) is { } found
            ? found : throw new IOException($"no master of the target serves slot {slot}");
}
