using System.Collections.Concurrent;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Loading;
using ShardStore.Client;

namespace ShardStore.Cli.Import;

internal sealed record ImportOptions
{
    /// <summary>The only database to import, which becomes database 0. With null, all keep their numbers.</summary>
    public ulong? Database { get; init; }

    /// <summary>The admin API of the cluster, through which its shards are split in advance.</summary>
    public Uri? Admin { get; init; }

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
    private const long SavedEveryBytes = 32 << 20;
    private const long ProgressEveryBytes = 1 << 20;
    private const int ExamplesMax = 10;

    private readonly List<string> _differentNames = [];
    private readonly HashSet<ulong> _excluded = [];
    private readonly ConcurrentDictionary<string, bool> _reported = [];
    private long _compared;
    private long _different;
    private long _leftOut;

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
        var source = $"file {await VerifyAndCheckAsync(file, stop):x16}";
        if (State.Find(source) is null && !Options.Merge)
            await RequireEmptyAsync("use --merge to overwrite the keys that are in the file and keep the others", stop);
        if (Options.DryRun)
            return;
        await PrepareAsync([file], stop);
        await CopyAsync(file, source, State.Find(source) ?? new SourcePosition(), stop);
        await State.SaveAsync(source, position: null);
        if (!Options.Verify)
            return;
        foreach (var batch in Batches(file))
            await CompareAsync(batch, server: null, stop);
        await CompareAsync(new ImportedLibraries(file.Libraries), stop);
        ReportComparison();
    }

    public async Task RequireEmptyAsync(string alternative, CancellationToken stop)
    {
        if (await (Options.Database is null ? Databases.HoldKeysAsync(stop) : Target.Cluster.HoldsKeysAsync(stop)))
            throw new BackupException($"the cluster contains keys; import into an empty one, or {alternative}");
    }

    /// <summary>Reads whole files and reports what cannot be imported, or what the cluster would reject.</summary>
    public async Task CheckAsync(IReadOnlyList<RdbFile> files, CancellationToken stop)
    {
        var (keys, obstacles) = (0L, new SortedDictionary<string, (long Count, string Example)>());
        var (check, losses) = (new TargetCheck(Target.Cluster, stop), new SortedSet<string>());
        ulong? database = null;
        foreach (var record in files.SelectMany(file => file.Records()))
        {
            stop.ThrowIfCancellationRequested();
            if (record.Database != database && !await ImportsAsync((database = record.Database).Value, stop))
                _excluded.Add(record.Database);
            if (record.IsFilter() && record.Obstacle() is not null)
                Progress.Say($"cannot import the filter {record.Name}; add its items to a new filter instead");
            if (ObstacleOf(record) is { } obstacle)
            {
                obstacles[obstacle] = (obstacles.GetValueOrDefault(obstacle).Count + 1, record.Name);
                continue;
            }
            keys++;
            check.Add(record);
            if (record.Loss is { } loss)
                losses.Add(loss);
        }
        // All masters of a Redis Cluster usually have the same libraries.
        var found = new ImportedLibraries(
            files.SelectMany(file => file.Libraries).DistinctBy(source => (KvBytes)source));
        string[] problems =
        [
            .. obstacles.Select(each => $"{Keys(each.Value.Count)} {each.Key}, such as {each.Value.Example}"),
            .. files.SelectMany(file => file.Modules).Distinct().Select(name => $"the state of the module {name}"),
            .. losses,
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
        await check.RunAsync(importable, found.Loadable, deletesFirst: Options.Restart && !Options.DryRun);
    }

    /// <summary>Splits the shards of an empty cluster, and slows the import down if the cluster has other keys.
    /// </summary>
    public async Task PrepareAsync(IReadOnlyList<RdbFile> files, CancellationToken stop)
    {
        if (await Databases.HoldKeysAsync(stop))
            Target.Cluster.IsInUse = Options.Merge || Options.Database is not null;
        else if (Options.Admin is { } admin)
            await new ShardPreparation(admin, Progress).RunAsync(files.Sum(file => file.Length), Target.Cluster, stop);
    }

    /// <summary>Writes a file that has been checked.</summary>
    public async Task CopyAsync(RdbFile file, string source, SourcePosition position, CancellationToken stop)
    {
        await State.SaveAsync(source, position);
        await Target.LoadAsync(new ImportedLibraries(file.Libraries), stop);
        if (position.CopiedBytes > 0)
            Progress.Say($"resuming {file.Name} after {Quantity.Bytes(position.CopiedBytes)}");
        await using var copy = new FileCopy(this, stop);
        var savedBytes = position.CopiedBytes;
        foreach (var record in Importable(file, "copying"))
        {
            // The cluster may have been flushed since an earlier run has copied these keys.
            await copy.AddAsync(record, keeps: file.Position <= position.CopiedBytes);
            if (file.Position - savedBytes < SavedEveryBytes)
                continue;
            await copy.FlushAsync();
            await State.SaveAsync(source, position with { CopiedBytes = savedBytes = file.Position });
        }
        await copy.FlushAsync();
        await State.SaveAsync(source, position with { CopiedBytes = file.Position });
        Progress.Say($"copied {Keys(copy.Written)} from {file.Name}; {copy.Expired} had expired");
    }

    public Task CompareAsync(ImportedLibraries libraries, CancellationToken stop) =>
        LibraryComparison.RequireAsync(Target.Cluster, libraries.Loadable.Select(library => library.Source), stop);

    /// <summary>The server is null for the records of a file.</summary>
    public async Task CompareAsync(List<RdbRecord> records, SourceServer? server, CancellationToken stop)
    {
        _leftOut += records.RemoveAll(record => server is not null && record.Obstacle() is not null);
        _compared += records.Count;
        foreach (var database in records.GroupBy(record => record.Database))
        {
            var target = await TargetOfAsync(database.Key, stop);
            var different = await target.FindDifferentAsync(database, server, stop);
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
        Progress.Say($"verified {Keys(_compared)}: values and TTLs are equal"
            + (_leftOut > 0 ? $"; the source also has {Keys(_leftOut)} that cannot be imported" : ""));
    }

    private static string Keys(long count) => count == 1 ? "1 key" : $"{count} keys";

    /// <summary>Computes the checksum on another thread. If it is wrong, it explains any other failure, but a record
    /// that cannot be read also shows the place.</summary>
    private async Task<ulong> VerifyAndCheckAsync(RdbFile file, CancellationToken stop)
    {
        var verifying = Task.Run(
            () =>
            {
                using var same = RdbFile.Open(file.Name);
                return same.Verify();
            },
            stop);
        try
        {
            await CheckAsync([file], stop);
        }
        catch (BackupException failure)
        {
            await ((Task)verifying).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (verifying.Exception?.InnerException is not BackupException corrupt
                || corrupt.Message == failure.Message)
                throw;
            throw new BackupException($"{corrupt.Message}; reading it stopped at offset {file.Position}", failure);
        }
        return await verifying;
    }

    private string? ObstacleOf(RdbRecord record) =>
        _excluded.Contains(record.Database) ? DescribeExcluded(record.Database) : record.Obstacle();

    private IEnumerable<List<RdbRecord>> Batches(RdbFile file)
    {
        var (batch, from) = (new List<RdbRecord>(), 0L);
        foreach (var record in Importable(file, "verifying"))
        {
            batch.Add(record);
            if (batch.Count < BatchKeysMax && file.Position - from < BatchBytesMax)
                continue;
            yield return batch;
            (batch, from) = ([], file.Position);
        }
        yield return batch;
    }

    private IEnumerable<RdbRecord> Importable(RdbFile file, string doing)
    {
        Progress.Begin(doing, file.Length);
        var from = 0L;
        foreach (var record in file.Records())
        {
            if (ObstacleOf(record) is null)
                yield return record;
            if (file.Position - from < ProgressEveryBytes)
                continue;
            Progress.Add(file.Position - from);
            if (10 * file.Position / file.Length > 10 * from / file.Length)
                Progress.Part(_ => $"{doing}: {Quantity.Share((double)file.Position / file.Length)}");
            from = file.Position;
        }
    }
}
