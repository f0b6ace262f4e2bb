using System.Collections.Concurrent;
using ShardStore.Cli.Backup;
using ShardStore.Client;

namespace ShardStore.Cli.Import;

internal sealed record ImportOptions
{
    /// <summary>The only database to import, which becomes database 0. With null, all keep their numbers.</summary>
    public ulong? Database { get; init; }

    public bool Merge { get; init; }
    public bool SkipUnsupported { get; init; }
    public bool DryRun { get; init; }
    public bool Follow { get; init; }
    public bool Restart { get; init; }
    public bool Verify { get; init; }
}

/// <summary>The steps that importing a file and importing a server have in common.</summary>
internal sealed record ImportRun(
    ImportOptions Options, TargetDatabases Databases, ImportState State, WorkProgress Progress)
{
    private const int BatchKeysMax = 20_000;
    private const long BatchBytesMax = 32 << 20;
    private const int ExamplesMax = 10;

    private readonly List<string> _differentNames = [];
    private readonly HashSet<ulong> _excluded = [];
    private readonly ConcurrentDictionary<string, bool> _reported = [];
    private long _compared;
    private long _different;

    /// <summary>For what does not belong to a database.</summary>
    public ImportTarget Target { get; } = new(Databases.First);

    public async ValueTask<bool> ImportsAsync(ulong database, CancellationToken stop) =>
        Options.Database is { } only ? database == only : await Databases.ExistsAsync(database, stop);

    /// <summary>Where the keys of a database of the source go.</summary>
    public async ValueTask<ImportTarget> TargetOfAsync(ulong database, CancellationToken stop) =>
        new(await Databases.OpenAsync(Options.Database is null ? database : 0, stop));

    /// <summary>The databases of the source whose targets may have keys.</summary>
    public async Task<List<ulong>> FindUsedAsync(CancellationToken stop) =>
        Options.Database is { } only ? [only] : await Databases.FindUsedAsync(stop);

    /// <summary>Completes "keys ..." for a database that is not imported.</summary>
    public string DescribeExcluded(ulong database) =>
        $"in database {database}" + (Options.Database is null ? " (the cluster does not allow selecting it)" : "");

    public async Task DeleteAsync(Predicate<int> slots, CancellationToken stop)
    {
        foreach (var database in await FindUsedAsync(stop))
            await (await TargetOfAsync(database, stop)).DeleteAsync(slots, stop);
    }

    public async Task ImportFileAsync(string path, CancellationToken stop)
    {
        using var file = RdbFile.Open(path);
        var source = $"file {file.Verify():x16}";
        await CheckAsync([file], stop);
        if (State.Find(source) is null && !Options.Merge)
            await RequireEmptyAsync("use --merge to overwrite the keys that are in the file and keep the others", stop);
        if (Options.DryRun)
            return;
        await CopyAsync(file, source, State.Find(source) ?? new SourcePosition(), stop);
        await State.SaveAsync(source, position: null);
        if (!Options.Verify)
            return;
        foreach (var batch in Batches(file, "verifying", from: 0))
            await CompareAsync(batch, expiryToleranceMs: 0, stop);
        ReportComparison();
    }

    public async Task RequireEmptyAsync(string alternative, CancellationToken stop)
    {
        if (await (Options.Database is null ? Databases.HoldKeysAsync(stop) : Target.Cluster.HoldsKeysAsync(stop)))
            throw new BackupException($"the cluster contains keys; import into an empty one, or {alternative}");
    }

    /// <summary>Reads whole files and reports what cannot be imported.</summary>
    public async Task CheckAsync(IReadOnlyList<RdbFile> files, CancellationToken stop)
    {
        var (keys, obstacles) = (0L, new SortedDictionary<string, (long Count, string Example)>());
        foreach (var record in files.SelectMany(file => file.Records()))
        {
            stop.ThrowIfCancellationRequested();
            if (!await ImportsAsync(record.Database, stop))
                _excluded.Add(record.Database);
            if (record.IsFilter() && record.Obstacle() is not null)
                Progress.Say($"cannot import the filter {record.Name}; add its items to a new filter instead");
            if (ObstacleOf(record) is { } obstacle)
                obstacles[obstacle] = (obstacles.GetValueOrDefault(obstacle).Count + 1, record.Name);
            else
                keys++;
        }
        // All masters of a Redis Cluster usually have the same libraries.
        var found = new ImportedLibraries(
            files.SelectMany(file => file.Libraries).DistinctBy(source => (KvBytes)source));
        string[] problems =
        [
            .. obstacles.Select(each => $"{Keys(each.Value.Count)} {each.Key}, such as {each.Value.Example}"),
            .. files.SelectMany(file => file.Modules).Distinct().Select(name => $"the state of the module {name}"),
            .. found.Problems,
        ];
        var libraries = found.Loadable.Count;
        Progress.Say($"found {Keys(keys)} and {libraries} function librar{(libraries == 1 ? "y" : "ies")} to import");
        foreach (var problem in problems)
            Progress.Say("cannot import " + problem);
        if (problems.Length > 0 && !Options.SkipUnsupported)
        {
            throw new BackupException(
                $"nothing was written, because of {problems[0]}; use --skip-unsupported to import the rest");
        }
        var importable = files.SelectMany(file => file.Records()).Where(record => ObstacleOf(record) is null);
        if (Options.DryRun)
            await TargetCheck.RunAsync(Target.Cluster, importable, found.Loadable, stop);
    }

    /// <summary>Writes a file that has been checked.</summary>
    public async Task CopyAsync(RdbFile file, string source, SourcePosition position, CancellationToken stop)
    {
        await State.SaveAsync(source, position);
        await Target.LoadAsync(new ImportedLibraries(file.Libraries), stop);
        if (position.CopiedBytes > 0)
            Progress.Say($"resuming {file.Name} after {Quantity.Bytes(position.CopiedBytes)}");
        var (written, expired) = (0L, 0L);
        foreach (var batch in Batches(file, "copying", position.CopiedBytes))
        {
            expired += batch.RemoveAll(record => !record.ExistsAt(Target.Cluster.NowMs));
            foreach (var database in batch.GroupBy(record => record.Database))
                await (await TargetOfAsync(database.Key, stop)).WriteAsync(database, stop);
            written += batch.Count;
            await State.SaveAsync(source, position with { CopiedBytes = file.Position });
        }
        Progress.Say($"copied {Keys(written)} from {file.Name}; {expired} had expired");
    }

    public async Task CompareAsync(List<RdbRecord> records, long expiryToleranceMs, CancellationToken stop)
    {
        _compared += records.Count;
        foreach (var database in records.GroupBy(record => record.Database))
        {
            var target = await TargetOfAsync(database.Key, stop);
            var different = await target.FindDifferentAsync(database, expiryToleranceMs, stop);
            _different += different.Length;
            _differentNames.AddRange(different.Take(ExamplesMax - _differentNames.Count)
                .Select(record => database.Key == 0 ? record.Name : $"{record.Name} in database {database.Key}"));
        }
    }

    /// <summary>Stops the import, or reports the problem once if unsupported data may be skipped.</summary>
    public void Skip(string problem)
    {
        if (!Options.SkipUnsupported)
            throw new BackupException($"the source now has {problem}; use --skip-unsupported to import the rest");
        if (_reported.TryAdd(problem, true))
            Progress.Say("cannot import " + problem);
    }

    public void ReportComparison()
    {
        if (_different > 0)
        {
            throw new BackupException($"{_different} of {_compared} keys differ, such as "
                + $"{string.Join(", ", _differentNames)}; is a client still writing to the source or to the cluster?");
        }
        Progress.Say($"verified {Keys(_compared)}: values and TTLs are equal");
    }

    private static string Keys(long count) => count == 1 ? "1 key" : $"{count} keys";

    private string? ObstacleOf(RdbRecord record) =>
        _excluded.Contains(record.Database) ? DescribeExcluded(record.Database) : record.Obstacle();

    private IEnumerable<List<RdbRecord>> Batches(RdbFile file, string doing, long from)
    {
        Progress.Begin(doing, file.Length - from);
        List<RdbRecord> batch = [];
        foreach (var record in file.Records())
        {
            if (file.Position > from && ObstacleOf(record) is null)
                batch.Add(record);
            if (batch.Count < BatchKeysMax && file.Position - from < BatchBytesMax)
                continue;
            yield return batch;
            Progress.Add(file.Position - from);
            if (10 * file.Position / file.Length > 10 * from / file.Length)
                Progress.Part(_ => $"{doing}: {Quantity.Share((double)file.Position / file.Length)}");
            (batch, from) = ([], file.Position);
        }
        yield return batch;
    }
}
