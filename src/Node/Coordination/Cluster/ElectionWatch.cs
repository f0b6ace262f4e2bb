using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Sums up the leader changes that no migration asked for, such as those after a node has failed, into one
/// event. Every node watches, because the failed node may have been the controller.</summary>
public sealed class ElectionWatch
{
    /// <summary>Fewer changes than this are only logged by the nodes that win.</summary>
    private const int ShardsMin = 3;

    private const long QuietMs = 2_000;
    private const long BurstMsMax = 30_000;

    /// <summary>The new leader of a migrated shard may report itself after the migration has ended.</summary>
    private const long ReportedWithinMs = 5_000;

    private readonly Dictionary<int, (int From, int To)> _changes = [];
    private ImmutableSortedDictionary<int, ShardRecord>? _seen;
    private (long First, long Last) _burstMs;

    /// <summary>Returns the event when a burst of changes has ended, and otherwise null.</summary>
    public EventFields? Look(MetaState state, long unixMs)
    {
        if (_seen is not null && _seen != state.Shards)
            NoteChanges(_seen, state, unixMs);
        _seen = state.Shards;
        if (_changes.Count == 0 || (unixMs - _burstMs.Last < QuietMs && unixMs - _burstMs.First < BurstMsMax))
            return null;
        var data = _changes.Count < ShardsMin ? null : new EventFields(EventTypes.LeadersElected)
        {
            Elections = new(Leaders(state, change => change.From), Leaders(state, change => change.To)),
        };
        _changes.Clear();
        return data;
    }

    private void NoteChanges(ImmutableSortedDictionary<int, ShardRecord> seen, MetaState state, long unixMs)
    {
        var migrated = state.Migrations.Values
            .Where(migration => !migration.IsOver || unixMs - migration.EndedMs < ReportedWithinMs)
            .Select(migration => (migration.Shard, migration.To)).ToHashSet();
        foreach (var shard in state.Shards.Values)
        {
            if (!seen.TryGetValue(shard.Id, out var before) || before.LeaderNode == 0
                || before.LeaderTerm == shard.LeaderTerm || migrated.Contains((shard.Id, shard.LeaderNode)))
                continue;
            _burstMs = (_changes.Count == 0 ? unixMs : _burstMs.First, unixMs);
            var from = _changes.TryGetValue(shard.Id, out var earlier) ? earlier.From : before.LeaderNode;
            _changes[shard.Id] = (from, shard.LeaderNode);
        }
    }

    private ImmutableList<EventLeader> Leaders(MetaState state, Func<(int From, int To), int> side) =>
    [
        .. _changes.Values.CountBy(side).OrderBy(node => node.Key).Select(
            node => new EventLeader(state.Nodes.GetValueOrDefault(node.Key)?.Name ?? $"node-{node.Key}", node.Value)),
    ];
}
