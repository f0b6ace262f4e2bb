using System.Text;
using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <summary>Reads the cluster that is exported.</summary>
internal sealed class ExportSource(TargetDatabases cluster, ExportOptions options) : IKeyServer
{
    public const string FirstCursor = "0";

    public bool HasFieldTtls => !options.DropFieldTtls;

    /// <inheritdoc cref="RestoreTarget.LatestMs"/>
    public long LatestMs => cluster.First.LatestMs;

    public async Task<RespReply[]> SendAsync(
        ulong database, IReadOnlyList<KeyCommand> commands, CancellationToken stop)
    {
        var source = await cluster.OpenAsync(database, stop);
        return await Task.WhenAll(commands.Select(async command =>
        {
            try
            {
                return await source.ExecuteAsync(command.Words, command.KeyAt, RawCommandKind.Read, stop);
            }
            catch (ClientException refused) when (refused.ErrorCode is "ERR" or "WRONGTYPE" or "NOGROUP")
            {
                var text = refused.Message.Split(": ", 2)[^1];
                return RespReply.OfBytes(RespReplyKind.Error, Encoding.UTF8.GetBytes(text));
            }
        }));
    }

    /// <summary>Lists empty databases too, because INFO omits the keys of a shard whose leader is changing.</summary>
    public async Task<SortedSet<ulong>> ListDatabasesAsync(CancellationToken stop)
    {
        SortedSet<ulong> databases = [.. await cluster.FindUsedAsync(stop)];
        for (var database = 0UL; await cluster.ExistsAsync(database, stop); database++)
            databases.Add(database);
        return databases;
    }

    /// <summary>The cursor stays valid through failovers and splits, and for another process. It is null at the end.
    /// </summary>
    public async Task<(KvBytes[] Keys, string? Cursor)> ScanAsync(ulong database, string cursor, CancellationToken stop)
    {
        var source = await cluster.OpenAsync(database, stop);
        KvBytes[] scan = ["CLUSTERSCAN", cursor, "COUNT", $"{ValueReader.KeysAtOnce}"];
        var page = (await source.ExecuteAsync(scan, keyAt: 1, RawCommandKind.Read, stop)).Items.ToArray();
        return ([.. page[1].Items.ToArray().Select(key => key.Bytes)],
            page[0].Text == FirstCursor ? null : page[0].Text);
    }

    public async Task<List<byte[]>> FetchLibrariesAsync(CancellationToken stop) =>
        LibraryComparison.SourcesIn(await cluster.First.ExecuteAnywhereAsync(["FUNCTION", "DUMP"], stop));
}
