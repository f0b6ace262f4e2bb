using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation;

/// <summary>Splits and merges shards while clients use them, and cancels some of the attempts. It asks at any node and
/// from whatever that node knows, so many requests are out of date and must be refused.</summary>
public sealed class ReshardPlan(SimulatedCluster cluster)
{
    /// <summary>More shards would make runs slow, and most of them would hold no key.</summary>
    private const int ShardsMax = 5;
    private const long PauseMicrosMax = 500_000;
    private const string Reason = "simulated";
    private readonly SimulatedWorld _world = cluster.World;
    private bool _isOver;

    public void Start() => _world.Events.After(_world.Between(400_000, 1_500_000), Step);

    public void Stop() => _isOver = true;

    /// <summary>Counts the outcomes at the end of a run.</summary>
    public void Count()
    {
        foreach (var record in cluster.Present.First().Core!.Meta.State.Reshards.Records.Values)
        {
            var kind = record.Kind == ReshardKind.Split ? "splits" : "merges";
            _world.Counters.Count($"{kind} {record.Stage.ToString().ToLowerInvariant()}");
            _world.Counters.Count($"{kind} of the balancer", record.Reason == Reason ? 0 : 1);
        }
    }

    private void Step()
    {
        if (_isOver)
            return;
        cluster.Node(cluster.RandomNode()).OnLoop(Ask);
        _world.Events.After(_world.Between(20_000, PauseMicrosMax), Step);
    }

    private void Ask(NodeCore core)
    {
        var state = core.Meta.State;
        ShardRecord[] shards = [.. state.Shards.Values.OrderBy(shard => shard.FirstSlot)];
        if (state.Reshards.Active is { } active)
            MayCancel(core, active);
        else if (_world.Random.Next(1, ShardsMax) < shards.Length)
            core.Meta.Propose(Merge(shards), _ => { });
        else if (shards.Length > 0)
            core.Meta.Propose(Split(shards), _ => { });
    }

    private void MayCancel(NodeCore core, ReshardRecord active)
    {
        if (!_world.Chance(0.1))
            return;
        var cancel = new AdvanceReshard(active.Id, active.Stage, ReshardStage.Failed) { Error = "cancelled" };
        core.Meta.Propose(cancel, result =>
        {
            if (result.Ok && active.Stage > ReshardStage.Copying)
                SimulatedWorld.Fail($"{ReshardRules.Name(active)} was cancelled in stage {active.Stage}");
            _world.Counters.Count(result.Ok ? "splits and merges cancelled" : "splits and merges not cancelled");
        });
    }

    /// <summary>Wide shards are chosen more often, because they hold more keys.</summary>
    private StartReshard Split(ShardRecord[] shards)
    {
        var slot = _world.Random.Next(shards[^1].LastSlot + 1);
        var shard = Array.Find(shards, each => each.LastSlot >= slot)!;
        var cuts = Enumerable.Range(0, _world.Chance(0.8) ? 1 : ReshardRules.ChildrenMax - 1)
            .Select(_ => _world.Random.Next(shard.FirstSlot, shard.LastSlot) + 1).Distinct().Order();
        return new StartReshard(ReshardKind.Split, [shard.Id], [.. cuts], Reason);
    }

    private StartReshard Merge(ShardRecord[] shards)
    {
        var at = _world.Random.Next(shards.Length - 1);
        var (lower, upper) = (shards[at].Id, shards[at + 1].Id);
        return new StartReshard(
            ReshardKind.Merge, _world.Chance(0.5) ? [lower, upper] : [upper, lower], [], Reason);
    }
}
