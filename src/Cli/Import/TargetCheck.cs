using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;

namespace ShardStore.Cli.Import;

/// <summary>Finds out whether the cluster would accept an import. It changes nothing.</summary>
internal sealed class TargetCheck(RestoreTarget cluster, CancellationToken stop)
{
    private readonly TargetProbe _probe = new(cluster, stop);
    private KvBytes? _example;

    /// <summary>Notes a key that will be imported.</summary>
    public void Add(RdbRecord record) => _example ??= record.Key;

    /// <param name="records">The keys that will be imported. They are read only if the cluster has a limit.</param>
    /// <param name="libraries">The functions that will be loaded.</param>
    /// <param name="deletesFirst">The cluster may be full now, but will be emptied.</param>
    public async Task RunAsync(
        IEnumerable<RdbRecord> records, IReadOnlyList<FunctionLibrary> libraries, bool deletesFirst)
    {
        if (_example is { } key)
            await _probe.RequireLoadAsync(key, mayBeFull: deletesFirst);
        await _probe.RequireRoomAsync(() => records.Where(record => record.ExistsAt(cluster.NowMs))
            .Sum(record => record.Key.Length + record.Size().TotalBytes));
        if (libraries.Count == 0)
            return;
        if (!deletesFirst)
            await _probe.RequireWriteAsync("FUNCTION LOAD", key: null, "FUNCTION", "LOAD", "");
        await CheckFunctionNamesAsync(libraries);
    }

    private async Task CheckFunctionNamesAsync(IReadOnlyList<FunctionLibrary> libraries)
    {
        if (await _probe.AskIfPermittedAsync("FUNCTION", "DUMP") is not { } dump)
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
}
