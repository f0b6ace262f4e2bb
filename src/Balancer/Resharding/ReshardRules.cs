namespace ShardStore.Balancer;

/// <summary>The hard rules for splits and merges, whatever their cause.</summary>
internal sealed class ReshardRules(Round round)
{
    public const int PiecesMax = 4;

    private readonly PlanState _state = round.State;

    private readonly HashSet<ShardId> _held =
    [
        .. round.Policy.PinnedShards.Select(id => new ShardId(id)), .. round.Snapshot.VetoedShards,
        .. round.Snapshot.Resharding, .. round.Snapshot.InFlight.Select(move => move.Shard),
    ];

    /// <summary>Every replica must take part, and a split or merge must not delay a repair or a drain.</summary>
    public bool MayChange(int shard) =>
        _state.Shards[shard] is { Layout: not null, Leader.IsNone: false } load && !_held.Contains(load.Id)
        && load.Replicas.All(replica => replica.IsVoter && _state.TryNode(replica.Node, out var node)
            && _state.Traits.IsUsable(node) && _state.Traits.IsResponsive(node));

    public bool MaySplit(int shard) =>
        MayChange(shard) && _state.Shards[shard].Layout!.Slots > 1 && HasRoom(shard, _state.Shards[shard].SizeBytes);

    /// <summary>Whether every node of the shard can store this many more bytes until the old shards are deleted.
    /// </summary>
    public bool HasRoom(int shard, long bytes) => _state.Shards[shard].Replicas.All(replica =>
        _state.TryNode(replica.Node, out var node)
        && round.Room.FitsOnDisk(node, _state.IncomingBytes(node), bytes));
}
