namespace ShardStore.Balancer;

/// <summary>The evenness terms of the objective: leaders, replicas and bytes against each node's fair share. A distance
/// from the share that deliberate moves explain does not count (see <see cref="DeliberateMove"/>).</summary>
internal sealed class Evenness
{
    /// <summary>What one move towards evenness is worth. It is less than the harm at which a node counts as
    /// endangered, so evenness gives way to load. Unit: points a second.</summary>
    public const double Points = 0.02;

    /// <summary>A move must close a gap of this part of a node's share, so large clusters are not evened to the last
    /// shard. Leaderships are cheap to move and get the closer tolerance.</summary>
    private const double LeaderTolerance = 0.02;
    private const double ReplicaTolerance = 0.05;

    /// <summary>The least gain that is worth a move, in shards. It keeps rounding from deciding a tie.</summary>
    private const double GainMin = 0.25;

    /// <summary>Bytes are even within this part of a share, the largest shard or <see cref="BytesBandMin"/>, whichever
    /// is most. Sizes drift, and a copy is too expensive to follow them closely.</summary>
    private const double BytesBand = 0.2;
    private const double BytesBandMin = 64e6;

    private readonly ShardLoad[] _shards;
    private readonly PlanPlacement _placement;
    private readonly NodeIndex _index;
    private readonly double[] _leaders;
    private readonly double[] _replicas;
    private readonly double[] _bytes;
    private readonly double[] _sizes;
    private readonly double _largestBytes;

    public Evenness(PlanLayout layout, bool hasAllSizes)
    {
        var (nodes, shards, traits) = (layout.Nodes, layout.Shards, layout.Traits);
        (_shards, _placement, _index) = (shards, layout.Placement, layout.Index);
        (_leaders, _replicas, _bytes) = (new double[nodes.Length], new double[nodes.Length], new double[nodes.Length]);
        (_sizes, CountsEvictions) = StorageNeeds.Of(shards);
        var allBytes = 0.0;
        for (var shard = 0; shard < shards.Length; shard++)
        {
            Count(shard, 1);
            allBytes += shards[shard].SizeBytes;
            _largestBytes = Math.Max(_largestBytes, _sizes[shard]);
        }
        MeanShardBytes = Math.Max(1, allBytes / Math.Max(1, shards.Length));
        double[] capacities = [.. nodes.Select((node, i) => traits.IsUsable(i) ? node.CapacityCores : 0)];
        var perShard = _replicas.Where((_, node) => traits.IsUsable(node)).Sum() / Math.Max(1, shards.Length);
        // A learned speed is an estimate. It is worth leader transfers, but copies only if the node is overloaded.
        double[] declared = [.. capacities.Select((capacity, node) => capacity / nodes[node].Speed)];
        var weights = FairShares.WithinStorage(declared, Array.ConvertAll(nodes, StorageNeeds.RoomOf), _bytes.Sum());
        var shares = FairShares.OfReplicas(weights, layout, Math.Max(1, perShard));
        double[] leading = [.. capacities.Select((capacity, node) => traits.IsImpaired(node) ? 0 : capacity)];
        var away = MovedAway(traits);
        Leaders = new ShareTally(_leaders, away.Leaders, FairShares.OfLeaders(leading, shares, layout), _ => 0);
        Replicas = new ShareTally(_replicas, away.Replicas, shares, _ => 0);
        var negligible = StorageNeeds.Negligible(BytesBandMin, nodes.Where((_, node) => traits.IsUsable(node)));
        var bandMin = hasAllSizes ? Math.Max(_largestBytes, negligible) : double.PositiveInfinity;
        Bytes = new ShareTally(_bytes, away.Bytes, shares, share => Math.Max(BytesBand * share, bandMin));
    }

    public ShareTally Leaders { get; }
    public ShareTally Replicas { get; }
    public ShareTally Bytes { get; }
    public double MeanShardBytes { get; }

    /// <summary>Whether <see cref="Bytes"/> stands mostly for evictions; see <see cref="StorageNeeds"/>.</summary>
    public bool CountsEvictions { get; }

    /// <summary>What a replica of the shard counts in <see cref="Bytes"/>.</summary>
    public double BytesOf(int shard) => _sizes[shard];

    /// <summary>What a leader transfer must gain. Unit: shards.</summary>
    public double LeaderGainMin => Math.Max(GainMin, LeaderTolerance * Leaders.MeanShare);

    /// <summary>What a replica move must gain. Unit: shards of the mean size.</summary>
    public double ReplicaGainMin => Math.Max(GainMin, ReplicaTolerance * Replicas.MeanShare);

    /// <summary>What is gained if a replica of that size comes to a node (+1) or leaves it (−1).</summary>
    public double ReplicaGain(int node, int sign, double bytes) => Replicas.Gain(node, sign)
        + (Bytes.Gain(node, sign * bytes) / (MeanShardBytes * MeanShardBytes));

    /// <summary>The most that any replica can gain there.</summary>
    public double BestReplicaGain(int node, int sign) =>
        Math.Max(ReplicaGain(node, sign, 0), ReplicaGain(node, sign, _largestBytes));

    /// <summary>Takes a shard out of the tallies before its placement changes (−1), or puts it back (+1).</summary>
    public void Count(int shard, int sign)
    {
        if (_placement.Leader(shard) is not PlanPlacement.NoNode and var leader)
            _leaders[leader] += sign;
        foreach (var (node, isVoter) in _placement.Replicas(shard))
        {
            if (!isVoter)
                continue;
            _replicas[node] += sign;
            _bytes[node] += sign * _sizes[shard];
        }
    }

    /// <summary>Called once the running moves have been counted. A credit for a distance that one of them closes would
    /// make it look like a new one, and two nodes would pass replicas back and forth for ever.</summary>
    public void UpdateCredits() => Array.ForEach([Leaders, Replicas, Bytes], tally => tally.UpdateCredits());

    /// <summary>The number of leaders that follow their clients. Each raises the tolerated unevenness by one.</summary>
    public int LeadersNearClients =>
        Enumerable.Range(0, _shards.Length).Count(shard => LeadershipMove(shard)?.Cause?.FollowsClients() == true);

    /// <summary>
    /// Whether the move would take a leadership or a replica from where it was put deliberately. Even replicas matter
    /// more than a leader's distance from its clients.
    /// </summary>
    public bool WouldUndo(MoveCandidate move) =>
        (_placement.Leader(move.Shard) == move.From && LeadershipMove(move.Shard) is { } earlier
            && (move.Kind == MoveKind.LeaderTransfer || earlier.Cause?.FollowsClients() != true))
        || (move.Kind != MoveKind.LeaderTransfer && WasCopiedTo(move.From, move.Shard));

    /// <summary>
    /// The deliberate move that explains where the leader is, unless it followed clients that have left.
    /// </summary>
    public DeliberateMove? LeadershipMove(int shard)
    {
        foreach (var move in _shards[shard].DeliberateMoves)
        {
            if (move.IsLeadership && _index.TryFind(move.To, out var to) && to == _placement.Leader(shard)
                && !(move.Cause == MoveCause.NearClients && _shards[shard].Entry.HaveClientsLeft(move.To)))
                return move;
        }
        return null;
    }

    /// <summary>Whether a replica was deliberately moved away from this node and is still where it was put.</summary>
    public bool WasRelievedOf(int node, int shard)
    {
        foreach (var move in _shards[shard].DeliberateMoves)
        {
            if (!move.IsLeadership && _index.TryFind(move.From, out var from) && from == node)
                return true;
        }
        return false;
    }

    private bool WasCopiedTo(int node, int shard)
    {
        foreach (var move in _shards[shard].DeliberateMoves)
        {
            if (!move.IsLeadership && _index.TryFind(move.To, out var to) && to == node)
                return true;
        }
        return false;
    }

    /// <summary>For each node, what the deliberate moves that still hold took from it, less what they brought.
    /// </summary>
    private (double[] Leaders, double[] Replicas, double[] Bytes) MovedAway(NodeTraits traits)
    {
        var nodes = _leaders.Length;
        var (leaders, replicas, bytes) = (new double[nodes], new double[nodes], new double[nodes]);
        for (var shard = 0; shard < _shards.Length; shard++)
        {
            foreach (var move in _shards[shard].DeliberateMoves)
            {
                if (!_index.TryFind(move.From, out var from) || !_index.TryFind(move.To, out var to)
                    || !traits.IsUsable(from) || !traits.IsUsable(to))
                {
                    continue;
                }
                if (move == LeadershipMove(shard))
                {
                    Shift(leaders, from, to, 1);
                }
                else if (!move.IsLeadership && _placement.Holds(to, shard) && !_placement.Holds(from, shard))
                {
                    Shift(replicas, from, to, 1);
                    Shift(bytes, from, to, _sizes[shard]);
                }
            }
        }
        return (leaders, replicas, bytes);

        static void Shift(double[] away, int from, int to, double amount)
        {
            away[from] += amount;
            away[to] -= amount;
        }
    }
}
