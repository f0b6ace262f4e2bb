using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Control.Archive;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>Writes the keys of a backup into a cluster, which may have any other number of nodes and shards: the keys
/// go in as a client's. The backup and the cluster are checked before the first byte is written; then shard by shard
/// is unpacked, written and read back.</summary>
internal sealed class RestoreRun(RestoreOptions options, WorkProgress progress)
{
    private readonly RestoreTally _tally = new();
    private readonly RestoreJournal _journal = new(options);
    private readonly VersionRaiser _versions = new(options.Admin, progress);

    private readonly KeyRules _rules = new(
        options.Match is null ? null : Encoding.UTF8.GetBytes(options.Match),
        KeepsExisting: options.Match is not null && !options.Merge, options.Verify, options.IsDryRun);

    private int[] _databases = [];

    public async Task<RestoreReport> RunAsync(CancellationToken stop)
    {
        var resumed = options.Resumes ? _journal.Resume() : null;
        using var source = await OpenAsync(resumed, stop);
        var metadata = new MetadataRestore(options, source, progress);
        var intoCluster = await BackupRun.ClusterIdAsync(options.Admin, stop);
        if (resumed is not null && resumed.IntoClusterId != intoCluster)
            throw new BackupException($"--resume: the unfinished restore was into another cluster than {intoCluster}");
        await using var first = await RestoreTarget.ConnectAsync(options.Admin, options.Tls, progress, stop);
        await using var target = new TargetDatabases(first);
        if (resumed is null && options.Match is null)
            await CheckEmptyAsync(target, stop);
        await metadata.CheckAsync(stop);
        using var work = new WorkDirectory(_journal.Prefix);
        var shards = await source.PrepareAsync(work.Path, stop);
        _databases = await new RestoreCheck(target, _rules, progress).RunAsync(shards, stop);
        if (!options.IsDryRun)
            await metadata.BeginAsync(first, stop);
        var start = resumed ?? _journal.Begin(intoCluster, source.Time.ToUnixTimeMilliseconds());
        await WriteAsync(source, shards, target, start, stop);
        var users = options.IsDryRun ? 0 : await metadata.FinishAsync(stop);
        metadata.RequireFunctions();
        if (!options.IsDryRun)
            _journal.Delete();
        return ReportOf(source, shards.Count, intoCluster, metadata, users);
    }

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
        IRestoreSource source, IReadOnlyList<SourceShard> shards, TargetDatabases target, RestorePosition start,
        CancellationToken stop)
    {
        progress.Begin("restoring", shards.Sum(shard => shard.Bytes));
        foreach (var (place, shard) in shards.Index())
        {
            if (!options.IsDryRun && place >= start.ShardsDone)
                _journal.Save(start with { ShardsDone = place });
            using var unpacked = await shard.OpenAsync();
            // Within one cluster, versions only increase anyway.
            if (!options.IsDryRun && source.ClusterId != start.IntoClusterId)
            {
                var own = new ShardStateMachine(unpacked.Store).VersionAt(unpacked.State.AppliedIndex + 1);
                var floor = source.Versions.Join(new VersionBound(own, 0)).FloorAt(target.First.NowMs);
                await _versions.RaiseAsync(shard.Range, floor, stop);
            }
            // The missing keys of a finished shard are written, because the cluster may have been flushed since.
            var rules = place >= start.ShardsDone ? _rules
                : _rules with { KeepsExisting = true, ComparesKept = options.Verify && options.Match is null };
            await RestoreAsync(target, shard, unpacked.Store, rules, stop);
        }
    }

    private async Task CheckEmptyAsync(TargetDatabases target, CancellationToken stop)
    {
        if (!await target.HoldKeysAsync(stop))
            return;
        if (!options.Merge)
        {
            throw new BackupException($"{options.Admin}: this cluster contains keys; restore into an empty one, or use "
                + "--merge to overwrite the keys that are in the backup and keep the others");
        }
        progress.Say("merging into a cluster that contains keys; keys in the backup overwrite existing ones");
    }

    private async Task RestoreAsync(
        TargetDatabases target, SourceShard shard, IKeyValueStore store, KeyRules rules, CancellationToken stop)
    {
        var (written, expired) = (_tally.Written, _tally.Expired);
        // What the checkpoint takes beside the users' bytes passes too, so that the end is at 100 %.
        var userBytes = Math.Max(1, store.LiveBytes);
        foreach (var database in _databases.Where(number => store.CountOf(number).Keys > 0))
        {
            var restore = new ShardRestore(await target.OpenAsync((ulong)database, stop), _tally, rules,
                bytes => progress.Add((long)(bytes / (double)userBytes * shard.Bytes)));
            await restore.WriteAsync(store, stop);
            if (rules is { IsLive: false, IsDryRun: false })
                await restore.ReadBackAsync(store, shard.Range.Id, stop);
        }
        var done = rules.IsDryRun ? "to write" : rules.IsLive ? "written" : "written and read back";
        progress.Part(_ => $"shard {shard.Range.Id}: {_tally.Written - written} keys {done}, "
            + $"{_tally.Expired - expired} expired");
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
            VersionsIncrease = _versions.IsPossible,
            IsDryRun = options.IsDryRun,
            UserBytes = _tally.UserBytes,
            Seconds = progress.Seconds,
        };
}
