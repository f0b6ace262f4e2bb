using ShardStore.Cli.Loading;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>Finds out whether the cluster would accept the writes of a restore or an import. It changes nothing.
/// </summary>
internal sealed class TargetProbe(RestoreTarget cluster, CancellationToken stop)
{
    /// <summary>The command must be an invalid write. It gets the code ERR only if it has passed the checks of
    /// permissions, memory and disk space.</summary>
    public async Task RequireWriteAsync(string name, KvBytes? key, params KvBytes[] command)
    {
        if (await RefusalOfAsync(key, command) is { ErrorCode: not "ERR" } refused)
            throw new BackupException($"the cluster would reject {name}: {refused.Message}", refused);
    }

    /// <summary>A malformed record is noticed only after all other checks.</summary>
    /// <param name="key">One of the keys that will be loaded.</param>
    /// <param name="mayBeFull">The cluster will be emptied first, so only the permissions matter.</param>
    public async Task RequireLoadAsync(KvBytes key, bool mayBeFull = false)
    {
        KvBytes[][] probes = [[BulkCommands.LoadName, "REPLACE", key, ""], [BulkCommands.CompareName, key, ""]];
        foreach (var probe in probes)
        {
            if (await RefusalOfAsync(key, probe, RawCommandKind.Read) is not { } refused
                || refused.Message.Contains(RdbReader.BadFormat, StringComparison.Ordinal)
                || (mayBeFull && refused.ErrorCode is not ("NOPERM" or "ERR")))
                continue;
            throw new BackupException($"the cluster would reject the keys: {refused.Message}" + refused.ErrorCode switch
            {
                "NOPERM" => "; the user needs +admin|operate, +shardstore.load, +shardstore.compare and the keys",
                "ERR" => "; it must be finalized at release 1.5.0 or later",
                _ => "",
            }, refused);
        }
        await cluster.ReadShardsAsync(stop);
    }

    /// <summary>This assumes an even distribution, so it does not overestimate what a node needs.</summary>
    /// <param name="measure">Returns the size of the keys and values. It is called only if there is a limit.</param>
    public async Task RequireRoomAsync(Func<long> measure)
    {
        if (await FindMemoryLimitAsync() is not { } bytesMax)
            return;
        var replicas = TargetShards.Parse(await cluster.ExecuteAnywhereAsync(["CLUSTER", "SLOTS"], stop)).Replicas;
        if (measure() * replicas / cluster.NodeCount is var bytes && bytes > bytesMax)
        {
            throw new BackupException($"the data needs at least {Quantity.Bytes(bytes)} on each node, but maxmemory is "
                + $"{Quantity.Bytes(bytesMax)}; raise it, or add nodes");
        }
    }

    /// <summary>Returns maxmemory if the nodes reject writes beyond it.</summary>
    public async Task<long?> FindMemoryLimitAsync()
    {
        var report = (await AskIfPermittedAsync("INFO", "memory"))?.Text.Split("\r\n") ?? [];
        var limit = report.Select(line => line.Split(':')).FirstOrDefault(field => field[0] == "maxmemory");
        return report.Contains("maxmemory_policy:noeviction") && long.TryParse(limit?[1], out var bytesMax)
            && bytesMax > 0 ? bytesMax : null;
    }

    /// <summary>Returns null if the user lacks the permission, which the writes themselves do not need.</summary>
    public async Task<RespReply?> AskIfPermittedAsync(params KvBytes[] command)
    {
        try
        {
            return await cluster.ExecuteAnywhereAsync(command, stop);
        }
        catch (ClientException refused) when (refused.ErrorCode == "NOPERM")
        {
            return null;
        }
    }

    private async Task<ClientException?> RefusalOfAsync(
        KvBytes? key, KvBytes[] command, RawCommandKind kind = RawCommandKind.Write)
    {
        try
        {
            await (key is null ? cluster.ExecuteAnywhereAsync(command, stop)
                : cluster.ExecuteAsync(key.Value, command, kind, stop));
            return null;
        }
        catch (ClientException refused) when (refused.ErrorCode is not null)
        {
            return refused;
        }
    }
}
