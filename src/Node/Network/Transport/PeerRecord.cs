namespace ShardStore.Node.Network.Transport;

/// <summary>What the cluster has on record about the node of a number. An empty <paramref name="DiskId"/> is not known
/// yet: any is accepted.</summary>
public sealed record PeerRecord(string DiskId, bool IsRemoved, bool IsLost = false)
{
    /// <summary>The disk that the node had, if it was removed without replicas and was never given up as lost.
    /// </summary>
    public string? DrainedDiskId { get; init; }
}
