using ShardStore.Simulation.Checks;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Faults;

/// <summary>Breaks a part of a cluster that is at rest, and keeps the fault in place until the other nodes serve all
/// keys again. A fault that ends by itself would hide that the cluster cannot work around it.</summary>
internal sealed class LastingFault(SimulatedCluster cluster)
{
    private const int Flaps = 2;
    private const long FreezeStepMicros = 50_000;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly ServiceCheck _service = new(cluster);

    public void Run()
    {
        SimulatedNode[] nodes = [.. cluster.Present];
        _world.Random.Shuffle(nodes);
        // A shard with two replicas survives a cut link, but not the failure of a node.
        var kinds = nodes[0].Core!.Meta.State.ReplicaCount >= 3 ? 4 : 2;
        var kind = _world.Random.Next(kinds);
        if (kind < 2)
            CutLink(nodes[0].Number, nodes[1].Number, isOneWay: kind == 1);
        else if (kind == 2)
            HangDisk(nodes[0], nodes[1..]);
        else
            Flap(nodes[0], nodes[1..]);
    }

    private void CutLink(int from, int to, bool isOneWay)
    {
        var fault = Begin(isOneWay ? "loss in one direction" : "cut link", $"node {from} cannot reach node {to}");
        cluster.Network.Cut(from, to, isOneWay);
        _service.Require([.. cluster.Present], fault);
        cluster.Network.Heal();
    }

    private void HangDisk(SimulatedNode node, SimulatedNode[] others)
    {
        node.IsDiskHung = true;
        _service.Require(others, Begin("hung disk", $"the disk of node {node.Number} hangs"));
        node.IsDiskHung = false;
    }

    private void Flap(SimulatedNode node, SimulatedNode[] others)
    {
        var fault = Begin("flapping node", $"node {node.Number} keeps freezing");
        for (var flap = 0; flap < Flaps; flap++)
        {
            var isFrozen = true;
            Freeze(node, () => isFrozen);
            _service.Require(others, fault);
            isFrozen = false;
            _world.Events.RunUntil(_world.NowMicros + _world.Between(3 * FreezeStepMicros, 1_000_000));
        }
    }

    private void Freeze(SimulatedNode node, Func<bool> lasts)
    {
        if (!lasts())
            return;
        node.Pause(2 * FreezeStepMicros);
        _world.Events.After(FreezeStepMicros, () => Freeze(node, lasts));
    }

    private string Begin(string kind, string fault)
    {
        _world.Counters.Count($"lasting fault: {kind}");
        _world.Note($"from now on, {fault}");
        return fault;
    }
}
