namespace ShardStore.Node.Shards.Replication;

/// <summary>How fast a loop may copy a shard for a split or merge. A copy with a deadline runs at the rate that the
/// planner expects. Any other slows down when the latency of requests rises, as a move does.</summary>
public sealed class CopyPace
{
    public const double BytesPerSecondMax = 50 << 20;

    private readonly TransferPace _adaptive = new();
    private readonly HashSet<int> _copyingNodes = [];
    private long _copiedBytes;

    /// <summary>Whether any node has clients. A node without clients still replicates their writes.</summary>
    public bool HasClients { get; private set; }

    public double BytesPerSecond(bool hasDeadline) =>
        hasDeadline ? BytesPerSecondMax : Math.Min(BytesPerSecondMax, _adaptive.BytesPerSecond);

    /// <summary>Counts a part of a copy that all of <paramref name="nodes"/> are making.</summary>
    public void Add(long bytes, IEnumerable<int> nodes)
    {
        _copiedBytes += bytes;
        _copyingNodes.UnionWith(nodes);
    }

    /// <summary>Called once per second.</summary>
    public void Observe(IReadOnlyCollection<NodeLatency> nodes)
    {
        HasClients = nodes.Any(node => node.MicrosP99 > 0);
        if (_copyingNodes.Count == 0)
            _adaptive.Learn(nodes);
        else
            _adaptive.Adapt([.. nodes.Where(node => _copyingNodes.Contains(node.Node))], _copiedBytes);
        _copiedBytes = 0;
        _copyingNodes.Clear();
    }
}
