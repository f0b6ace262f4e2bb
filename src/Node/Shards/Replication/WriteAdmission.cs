using ShardStore.Engine;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Refuses writes above maxmemory or a tenant's quota, and before a disk is full: those that this node's disk
/// has no room for, and those that most of the shard's copies have no room for, which would only wait. Owned by the
/// loop.</summary>
public sealed class WriteAdmission(IDiskSpace space, MemoryLimit memory, IClock clock, HeapLimits heap)
{
    private const string ByOthers = "MISCONF the disks of most replicas of this shard are nearly full; writes are "
        + "rejected until space is freed, but reads and deletes still work";

    /// <summary>Is shorter than the time for which a request may be held.</summary>
    private const long EvictionWaitMicros = 2_000_000;

    /// <summary>An entry that reached the node before a request may get to its own loop a little later.</summary>
    private const long ArrivalSkewMicros = 20_000;

    private readonly long _heapBytes = heap.HeapBytes;

    /// <summary>Other nodes that said that their disk is nearly full.</summary>
    public IReadOnlySet<int> LowNodes { get; set; } = new HashSet<int>();

    /// <summary>Whether CLIENT PAUSE keeps this node from deleting keys on its own.</summary>
    public Func<bool> IsPaused { get; set; } = static () => false;

    public ServiceGate Gate { get; set; } = new();

    public DatabaseQuotas Quotas { get; set; } = DatabaseQuotas.None;

    /// <summary>The limits of the node with the least memory, which must be able to apply every write.</summary>
    public HeapLimits SmallestHeap { get; private set; } = heap;

    /// <summary>The error for a script that wants to store more. It has already waited for eviction.</summary>
    public string? MemoryRefusal => memory.IsExhausted ? MemoryLimit.Refusal : null;

    public void SetSmallestOtherHeap(long bytes)
    {
        if (Math.Min(bytes, _heapBytes) is var smallest && smallest != SmallestHeap.HeapBytes)
            SmallestHeap = new HeapLimits(smallest);
    }

    /// <summary>Writers that are faster than eviction are slowed down instead of being refused. Without
    /// eviction, a write waits only for the deletions that this node's followers may not have applied yet.</summary>
    public bool WaitsForEviction(ClientRequest request, ReplicaGroup group) =>
        memory.IsReached && !HasWaited(request) && !GrowsOnlyChangeStream(request, group) && (memory.CanEvict
            ? request.Script is not null || NeedsRoom(request)
            : memory.HasUnappliedFrom(request.SubmittedMicros + ArrivalSkewMicros) && NeedsRoom(request));

    /// <summary>Null when the write may be proposed by <paramref name="group"/>, which leads here.</summary>
    public string? RefusalOf(ClientRequest request, ReplicaGroup group)
    {
        if (Gate.RefusalOf(request) is { } closed)
            return closed;
        var isOutOfMemory = IsOutOfMemory(request) && !GrowsOnlyChangeStream(request, group);
        if ((isOutOfMemory ? MemoryLimit.Refusal : DiskRefusalOf(group)) is { } refusal && NeedsRoom(request))
            return refusal;
        return QuotaRefusalOf(request) is { } full && !GrowsOnlyChangeStream(request, group) ? full : null;
    }

    public string? DiskRefusalOf(ReplicaGroup group)
    {
        if (space.IsLow)
            return space.Refusal;
        return LowNodes.Count == 0 || HasMajority(group.Raft.Configuration.Voters) ? null : ByOthers;
    }

    private static bool NeedsRoom(ClientRequest request) =>
        request.IsWrite && !request.Forwarding.MayHaveRun
        && ShardCommands.MayGrow(request.Spec, request.Arguments.List);

    /// <summary>Change streams count toward neither maxmemory nor a quota, so that a full cluster can be exported.
    /// </summary>
    private static bool GrowsOnlyChangeStream(ClientRequest request, ReplicaGroup group)
    {
        var arguments = request.Arguments.List;
        return ShardCommands.Table.Unwrap(request.Spec, ref arguments)?.Name switch
        {
            ChangeDestination.AppendName => true,
            "xgroup|create" or "xgroup|createconsumer" =>
                group.Shard!.Commands.Outboxes.Destinations.HasRoomIn(request.Database, arguments[2]),
            _ => false,
        };
    }

    private string? QuotaRefusalOf(ClientRequest request) => request.IsWrite && !request.Forwarding.MayHaveRun
        ? Quotas.RefusalOf(request) : null;

    private bool IsOutOfMemory(ClientRequest request) => memory.IsReached && (!memory.CanEvict || HasWaited(request));

    private bool HasWaited(ClientRequest request) =>
        clock.MonotonicMicros - request.SubmittedMicros > EvictionWaitMicros;

    private bool HasMajority(IEnumerable<ReplicaId> voters)
    {
        var (all, low) = (0, 0);
        foreach (var voter in voters)
        {
            all++;
            low += LowNodes.Contains(ReplicaHost.NodeOf(voter)) ? 1 : 0;
        }
        return all - low > all / 2;
    }
}
