using ShardStore.Node.Network.Clocks;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Faults;

/// <summary>A follower's clock is ahead, but by so little that the other clocks do not outvote it. A key with a short
/// TTL is read there and at the leader in turn, and must not come back once it was reported as expired.</summary>
public sealed class FastClockPlay(SimulatedCluster cluster, KeyProbe probe) : Play(cluster)
{
    /// <summary>A node compares its time with the machine's clock ten times per second.</summary>
    private const long NoticedMicros = 120_000;
    private const long LengthMicros = 600_000;
    private bool _isRunning;

    public void Strike()
    {
        // The other runs verify that no key expires early, which holds only with accurate clocks.
        if (!Cluster.WallClocksJump || _isRunning || PickLeader() is not { } leader
            || probe.KeyOf(leader.Group.Id, leader.Node) is not { } key)
            return;
        var follower = Cluster.Node(OtherVoters(leader.Group)[0]);
        var aheadMs = World.Between(100, ClusterClock.AgreementMs / 2);
        World.Note($"the clock of node {follower.Number} is {aheadMs} ms ahead while {key} expires");
        follower.Clock.WallSkewMs += aheadMs;
        _isRunning = true;
        World.Events.After(NoticedMicros, () => probe.WatchExpiry(
            key, leader.Node.Number, World.Between(50, aheadMs),
            [
                new KeyProbe.Place(follower.Number, FromReplica: true, OnlyUnderLease: false),
                new KeyProbe.Place(leader.Node.Number, FromReplica: false, OnlyUnderLease: false),
            ]));
        World.Events.After(LengthMicros, () =>
        {
            follower.Clock.WallSkewMs -= aheadMs;
            _isRunning = false;
        });
    }
}
