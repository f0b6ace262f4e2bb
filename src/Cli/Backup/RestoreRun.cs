using System.Text;
using ShardStore.Cli.Backup.Continuous;
using ShardStore.Cli.Loading;
using ShardStore.Engine;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Backup;

/// <summary>Writes the keys of a backup into a cluster, which may have any other number of nodes and shards. The backup
/// and the cluster are checked before the first byte is written. Unless the nodes can load the backup themselves
/// (<see cref="NodeRestore"/>), a few shards at a time are then unpacked, written and read back.</summary>
internal sealed class RestoreRun(RestoreOptions options, WorkProgress progress)
{
    private readonly RestoreTally _tally = new();
    private readonly RestoreJournal _journal = new(options);
    private readonly VersionRaiser _versions = new(options.Admin);

    private readonly KeyRules _rules = new(
        options.Match is null ? null : Encoding.UTF8.GetBytes(options.Match),
        KeepsExisting: options.Match is not null && !options.Merge, options.Verify, options.IsDryRun)
    {
        Exclusions = options.Exclusions,
    };

    private int[] _databases = [];
    private long _excluded;

    public async Task<RestoreReport> RunAsync(CancellationToken stop)
    {
        var resumed = options.Resumes ? _journal.Resume() : null;
        using var source = await OpenAsync(resumed, stop);
        var metadata = new MetadataRestore(options, source, progress);
        var intoCluster = await BackupRun.ClusterIdAsync(options.Admin, stop);
        if (resumed is not null && resumed.IntoClusterId != intoCluster)
            throw new BackupException($"--resume: the unfinished restore was into another cluster than {intoCluster}");
        // The cluster rejects requests until its nodes have finished.
        var loaded = resumed?.NodeRestoreId is { } id
            ? await new NodeRestore(options, id, progress).ResumeAsync(stop) : null;
        await using var first = await RestoreTarget.ConnectAsync(options.Admin, options.Tls, progress, stop);
        await using var target = new TargetDatabases(first);
        // An attempt of the nodes writes either all keys or none.
        var isFresh = resumed is null || (resumed.NodeRestoreId is not null && loaded is null);
        var isEmpty = options.Match is null && (isFresh ? await CheckEmptyAsync(target, stop)
            : loaded is not null && !await target.HoldKeysAsync(stop));
        first.IsInUse = !isEmpty && (options.Merge || options.Match is not null);
        await metadata.CheckAsync(stop);
        var start = resumed ?? _journal.Begin(intoCluster, source.Time.ToUnixTimeMilliseconds());
        if (isEmpty)
            loaded = await TryLoadAsync(source, target, start, stop);
        if (loaded is not null && (options.Verify || options.IsDryRun))
        {
            throw new BackupException("--resume: the nodes have loaded all keys of the unfinished restore; finish it "
                + "without --verify and --dry-run");
        }
        if (loaded is not null)
        {
            _tally.Add(loaded);
            await metadata.BeginAsync(first, stop);
        }
        var shards = loaded is not null ? ((RepositorySource)source).ShardCount
            : await SendAsync(source, target, metadata, (start with { NodeRestoreId = null }, isEmpty), stop);
        var users = options.IsDryRun ? 0 : await metadata.FinishAsync(hasStreams: loaded is not null, stop);
        metadata.RequireAll();
        if (!options.IsDryRun)
            _journal.Delete();
        return ReportOf(source, shards, intoCluster, metadata, users);
    }

    /// <summary>Returns null unless the nodes have loaded the backup. They would not keep to a memory limit.</summary>
    private async Task<RestoredView?> TryLoadAsync(
        IRestoreSource source, TargetDatabases target, RestorePosition start, CancellationToken stop)
    {
        if (source is not RepositorySource || !NodeRestore.Suits(options)
            || await new TargetProbe(target.First, stop).FindMemoryLimitAsync() is not null)
            return null;
        var id = Guid.NewGuid().ToString("N");
        _journal.Save(start with { NodeRestoreId = id });
        var loaded = await new NodeRestore(options, id, progress).RunAsync(source, stop);
        if (loaded is not null)
            return loaded;
        _journal.Delete();
        // A client may have written a key since the first check.
        await CheckEmptyAsync(target, stop);
        return null;
    }

    /// <summary>Returns the number of shards.</summary>
    private async Task<int> SendAsync(
        IRestoreSource source, TargetDatabases target, MetadataRestore metadata,
        (RestorePosition Start, bool IsEmpty) from, CancellationToken stop)
    {
        using var work = new WorkDirectory(_journal.Prefix);
        var shards = await source.PrepareAsync(work.Path, stop);
        var groups = ShardGroup.Divide(shards, options.Jobs, RoomIn(work));
        try
        {
            var check = new RestoreCheck(target, _rules, progress, stop);
            _databases = await check.RunAsync(groups);
            _excluded = check.Excluded;
            if (!options.IsDryRun)
                await metadata.BeginAsync(target.First, stop);
            if (from.IsEmpty && !options.IsDryRun)
                await new ShardPreparation(options.Admin, progress).RunAsync(check.Bytes, target.First, stop);
            progress.Begin("restoring", shards.Sum(shard => shard.Bytes));
            foreach (var group in groups)
                await WriteAsync(source, group, target, from.Start, stop);
            return shards.Count;
        }
        finally
        {
            groups.ForEach(group => group.Dispose());
        }
    }

    /// <summary>Half of the free disk space, and no more than the memory can index.</summary>
    private static long RoomIn(WorkDirectory work) => Math.Min(
        new DriveInfo(work.Path).AvailableFreeSpace / 2, 2 * GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    private async Task<IRestoreSource> OpenAsync(RestorePosition? resumed, CancellationToken stop)
    {
        if (resumed is null)
            return await options.From.OpenAsync(progress, stop);
        var from = options.From with { AtMs = Repository.IsAt(options.From.Path) ? resumed.AtMs : null };
        var source = await from.OpenAsync(progress, stop);
        if (source.Time.ToUnixTimeMilliseconds() == resumed.AtMs)
            return source;
        source.Dispose();
        throw new BackupException($"--resume: the backup of {RestoreWindow.Format(resumed.AtMs)} in {from.Path} has "
            + "been replaced; delete the keys that were restored from it, and start again without --resume");
    }

    private async Task WriteAsync(
        IRestoreSource source, ShardGroup group, TargetDatabases target, RestorePosition start, CancellationToken stop)
    {
        if (!options.IsDryRun)
            _journal.Save(start with { ShardsDone = Math.Max(start.ShardsDone, group.Start) });
        List<RestoredShard> shards = [];
        foreach (var (shard, unpacked) in group.Shards.Zip(await group.OpenAsync(shard => shard.OpenAsync())))
        {
            // Within one cluster, versions only increase anyway.
            if (!options.IsDryRun && source.ClusterId != start.IntoClusterId)
            {
                var own = new ShardStateMachine(unpacked.Store).VersionAt(unpacked.State.AppliedIndex + 1);
                var floor = source.Versions.Join(new VersionBound(own, 0)).FloorAt(target.First.NowMs);
                await _versions.RaiseAsync(shard.Range, floor, stop);
            }
            // The missing keys of a finished shard are written, because the cluster may have been flushed since.
            var rules = group.Start + shards.Count >= start.ShardsDone ? _rules
                : _rules with { KeepsExisting = true, ComparesKept = options.Verify && options.Match is null };
            shards.Add(new RestoredShard(shard, unpacked.Store, rules));
        }
        foreach (var database in _databases)
        {
            if (shards.FindAll(shard => shard.Store.CountOf(database).Keys > 0) is { Count: > 0 } holders)
                await new GroupRestore(await target.OpenAsync((ulong)database, stop), holders, progress).RunAsync(stop);
        }
        shards.ForEach(Report);
        group.Dispose();
    }

    private void Report(RestoredShard shard)
    {
        _tally.Add(shard.Tally);
        var done = shard.Rules.IsDryRun ? "to write" : shard.Rules.IsLive ? "written" : "written and read back";
        progress.Part(_ =>
            $"shard {shard.Source.Range.Id}: {shard.Tally.Written} keys {done}, {shard.Tally.Expired} expired");
    }

    /// <summary>Returns false if the cluster has keys that may be merged with.</summary>
    private async Task<bool> CheckEmptyAsync(TargetDatabases target, CancellationToken stop)
    {
        if (!await target.HoldKeysAsync(stop))
            return true;
        if (!options.Merge)
        {
            throw new BackupException($"{options.Admin}: this cluster contains keys; restore into an empty one, or use "
                + "--merge to overwrite the keys that are in the backup and keep the others");
        }
        progress.Say("merging into a cluster that contains keys; keys in the backup overwrite existing ones");
        return false;
    }

    private RestoreReport ReportOf(
        IRestoreSource source, int shards, string intoCluster, MetadataRestore metadata, int usersRestored) => new()
        {
            Directory = options.From.Path,
            FromClusterId = source.ClusterId,
            IntoClusterId = intoCluster,
            BackupStarted = source.Time,
            Shards = shards,
            KeysWritten = _tally.Written,
            KeysExpired = _tally.Expired,
            KeysReadBack = _tally.ReadBack,
            ValuesCompared = options.Verify && !options.IsDryRun,
            UsersRestored = usersRestored,
            PolicyRestored = metadata.RestoresPolicy && !options.IsDryRun,
            SettingsRestored = metadata.SettingsRestored,
            KeysKept = _tally.Kept,
            KeysExcluded = _excluded,
            IsDryRun = options.IsDryRun,
            UserBytes = _tally.UserBytes,
            Seconds = progress.Seconds,
        };
}
