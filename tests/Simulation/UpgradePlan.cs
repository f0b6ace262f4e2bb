using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Hosting;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation;

/// <summary>Creates the cluster at the level of the previous release, and finalizes the upgrade among the faults, with
/// the steps of <c>ctl upgrade finalize</c>.</summary>
internal sealed class UpgradePlan
{
    private const int PreviousLevel = CommandLevel.Current - 1;
    private const long PauseMicros = 100_000;

    private readonly SimulatedCluster _cluster;
    private readonly SimulatedWorld _world;

    /// <summary>Must be called before the nodes start.</summary>
    public UpgradePlan(SimulatedCluster cluster)
    {
        (_cluster, _world) = (cluster, cluster.World);
        foreach (var node in cluster.Nodes)
            node.Started += started => started.Core!.Bootstrap.MayCreate = () => Create(started.Core);
        _world.Events.After(_world.Between(1_500_000, 6_000_000), Step);
    }

    public string? Missing => _cluster.Alive.All(node => node.Core!.Meta.State.FinalizedLevel == CommandLevel.Current)
        ? null : "the upgrade is not finalized";

    /// <summary>Returns false, so that the node does not create the cluster at its own level.</summary>
    private bool Create(NodeCore core)
    {
        var shape = _cluster.Shape;
        string[] zones = [.. Enumerable.Range(1, shape.InitialNodes).Select(shape.ZoneOf)];
        var command = new BootstrapAtLevel(
            ClusterShape.ClusterId, shape.InitialNodes, shape.Shards, shape.Replicas, PreviousLevel);
        core.Meta.Propose(command with { Zones = zones.Distinct().Count() > 1 ? zones : null }, _ => { });
        return false;
    }

    private void Step()
    {
        if (_cluster.Alive.Any(node => node.Core!.Meta.State.FinalizedLevel == CommandLevel.Current))
        {
            _world.Counters.Count("upgrades finalized");
            return;
        }
        _cluster.Node(_cluster.RandomNode()).OnLoop(Finalize);
        _world.Events.After(PauseMicros, Step);
    }

    private static void Finalize(NodeCore core)
    {
        int[] members = [.. core.Meta.State.Nodes.Keys];
        core.Questions.Gather(members, NodeQuestions.PrepareFinalization, (ulong)CommandLevel.Current, answers =>
        {
            if (members.Length > 0 && Array.TrueForAll(answers, each => each.Answer.Ok))
                core.Meta.Propose(new FinalizeUpgrade(CommandLevel.Current, members), _ => { });
        });
    }
}
