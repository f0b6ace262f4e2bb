using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>Decides which shards have their reads spread over their voters. That relieves a node of a hot slot, which
/// neither a move nor a split can divide.</summary>
/// <param name="round">With its moves counted as done.</param>
internal sealed class ReadSpreading(Round round)
{
    /// <summary>One slot is the cause of an overload if it has this share of its shard's requests and takes this part
    /// of the node's limit.</summary>
    private const double HotShareMin = 0.25;
    private const double HotLoadMin = 0.25;

    /// <summary>A shard is read-heavy if reads make up this part of its leader's work.</summary>
    private const double ReadPartMin = 0.5;

    /// <summary>Spreading stops once the leader would stay below this part of its limit with all the reads, or once
    /// they would add less than this part of its capacity.</summary>
    private const double ComfortableShare = 0.8;
    private const double NegligibleShare = 0.02;

    /// <summary>Measurements must show the effect before it is judged, even if the policy has no cooldown.</summary>
    private const int DecisionsMin = 10;

    private readonly PlanState _state = round.State;
    private readonly ResourceCurves _cpu = round.State.Cpu;

    public ImmutableArray<ReadSpread> Changes(Recommender recommender)
    {
        if (!recommender.IsOn)
            return [];
        var changes = ImmutableArray.CreateBuilder<ReadSpread>();
        // Clients need a moment to learn of the change, so it is made one forecast step ahead.
        var times = _state.Grid.Times;
        var soon = times.After(times.StepSeconds + round.Snapshot.DecisionSeconds + round.Snapshot.DelaySeconds);
        var hasStarted = false;
        for (var shard = 0; shard < _state.Shards.Length; shard++)
        {
            if (_state.Shards[shard].Layout is not { } layout || _state.Leader(shard) == PlanState.NoNode)
                continue;
            // Only one starts in a round, because two could count on the same followers.
            var change = layout.SpreadSeconds is { } seconds ? Stop(shard, seconds)
                : hasStarted ? null : Start(shard, soon, recommender);
            if (change is null)
                continue;
            changes.Add(change);
            hasStarted |= change.IsOn;
        }
        return changes.ToImmutable();
    }

    private ReadSpread? Start(int shard, int soon, Recommender recommender)
    {
        var (leader, load) = (_state.Leader(shard), _state.Shards[shard]);
        if (_cpu.Peak(leader) <= _cpu.Limit || ReadPart(shard) < ReadPartMin)
            return null;
        var span = Enumerable.Range(1, soon).MaxBy(span => _cpu.Median(leader, span));
        var cores = _cpu.Amount(shard, ReplicaRole.Leader, span);
        var hotCoresMin = HotLoadMin * _cpu.Limit * _cpu.Capacity(leader);
        if (_cpu.Median(leader, span) <= _cpu.Limit || cores < hotCoresMin
            || round.Snapshot.Resharding.Contains(load.Id) || !recommender.IsBelieved(leader))
        {
            return null;
        }
        var slots = new SlotShares(load.Layout!);
        if (slots.HottestShare < HotShareMin || slots.HottestShare * cores < hotCoresMin
            || !Helps(shard, span, ReadPart(shard) * cores))
        {
            return null;
        }
        return new ReadSpread(
            load.Id, IsOn: true, ReshardExplanations.ForSpread(load, slots, _state.NameOf(leader)));
    }

    /// <summary>Whether the leader gains more than its followers lose, and none becomes as busy as it was.</summary>
    private bool Helps(int shard, int span, double readCores)
    {
        var (leader, followers) = (_state.Leader(shard), Followers(shard));
        var each = readCores / (followers.Length + 1);
        var gains = new double[span + 1];
        round.Harm.AddGains(NodeChange.None(leader), gains, each - readCores);
        foreach (var node in followers)
        {
            if (!_state.Traits.IsResponsive(node)
                || _cpu.Median(node, span) + (each / _cpu.Capacity(node)) >= _cpu.Median(leader, span))
            {
                return false;
            }
            round.Harm.AddGains(NodeChange.None(node), gains, each);
        }
        return gains[span] > round.Worth.TransferRent;
    }

    /// <summary>While reads are spread, the shard's demand is only the leader's part of them.</summary>
    private ReadSpread? Stop(int shard, double seconds)
    {
        if (seconds < Math.Max(round.Policy.Limits.CooldownSeconds, DecisionsMin * round.Snapshot.DecisionSeconds))
            return null;
        var (leader, grid) = (_state.Leader(shard), _state.Grid);
        var perOp = Followers(shard).Length * ReadPart(shard) * _cpu.Costs.Of(shard, ReplicaRole.Leader)
            / _cpu.Capacity(leader);
        for (var span = 0; span < grid.Times.Count; span++)
        {
            var added = perOp * (grid.Median(shard)[span] + grid.Sigma(shard)[span]);
            if (added > NegligibleShare && _cpu.Median(leader, span) + added > ComfortableShare * _cpu.Limit)
                return null;
        }
        var id = _state.IdOf(shard);
        return new ReadSpread(id, IsOn: false, ReshardExplanations.ForSpreadEnd(id, _state.NameOf(leader)));
    }

    private int[] Followers(int shard) =>
    [
        .. _state.Replicas(shard).ToArray()
            .Where(replica => replica.IsVoter && replica.Node != _state.Leader(shard)).Select(replica => replica.Node),
    ];

    /// <summary>The part of the leader's work that is reads. An idle shard is assumed to be read only.</summary>
    private double ReadPart(int shard)
    {
        var (costs, demand) = (round.Snapshot.Costs, _state.Shards[shard].Demand);
        var all = costs.LeaderCores(demand);
        return all > 0 ? demand.ReadsPerSecond * costs.ReadCpuSeconds / all : 1;
    }
}
