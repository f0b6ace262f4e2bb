using System.Collections.Immutable;
using ShardStore.Node.Shards.Requests;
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
        Spread = new LoopSpread(seams.Count, options.InitialNodes);
        Unopened = new UnopenedReplicas(seams[0].Log);
        All = [.. seams.Select((own, loop) => new ReplicaHost(
            options with { Loop = loop, Loops = seams.Count, Seed = options.Seed + ((ulong)loop * SeedStride) },
            own, checkpoints, replay) { Archive = archive, Tenants = Tenants, Spread = Spread, Unopened = Unopened })];
        foreach (var host in All)
            (host.Siblings, host.Admission.Gate) = (All, Gate);
    }

    public ImmutableArray<ReplicaHost> All { get; }

    public LoopSpread Spread { get; }

    public UnopenedReplicas Unopened { get; }

    public ServiceGate Gate { get; } = new();

    public TenantRegistry Tenants { get; } = new();

    /// <summary>Has the meta group.</summary>
    public ReplicaHost First => All[0];

    /// <summary>The one that a group belongs to, whether this node has a replica of it or not.</summary>
    public ReplicaHost Of(ulong group) => All[Spread.LoopOf(group)];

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

    /// <summary>Before the stores are opened: those of all replicas.</summary>
    public IEnumerable<string> Directories =>
        Groups.Select(group => group.Identity).Concat(Unopened.Found).Select(replica => replica.Directory);

    /// <summary>Before the stores are opened: keeps a directory that may hold an interrupted copy of a shard.
    /// </summary>
    public bool TryKeepCopy(string directory)
    {
        if (Unopened.Found.FirstOrDefault(identity => identity.Owns(directory)) is not { } owner)
            return false;
        Of(owner.Group).Snapshots.Directories.Keep(directory);
        return true;
    }
}

/// <summary>Which loop of a node serves a group, for as long as the node runs. Nothing on disk depends on it.</summary>
/// <remarks>In a new cluster of n nodes, a node leads every n-th shard. Shards take the loops in turns, and skip one
/// whenever the two patterns would repeat, so each loop of each node leads as many as the others.</remarks>
public sealed class LoopSpread(int loops, int initialNodes)
{
    private readonly uint _loops = (uint)loops;

    // With many loops and few shards, this leaves the first loop to the meta group.
    private readonly uint _start = (uint)(loops - 1) / 2;
    private readonly uint _period = (uint)Enumerable.Range(1, loops)
        .Select(turns => turns * Math.Max(1, initialNodes)).First(shards => shards % loops == 0);

    /// <summary>From 0. The meta group, number 0, is on the first.</summary>
    public int LoopOf(ulong group)
    {
        var before = unchecked((uint)group - 1);
        return _loops == 1 || group == 0 ? 0 : (int)(unchecked(_start + before + (before / _period)) % _loops);
    }
}
