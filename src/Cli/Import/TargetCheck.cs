using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>Finds out for a dry run whether the cluster would accept the import. It changes nothing.</summary>
internal static class TargetCheck
{
    public static async Task RunAsync(RestoreTarget cluster, IEnumerable<RdbRecord> records,
        IReadOnlyList<FunctionLibrary> libraries, CancellationToken stop)
    {
        if (records.FirstOrDefault() is { Key: var key })
        {
            KvBytes[] restore = ["RESTORE", key, "-1", "", "REPLACE"];
            await ProbeAsync("RESTORE", cluster.ExecuteAsync(key, restore, RawCommandKind.Write, stop));
        }
        await CheckRoomAsync(cluster, records, stop);
        await CheckFunctionsAsync(cluster, libraries, stop);
    }

    /// <summary>Counts only keys and contents, and assumes an even distribution, so it never overestimates.</summary>
    private static async Task CheckRoomAsync(
        RestoreTarget cluster, IEnumerable<RdbRecord> records, CancellationToken stop)
    {
        var report = (await AskIfPermittedAsync(cluster, ["INFO", "memory"], stop))?.Text.Split("\r\n") ?? [];
        var limit = report.Select(line => line.Split(':')).FirstOrDefault(field => field[0] == "maxmemory");
        if (!report.Contains("maxmemory_policy:noeviction") || !long.TryParse(limit?[1], out var bytesMax)
            || bytesMax == 0)
            return;
        var replicas = (await cluster.ExecuteAnywhereAsync(["CLUSTER", "SLOTS"], stop)).Items.ToArray()
            .Select(range => range.Items.Length - 2).DefaultIfEmpty(1).Min();
        var bytes = records.Where(record => record.ExistsAt(cluster.NowMs))
            .Sum(record => record.Key.Length + record.Size().TotalBytes) * replicas / cluster.NodeCount;
        if (bytes > bytesMax)
        {
            throw new BackupException($"the data needs at least {Quantity.Bytes(bytes)} on each node, but maxmemory is "
                + $"{Quantity.Bytes(bytesMax)}; raise it, or add nodes");
        }
    }

    private static async Task CheckFunctionsAsync(
        RestoreTarget cluster, IReadOnlyList<FunctionLibrary> libraries, CancellationToken stop)
    {
        if (libraries.Count == 0)
            return;
        await ProbeAsync("FUNCTION LOAD", cluster.ExecuteAnywhereAsync(["FUNCTION", "LOAD", ""], stop));
        if (await AskIfPermittedAsync(cluster, ["FUNCTION", "DUMP"], stop) is not { } dump)
            return;
        var names = libraries.SelectMany(library => library.Functions).Select(function => function.Name).ToHashSet();
        foreach (var kept in ImportedLibraries.OfDump(dump).Loadable.ExceptBy(libraries.Select(NameOf), NameOf))
        {
            if (kept.Functions.FirstOrDefault(function => names.Contains(function.Name)) is { } taken)
            {
                throw new BackupException($"the cluster already has the function {taken.Name} in the library "
                    + $"{kept.Name}; remove that library with FUNCTION DELETE");
            }
        }

        static string NameOf(FunctionLibrary library) => library.Name;
    }

    /// <summary>Returns null if the user lacks the permission, which the import itself does not need.</summary>
    private static async Task<RespReply?> AskIfPermittedAsync(
        RestoreTarget cluster, KvBytes[] command, CancellationToken stop)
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

    /// <summary>The call is an invalid write. It gets the code ERR only if it has passed the checks of permissions and
    /// memory.</summary>
    private static async Task ProbeAsync(string name, ValueTask<RespReply> call)
    {
        try
        {
            await call;
        }
        catch (ClientException refused) when (refused.ErrorCode is not null)
        {
            if (refused.ErrorCode != "ERR")
                throw new BackupException($"the cluster would reject {name}: {refused.Message}", refused);
        }
    }
}
