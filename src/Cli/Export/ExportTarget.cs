using System.Globalization;
using System.Runtime.CompilerServices;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <param name="Ids">The run and replication ids of the masters. If one disappears, data may have been lost.</param>
/// <param name="FormerIds">The replication ids of the masters that they have replaced.</param>
/// <param name="Evicted">The number of keys that they have evicted.</param>
/// <param name="Databases">Those that have keys.</param>
internal sealed record TargetStatus(string[] Ids, string[] FormerIds, long Evicted, ulong[] Databases);

/// <summary>The server that an export keeps up to date, or all masters of a Redis Cluster. It fails in the same ways as
/// its <see cref="TargetRouter"/>.</summary>
internal sealed class ExportTarget(ExportOptions options) : IKeyServer, IDisposable
{
    private bool _isShardStore;

    public TargetRouter Router { get; } = new(options.Target, options.Access);

    public RdbFormat Format { get; private set; }

    public bool HasFieldTtls { get; private set; }

    public async Task<TargetStatus> ConnectAsync(CancellationToken stop)
    {
        await Router.ConnectAsync(stop);
        var report = (await Router.CallAsync(Router.Masters[0], database: null, ["INFO", "server"], stop)).Text;
        Format = options.Format
            ?? (report.Contains("valkey_version:", StringComparison.Ordinal) ? RdbFormat.Valkey : RdbFormat.Redis);
        _isShardStore = report.Contains("server_name:shardstore", StringComparison.Ordinal);
        var known = await Router.CallAsync(Router.Masters[0], database: null, ["COMMAND", "INFO", "HPEXPIREAT"], stop);
        HasFieldTtls = known.Items.Span is [{ IsNull: false }];
        return await ReadStatusAsync(stop);
    }

    public async Task<TargetStatus> ReadStatusAsync(CancellationToken stop)
    {
        await Router.RefreshAsync(stop);
        var reports = await Task.WhenAll(
            Router.Masters.Select(async node => (await Router.CallAsync(node, database: null, ["INFO"], stop)).Text));
        var fields = reports.SelectMany(report => report.Split("\r\n")).Select(line => line.Split(':', 2))
            .ToLookup(field => field[0], field => field[^1]);
        if (fields["role"].Any(role => role != "master"))
            throw new IOException($"the target {options.Target} is a replica; give the address of its master in --to");
        return new TargetStatus(
            [.. fields["run_id"].Union(fields["master_replid"]).Order()], [.. fields["master_replid2"]],
            fields["evicted_keys"].Sum(count => long.Parse(count, CultureInfo.InvariantCulture)),
            [.. reports.SelectMany(TargetDatabases.ListedIn).Distinct()]);
    }

    public Task<RespReply[]> SendAsync(ulong database, IReadOnlyList<KeyCommand> commands, CancellationToken stop) =>
        Router.SendAsync(database, commands, stop);

    /// <summary>A ShardStore creates the keys of its own change streams again after a flush.</summary>
    public bool MayBeChangeStream(KvBytes key) =>
        _isShardStore && $"{key}".StartsWith(ChangeDefinition.KeyPrefix, StringComparison.Ordinal);

    /// <summary>May miss the keys of slots that move meanwhile.</summary>
    public async IAsyncEnumerable<(ulong Database, KvBytes[] Keys)> ScanAsync(
        [EnumeratorCancellation] CancellationToken stop)
    {
        foreach (var database in (await ReadStatusAsync(stop)).Databases)
        {
            foreach (var node in Router.Masters)
            {
                var cursor = "0";
                do
                {
                    KvBytes[] scan = ["SCAN", cursor, "COUNT", $"{ValueReader.KeysAtOnce}"];
                    var page = (await Router.CallAsync(node, database, scan, stop)).Items.ToArray();
                    cursor = page[0].Text;
                    yield return (database, [.. page[1].Items.ToArray().Select(key => key.Bytes)]);
                }
                while (cursor != "0");
            }
        }
    }

    /// <summary>Returns the name of any key, or null if the target is empty.</summary>
    public async Task<string?> FindKeyAsync(CancellationToken stop)
    {
        await foreach (var (database, keys) in ScanAsync(stop))
        {
            if (Array.FindIndex(keys, key => !MayBeChangeStream(key)) is >= 0 and var at)
                return new KeyName(database, keys[at]).ToString();
        }
        return null;
    }

    /// <summary>Returns for each command the error with which the target has rejected its value, or null.</summary>
    public async Task<string?[]> WriteAsync(ulong database, IReadOnlyList<KvBytes[]> commands, CancellationToken stop)
    {
        var replies = await SendAsync(database, [.. commands.Select(words => new KeyCommand(words))], stop);
        return [.. replies.Zip(commands, (reply, words) => TargetRouter.CodeOf(reply) switch
        {
            "" => null,
            "ERR" => reply.Text,
            "BUSYKEY" => throw new IOException($"{new KeyName(database, words[1])} has just appeared in the target"),
            _ => throw new BackupException(
                $"the target refused to write {new KeyName(database, words[1])}: {reply.Text}"),
        })];
    }

    /// <summary>A server before Redis 7.0 does not know the command, and has no functions.</summary>
    public async Task<List<byte[]>> FetchLibrariesAsync(NodeAddress node, CancellationToken stop) =>
        await Router.AskAsync(node, ["FUNCTION", "DUMP"], stop) is var dump && !dump.IsError
            ? LibraryComparison.SourcesIn(dump)
            : dump.Text.StartsWith("ERR unknown", StringComparison.Ordinal) ? []
            : throw new BackupException($"the target {node} refused FUNCTION DUMP: {dump.Text}");

    public void Dispose() => Router.Dispose();
}
