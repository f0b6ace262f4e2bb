using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>Refuses writes above maxmemory, and before a disk is full: those that this node's disk has no room for, and
/// those that most of the shard's copies have no room for, which would only wait. Owned by the loop.</summary>
public sealed class WriteAdmission(IDiskSpace space, MemoryLimit memory)
{
    private const string ByOthers = "MISCONF the disks of most replicas of this shard are nearly full; writes are "
        + "rejected until space is freed, but reads and deletes still work";

    /// <summary>Other nodes that said that their disk is nearly full.</summary>
    public IReadOnlySet<int> LowNodes { get; set; } = new HashSet<int>();

    public string? MemoryRefusal => memory.IsReached ? MemoryLimit.Refusal : null;

    /// <summary>Null when the write may be proposed by <paramref name="group"/>, which leads here.</summary>
    public string? RefusalOf(ClientRequest request, ReplicaGroup group) =>
        (MemoryRefusal ?? DiskRefusalOf(group)) is { } refusal && NeedsRoom(request) ? refusal : null;

    public string? DiskRefusalOf(ReplicaGroup group)
    {
        if (space.IsLow)
            return space.Refusal;
        return LowNodes.Count == 0 || HasMajority(group.Raft.Configuration.Voters) ? null : ByOthers;
    }

    private static bool NeedsRoom(ClientRequest request) =>
        request.IsWrite && ShardCommands.MayGrow(request.Spec, request.Arguments.List);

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
