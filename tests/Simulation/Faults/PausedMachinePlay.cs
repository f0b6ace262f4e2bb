using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Faults;

/// <summary>A leader's machine is paused until its successor has overwritten a key. When it resumes, it is asked for
/// that key before it hears of the others.</summary>
public sealed class PausedMachinePlay(SimulatedCluster cluster, KeyProbe probe) : Play(cluster)
{
    private string _key = "";
    private ulong _group;
    private long _untilMicros;

    public void Strike()
    {
        if (World.NowMicros < _untilMicros || PickLeader() is not var (node, group)
            || probe.KeyOf(group.Id, node) is not { } key)
            return;
        var length = World.Between(1_000_000, 2_000_000);
        (_key, _group, _untilMicros) = (key, group.Id, World.NowMicros + length);
        Cluster.Pause(node, length);
        CutFromAll(node.Number, length + World.Between(10_000, 300_000));
        var place = new KeyProbe.Place(node.Number, FromReplica: World.Chance(0.5), OnlyUnderLease: false);
        World.Events.After(length, () => probe.Read(key, [place]));
    }

    public override void OnEvent(SimulatedNode node, ReplicaGroup group, RaftEvent raftEvent)
    {
        if (IsOver || raftEvent.Name != "became-leader" || group.Id != _group || World.NowMicros > _untilMicros)
            return;
        World.Counters.Count("paused leaders replaced");
        probe.WriteAndRead(_key, node.Number, [new(node.Number, FromReplica: false, OnlyUnderLease: false)]);
    }
}
