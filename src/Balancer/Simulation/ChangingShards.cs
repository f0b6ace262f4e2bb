using System.Collections.Immutable;

namespace ShardStore.Balancer.Simulation;

/// <summary>Applies the <see cref="ShardChanges"/> to the shards of one lane, and to the pieces that it has split them
/// into.</summary>
internal sealed class ChangingShards(
    ClusterDesign design, SimulatedPlacement placement, SimulatedResharding? resharding)
{
    private readonly Dictionary<int, RecentGrowth> _growth = [];

    /// <summary>Gives each shard its mix during a tick, and its size at the end of it.</summary>
    public void Apply(TickDemand tick)
    {
        for (var shard = 0; tick.Changes is not null && shard < placement.Shards; shard++)
        {
            var (root, share) = OriginOf(shard);
            var traits = tick.Changes.Of(root, design.Shards[root], tick.Step, tick.StepPart);
            var (bytes, endMs) = ((long)(share * traits.SizeBytes), tick.NowMs + (long)(1000 * tick.Seconds));
            placement.Change(shard, traits with { SizeBytes = bytes });
            _growth[shard] = _growth.TryGetValue(shard, out var known) ? known.Next(bytes, endMs) : new(bytes, endMs);
        }
    }

    /// <summary>Adds what a controller would know about the changes.</summary>
    public ClusterSnapshot Describe(ClusterSnapshot snapshot, TickDemand tick) => tick.Changes is null ? snapshot
        : snapshot with { Shards = ImmutableArray.CreateRange(snapshot.Shards, shard => Describe(shard, tick)) };

    private ShardLoad Describe(ShardLoad shard, TickDemand tick)
    {
        var (root, share) = OriginOf(shard.Id.Value - 1);
        var growth = _growth.GetValueOrDefault(shard.Id.Value - 1);
        return shard with
        {
            GrowthBytesPerSecond = growth.BytesPerSecond,
            GrowthSeconds = growth.Seconds,
            Levels = tick.Levels is { } levels ? levels[root] with { SizeShare = share } : ShardLevels.None,
        };
    }

    private (int Root, double BytesShare) OriginOf(int shard) => resharding?.OriginOf(shard) ?? (shard, 1);
}
