using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Gives the shards that one loop leads their turns to evict, and counts the keys of all its replicas. Owned
/// by the loop.</summary>
internal sealed class LoopEviction
{
    /// <summary>A few milliseconds of work.</summary>
    private const int RecordsPerTickMax = 8192;

    private readonly ReplicaHost _host;
    private readonly EvictionCoordinator _coordinator;
    private readonly Dictionary<ulong, ShardSweep> _sweeps = [];
    private readonly HashSet<ulong> _caughtUp = [];
    private int _next;

    public LoopEviction(ReplicaHost host, EvictionCoordinator coordinator)
    {
        (_host, _coordinator) = (host, coordinator);
        host.Ticked += Tick;
        host.GroupRemoved += group =>
        {
            _sweeps.Remove(group.Id);
            _caughtUp.Remove(group.Id);
        };
    }

    public long KeyCount { get; private set; }
    public long ExpiringCount { get; private set; }

    /// <summary>The size of the replicas that are still replaying their logs, and may hold keys that were deleted long
    /// ago.</summary>
    public long OutdatedBytes { get; private set; }

    private long CountOutdatedBytes()
    {
        var bytes = 0L;
        foreach (var group in _host.Groups)
        {
            if (group.Shard is null || _caughtUp.Contains(group.Id))
                continue;
            if (group.IsReadyLeader || HasFollowed(group))
                _caughtUp.Add(group.Id);
            else
                bytes += group.Counted.LiveBytes;
        }
        return bytes;
    }

    private static bool HasFollowed(ReplicaGroup group) =>
        group.Raft is { Role: RaftRole.Follower, Leader.IsNone: false } raft && raft.AppliedIndex >= raft.Commit;

    private void Tick(long nowMicros)
    {
        if (!_coordinator.IsOn)
            return;
        var stores = _host.Groups.Where(group => group.Shard is not null).Select(group => group.Machine.Store);
        (KeyCount, ExpiringCount) = stores.Aggregate(
            (0L, 0L), static (sums, store) => (sums.Item1 + store.KeyCount, sums.Item2 + store.ExpiringCount));
        OutdatedBytes = CountOutdatedBytes();
        if (!_coordinator.IsPressed || !_host.Clock.IsSettled || _host.Admission.IsPaused())
            return;
        for (var (left, records) = (_host.Groups.Count, RecordsPerTickMax); left > 0 && records > 0; left--)
        {
            var group = _host.Groups[_next = (_next + 1) % _host.Groups.Count];
            if (group.Shard is null || !group.IsReadyLeader)
                continue;
            if (!_sweeps.TryGetValue(group.Id, out var sweep))
                _sweeps[group.Id] = sweep = new ShardSweep(_host, group, _coordinator);
            records -= sweep.Step();
        }
    }
}
