using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Standby;

/// <summary>Moves one replica of a standby at a time. The old node keeps its store until the new one has caught up, so
/// a move never delays a promotion. Owned by the controller's first loop.</summary>
internal sealed class StandbyMoves(StandbySurvey survey, long roundMs)
{
    /// <summary>Looking for a move is repeated after so many rounds if there was none.</summary>
    private const int RestRounds = 4;

    private long _nextMicros;

    /// <summary>Returns the placement after the next step, or null.</summary>
    public ImmutableArray<StandbyShard>? Next(StandbyPlacement placement, bool mayEven, long nowMicros)
    {
        var shards = placement.Shards;
        if (shards.FirstOrDefault(shard => shard.Leaving != 0) is { } moving)
            return IsLoaded(moving) ? shards.Replace(moving, Without(moving, moving.Leaving)) : null;
        if (nowMicros < _nextMicros || !shards.All(IsLoaded))
            return null;
        var next = placement.BeginMove(mayEven);
        _nextMicros = next is null ? nowMicros + (RestRounds * roundMs * 1000) : 0;
        return next;
    }

    /// <summary>Ends a move at once. Returns null if there is none.</summary>
    public ImmutableArray<StandbyShard>? End(ImmutableArray<StandbyShard> shards) =>
        shards.FirstOrDefault(shard => shard.Leaving != 0) is { } moving
            ? shards.Replace(moving, Without(moving, IsLoaded(moving) ? moving.Leaving : moving.Nodes[^1])) : null;

    private static StandbyShard Without(StandbyShard shard, int node) =>
        shard with { Nodes = shard.Nodes.Remove(node), Leaving = 0 };

    private bool IsLoaded(StandbyShard shard)
    {
        var furthestMs = shard.Nodes.Max(UntilMs);
        return shard.Nodes.Remove(shard.Leaving).All(node => UntilMs(node) > Math.Max(0, furthestMs - (2 * roundMs)));

        long UntilMs(int node) => survey.Find(node, shard.Id)?.UntilMs ?? 0;
    }
}
