using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Purging;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Standby;

/// <summary>Keeps the shards that a standby has placed on this node at the newest restorable time. One task replays the
/// loaded shards while another loads the missing ones, so a long download does not add to the lag of the others. Owned
/// by the first loop, which lends each shard to at most one task.</summary>
internal sealed partial class StandbyFollower(MetadataAccess access, BackupSeams seams)
{
    /// <summary>A load that keeps failing is repeated after at most so many rounds, because it may download much.
    /// </summary>
    private const int RetryRoundsMax = 16;

    private readonly ReplayStores _stores = new(access.Host, seams);
    private readonly ArchiveReader _replaying = new(access.Host.Background, seams);
    private readonly ArchiveReader _loading = new(access.Host.Background, seams);
    private readonly SortedDictionary<int, Entry> _entries = [];
    private readonly Queue<Action> _handovers = new();
    private Action? _cancelLoad;
    private (long NextMicros, long Version) _round;
    private (long Id, long BeganMs) _purge;

    /// <summary>Before the loop runs: keeps a directory of an earlier process until the metadata says whether it is
    /// still needed.</summary>
    public bool TryKeep(string directory) => directory.StartsWith(ReplicaIdentity.SeedPrefix, StringComparison.Ordinal)
        && int.TryParse(directory.AsSpan(ReplicaIdentity.SeedPrefix.Length), out var id)
        && !access.Host.Unopened.Contains((ulong)id) && _entries.TryAdd(id, new Entry(id));

    public FollowerReport Report() => new(
        [.. _entries.Values.Select(entry => entry.Report)], _replaying.Problem ?? _loading.Problem, _stores.BytesRead);

    public void Tick(long nowMicros, RoleRecord role)
    {
        if ((!role.IsStandby && _entries.Count == 0) || !access.Meta.Consensus.IsCurrent)
            return;
        for (var left = _handovers.Count; left > 0; left--)
            _handovers.Dequeue()();
        if (nowMicros < _round.NextMicros && role.Version == _round.Version)
            return;
        _round = (nowMicros + (seams.RoundMicros / role.LooksPerRound), role.Version);
        StandbyShard[] placed = !role.IsStandby ? []
            : [.. role.Standby!.Shards.Where(shard => shard.Nodes.Contains(access.Host.Options.Node))];
        var parent = role.Standby?.Upcoming is [var child, ..]
            ? Array.Find(placed, shard => shard.Source.Holds(child.Source.FirstSlot)) : null;
        StandbyShard[] upcoming = parent is null ? [] : [.. role.Standby!.Upcoming];
        var wanted = placed.Concat(upcoming).Select(shard => shard.Id).ToHashSet();
        foreach (var id in wanted)
            _entries.TryAdd(id, new Entry(id));
        // The stores of the children are about to be deleted.
        foreach (var entry in _entries.Values)
        {
            if (entry is { IsLent: false, Shard.Split: { } split } && !wanted.IsSupersetOf(split.Ids))
                entry.Shard.Split = null;
        }
        if (_loading.IsBusy && !placed.Any(shard => _entries[shard.Id] is { IsLent: true, Shard: null }))
            access.Host.Background.Run(_cancelLoad!, static _ => { });
        var loaded = placed.Select(shard => _entries[shard.Id]).Where(each => each is { Shard: { }, IsLent: false });
        if (role.IsStandby && !_replaying.IsBusy)
            Replay(role.Standby!, [.. loaded], parent is null ? null : _entries[parent.Id], upcoming);
        Entry[] former = [.. _entries.Values.Where(entry => !wanted.Contains(entry.Id) && !IsPromoted(entry.Id))];
        if (_loading.IsBusy)
            return;
        if (Array.Exists(former, entry => entry.IsLent))
        {
            // The children of a split wait for their parent.
            _round.NextMicros = nowMicros + (seams.RoundMicros / 32);
            return;
        }
        var missing = Array.FindAll(placed, shard => _entries[shard.Id] is { Shard: null, IsLent: false } entry
            && nowMicros >= entry.RetryMicros);
        if (missing.Length > 0)
            Load(role.Standby!, missing, former);
        else
            Array.ForEach(former, Delete);
    }

    /// <inheritdoc cref="NodePurge.ContinueStandby"/>
    public StoreProgress ContinuePurge(long id, long beganMs)
    {
        _purge = (id, beganMs);
        var left = _entries.Values.Where(entry => !(entry.Shard?.Purged >= id)).ToArray();
        var waitsFor = left.Length == 0 ? null : Array.Exists(left, entry => entry.Report.UntilMs < beganMs)
            ? "the standby to replay the primary's writes up to the purge" : "the rewriting of the standby's shards";
        return new StoreProgress(
            left.Length, waitsFor, _entries.Values.Sum(entry => entry.Shard?.RewrittenBytes ?? 0),
            [.. _entries.Keys.Select(ReplicaIdentity.SeedDirectoryOf)]);
    }

    /// <inheritdoc cref="SeedSource"/>
    public void TakeSeed(ReplicaHost host, ShardRecord shard, Action<IKeyValueStore?> done) =>
        host.Tell(access.Host, () => HandOver(shard, store => access.Host.Tell(host, () => done(store))));

    /// <summary>On the group's loop: its store now belongs to it.</summary>
    public void OnGroupAdded(ReplicaGroup group) => _stores.Release(group.Identity.Directory);

    /// <inheritdoc cref="ReplayStores.CloseAll"/>
    public void CloseStores() => _stores.CloseAll();

    [LoggerMessage(122, LogLevel.Warning, "The standby cannot replay shard {Shard}: {Problem}")]
    private static partial void LogProblem(ILogger logger, int shard, string problem);

    private bool IsPromoted(int id) => access.Meta.State.Shards.TryGetValue(id, out var shard)
        && shard.Replicas.Any(each => each.Node == access.Host.Options.Node && shard.Founders.Contains(each.ReplicaId));

    private void Replay(StandbyRecord standby, Entry[] entries, Entry? parent, StandbyShard[] upcoming)
    {
        var isSplitting = entries.Contains(parent) && !upcoming.Any(shard => _entries[shard.Id].IsLent);
        var children = Array.ConvertAll(isSplitting ? upcoming : [], shard => _entries[shard.Id]);
        var (level, promotedMs) = (access.Meta.State.FinalizedLevel, standby.Promotion?.TimeMs ?? 0);
        var purge = promotedMs > 0 ? default : _purge;
        Lend([.. entries, .. children], isLent: true);
        _replaying.Run(standby, ReplayAsync, () =>
        {
            Lend([.. entries, .. children], isLent: false);
            foreach (var entry in entries)
                Publish(entry, entry.Shard!.Report(entry.Id, promotedMs));
            foreach (var entry in entries.Where(entry => entry.IsOutdated))
                (entry.Shard, entry.IsOutdated) = (null, false);
        });

        async Task ReplayAsync(ArchiveView view, CancellationToken stop)
        {
            var timeMs = promotedMs > 0 ? promotedMs : view.NewestMs(level);
            if (!view.Catalog.Contains(timeMs))
                return;
            var replay = new ArchiveReplay(view, _stores, timeMs);
            await replay.RunAsync(entries.Select(entry => entry.Shard!), stop);
            // A store that only waits must not cost a thread each second.
            foreach (var entry in promotedMs > 0 ? [] : entries)
                Maintain(entry, replay, timeMs, mustBeDurable: false, purge);
            if (children.Length > 0 && parent is { IsOutdated: false, Shard: { IsBroken: false } splitting })
                await _stores.ForEachAsync([splitting], shard => shard.ContinueSplit(upcoming, stop));
            await _stores.ForEachAsync(promotedMs > 0 ? entries : [], entry =>
            {
                Maintain(entry, replay, timeMs, mustBeDurable: true, purge);
                if (standby.Restore is not null && entry is { IsOutdated: false, Shard: { } shard }
                    && shard.UntilMs == timeMs)
                    shard.Keys ??= KeyCounter.Count(shard.Store, _stores.WallMs);
            });
        }
    }

    /// <summary>A shard that cannot get past a corrupt object continues from a later snapshot. After a gap, it keeps
    /// its store until the time has moved on.</summary>
    private void Maintain(
        Entry entry, ArchiveReplay replay, long timeMs, bool mustBeDurable, (long Id, long BeganMs) purge)
    {
        var (shard, archived) = (entry.Shard!, replay.Find(entry.Shard!.Source));
        try
        {
            if (!shard.IsBroken && archived is not null)
                shard.Verify(archived);
            if (!shard.IsBroken)
                shard.Maintain(mustBeDurable);
            if (!shard.IsBroken)
                shard.Purge(purge.Id, purge.BeganMs);
        }
        catch (Exception failure) when (ReplayStores.IsLocal(failure))
        {
            shard.Problem = failure.Message;
        }
        entry.Failures = shard.Problem is null ? 0 : entry.Failures + 1;
        var isStuck = entry.Failures > RetryRoundsMax && !_stores.Space.IsLow
            && archived?.BaseAt(timeMs - ShardRecipe.SkewMsMax)?.Index >= shard.Next;
        entry.IsOutdated = shard.IsBroken || isStuck
            || (shard.UntilMs < timeMs && archived?.BaseAt(timeMs) is not null && !replay.CanContinue(shard));
        if (entry.IsOutdated)
            _stores.Delete(shard.Directory);
    }

    private void Load(StandbyRecord standby, StandbyShard[] missing, Entry[] former)
    {
        var (level, promotedMs) = (access.Meta.State.FinalizedLevel, standby.Promotion?.TimeMs ?? 0);
        var (entries, load) = (Array.ConvertAll(missing, shard => _entries[shard.Id]), new CancellationTokenSource());
        var parents = former.Where(entry => entry.Source == standby.Source).Select(entry => entry.Shard).ToArray();
        ShardLoader? loader = null;
        _cancelLoad = load.Cancel;
        Lend([.. entries, .. former], isLent: true);
        _loading.Run(standby, LoadAsync, () =>
        {
            Lend([.. entries, .. former], isLent: false);
            load.Dispose();
            foreach (var entry in entries)
                OnLoaded(entry, standby.Source, _loading.Problem is null ? loader : null);
        });

        async Task LoadAsync(ArchiveView view, CancellationToken stop)
        {
            var timeMs = promotedMs > 0 ? promotedMs : view.NewestMs(level);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, load.Token);
            if (!view.Catalog.Contains(timeMs))
                return;
            loader = new ShardLoader(view, _stores, timeMs, parents.OfType<ReplayedShard>());
            await loader.RunAsync(missing, either.Token);
        }
    }

    private void OnLoaded(Entry entry, BackupSettings source, ShardLoader? loader)
    {
        (entry.Source, entry.Shard) = (source, loader?.Loaded.GetValueOrDefault(entry.Id));
        var report = entry.Shard?.Report(entry.Id, promotedMs: 0)
            ?? new ReplayReport(entry.Id, 0) { Problem = loader?.Problems.GetValueOrDefault(entry.Id) };
        Publish(entry, report);
        entry.Attempts = report.Problem is null ? 0 : Math.Min(RetryRoundsMax * 4, (2 * entry.Attempts) + 1);
        entry.RetryMicros = access.Host.NowMicros + (entry.Attempts * seams.RoundMicros / 4);
    }

    private void Publish(Entry entry, ReplayReport report)
    {
        if (report.Problem is { } problem && entry.Report.Problem is null)
            LogProblem(seams.Logger, entry.Shard?.Source.Shard ?? entry.Id, problem);
        entry.Report = report;
    }

    private static void Lend(Entry[] entries, bool isLent) => Array.ForEach(entries, entry => entry.IsLent = isLent);

    private void Delete(Entry entry)
    {
        (entry.IsLent, var directory) = (true, ReplicaIdentity.SeedDirectoryOf(entry.Id));
        RunInBackground(() => _stores.Delete(directory), () => _entries.Remove(entry.Id));
    }

    private void HandOver(ShardRecord shard, Action<IKeyValueStore?> done)
    {
        if (_entries.GetValueOrDefault(shard.Id) is { IsLent: true })
        {
            _handovers.Enqueue(() => HandOver(shard, done));
            return;
        }
        _entries.Remove(shard.Id, out var entry);
        IKeyValueStore? store = null;
        RunInBackground(() => store = SeedCompletion.Run(_stores, shard, entry?.Shard), () => done(store));
        if (_entries.Count == 0 && !_replaying.IsBusy && !_loading.IsBusy)
            Array.ForEach([_replaying, _loading], reader => reader.Close());
    }

    /// <summary>The node waits for a task before it closes the stores.</summary>
    private void RunInBackground(Action work, Action done) => access.Host.Background.RunTask(
        () =>
        {
            work();
            return Task.CompletedTask;
        },
        failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            done();
        });

    private sealed class Entry(int id)
    {
        public int Id => id;

        public BackupSettings? Source { get; set; }

        public ReplayedShard? Shard { get; set; }

        public ReplayReport Report { get; set; } = new(id, 0);

        public bool IsLent { get; set; }

        /// <summary>Its store has been deleted, and must be loaded again.</summary>
        public bool IsOutdated { get; set; }

        /// <summary>The number of consecutive replays that have failed.</summary>
        public int Failures { get; set; }

        /// <summary>Doubles with each load that fails.</summary>
        public int Attempts { get; set; }

        public long RetryMicros { get; set; }
    }
}
