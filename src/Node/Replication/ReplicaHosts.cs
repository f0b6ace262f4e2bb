using System.Collections.Immutable;

namespace ShardStore.Node.Replication;

/// <summary>The hosts of one node, a loop each. A host may be touched on its own loop only; what one needs of another
/// is told through <see cref="ReplicaHost.Tell"/>.</summary>
public sealed class ReplicaHosts
{
    private const ulong SeedStride = 0x9E3779B97F4A7C15;

    public ReplicaHosts(ReplicaHostOptions options, IReadOnlyList<HostSeams> seams)
    {
        var checkpoints = new CheckpointSlots(options.CheckpointsMax);
        var replay = new ReplayBudget(options);
        All = [.. seams.Select((own, loop) => new ReplicaHost(
            options with { Loop = loop, Loops = seams.Count, Seed = options.Seed + ((ulong)loop * SeedStride) },
            own, checkpoints, replay))];
    }

    public ImmutableArray<ReplicaHost> All { get; }

    /// <summary>Has the meta group.</summary>
    public ReplicaHost First => All[0];

    /// <summary>The one that a group belongs to, whether this node has a replica of it or not.</summary>
    public ReplicaHost Of(ulong group) => All[LoopSpread.LoopOf(group, All.Length)];

    /// <summary>All groups of the node, for those who look while no loop turns.</summary>
    public IEnumerable<ReplicaGroup> Groups => All.SelectMany(host => host.Groups);
}
