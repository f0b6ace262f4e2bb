using System.Collections.Immutable;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Shards.Replication;

/// <summary>The hosts of one node, a loop each. A host may be touched on its own loop only; what one needs of another
/// is told through <see cref="ReplicaHost.Tell"/>.</summary>
public sealed class ReplicaHosts
{
    private const ulong SeedStride = 0x9E3779B97F4A7C15;

    public ReplicaHosts(ReplicaHostOptions options, IReadOnlyList<HostSeams> seams)
    {
        var checkpoints = new CheckpointSlots(options.CheckpointsMax);
        var replay = new ReplayBudget(options);
        var archive = new ArchiveHold(seams[0].Log, seams[0].Space, options);
        All = [.. seams.Select((own, loop) => new ReplicaHost(
            options with { Loop = loop, Loops = seams.Count, Seed = options.Seed + ((ulong)loop * SeedStride) },
            own, checkpoints, replay) { Archive = archive, Tenants = Tenants })];
        foreach (var host in All)
            host.Siblings = All;
    }

    public ImmutableArray<ReplicaHost> All { get; }

    public TenantRegistry Tenants { get; } = new();

    /// <summary>Has the meta group.</summary>
    public ReplicaHost First => All[0];

    /// <summary>The one that a group belongs to, whether this node has a replica of it or not.</summary>
    public ReplicaHost Of(ulong group) => All[LoopSpread.LoopOf(group, All.Length)];

    /// <summary>Reads something on each loop, and returns the results on the first, where it must be called.</summary>
    public void Collect<T>(Func<ReplicaHost, IEnumerable<T>> read, Action<T[]> done)
    {
        var (parts, left) = (new T[All.Length][], All.Length);
        foreach (var host in All)
        {
            First.Tell(host, () =>
            {
                parts[host.Options.Loop] = [.. read(host)];
                host.Tell(First, OnRead);
            });
        }

        void OnRead()
        {
            if (--left == 0)
                done([.. parts.SelectMany(part => part)]);
        }
    }

    /// <summary>All groups of the node, for those who look while no loop turns.</summary>
    public IEnumerable<ReplicaGroup> Groups => All.SelectMany(host => host.Groups);
}

/// <summary>Which loop of a node serves a group, for as long as the node runs. Nothing on disk depends on it.</summary>
public static class LoopSpread
{
    // In a new cluster a node leads every n-th shard and follows the two before each. This number's multiples spread
    // them evenly for up to twelve nodes: of 256 shards no loop gets more than three led ones, or five replicas, above
    // an even share, and of 48 hardly ever one.
    private const uint Stride = 1_523_016_643;

    /// <summary>From 0. The meta group, number 0, is on the first.</summary>
    public static int LoopOf(ulong group, int loops) =>
        (int)(((ulong)unchecked((uint)group * Stride) * (uint)loops) >> 32);
}
