using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Backups;

/// <summary>What the shards have contained, and when.</summary>
internal sealed class ContentHistory(SimulatedCluster cluster)
{
    private readonly Dictionary<(int Shard, ulong Index), (long ClockMs, ulong Hash)> _states = [];

    /// <summary>The content hash of any store after any write, including those that a disaster has undone.</summary>
    public HashSet<ulong> Hashes { get; } = [0];

    /// <summary>The largest difference between the true time and that of a node.</summary>
    public long ClockErrorMs { get; private set; }

    /// <summary>Promises about times hold only while the clocks agree.</summary>
    public bool DoClocksAgree => ClockErrorMs < ClusterClock.AgreementMs / 2;

    /// <summary>The time of the last disaster, before which no states are known.</summary>
    public long SinceMs { get; private set; }

    public void Forget()
    {
        _states.Clear();
        SinceMs = SimulatedClock.TrueMs(cluster.World) + ClockErrorMs;
    }

    /// <summary>After a turn of one of a node's hosts.</summary>
    public void Look(SimulatedNode node, ReplicaHost host)
    {
        if (host.Options.Loop == 0 && node.Time is { IsSettled: true } time)
        {
            var errorMs = time.WallMsAt(node.Clock.Reading) - SimulatedClock.TrueMs(cluster.World);
            ClockErrorMs = Math.Max(ClockErrorMs, Math.Abs(errorMs));
        }
        for (var i = 0; i < host.Groups.Count; i++)
        {
            if (host.Groups[i] is { Shard: not null, IsServing: true, IsBroken: false, Applier.IsBusy: false } group)
            {
                _states.TryAdd(
                    ((int)group.Id, group.Raft.AppliedIndex.Value),
                    (group.Machine.ClockMs, group.Machine.Store.ContentHash));
            }
        }
    }

    /// <summary>Returns a later entry after which the shard had another content, but still no later time.</summary>
    public ulong? FindChange(int shard, ulong index, ulong hash, long timeMs) => _states
        .Where(each => each.Key.Shard == shard && each.Key.Index > index && each.Value.ClockMs <= timeMs
            && each.Value.Hash != hash)
        .Min(each => (ulong?)each.Key.Index);
}
