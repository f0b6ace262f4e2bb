namespace ShardStore.Node.Shards.Replication;

/// <summary>
/// How fast copies may run without harming clients. Once per second it gets each node's p99 latency, and what that is
/// without a copy is the node's norm. There is no limit until a node that takes part is noticeably slower than its norm
/// in consecutive seconds. The rate is then halved until the latency recovers, and grows again afterward. If even the
/// lowest rate does not help, the copy is not the cause, and the latency becomes the new norm.
/// </summary>
public sealed class TransferPace
{
    public const double BytesPerSecondMin = 8 << 20;

    /// <summary>A p99 below this is within what a single sync or garbage collection adds anyway.</summary>
    private const double NoticeableMicros = 15_000;

    private const double SlowerMax = 1.5;

    /// <summary>One second can be noise, and a sample of another node is up to a second old.</summary>
    private const int SlowSecondsMin = 2;

    private const double NormWeight = 0.2;
    private const double Growth = 1.25;

    private readonly Dictionary<int, double> _norms = [];
    private int _slowSeconds;

    /// <summary>For each copy.</summary>
    public double BytesPerSecond { get; private set; } = double.PositiveInfinity;

    /// <summary>A second has passed without a copy.</summary>
    public void Learn(IReadOnlyCollection<NodeLatency> nodes) => Restart(nodes, NormWeight);

    /// <summary>A second has passed in which copies went between these nodes.</summary>
    public void Adapt(IReadOnlyCollection<NodeLatency> nodes, double bytesSent)
    {
        _slowSeconds = nodes.Any(Suffers) ? _slowSeconds + 1 : 0;
        if (_slowSeconds == 0)
            BytesPerSecond *= Growth;
        if (_slowSeconds < SlowSecondsMin)
            return;
        _slowSeconds = 0;
        if (BytesPerSecond > BytesPerSecondMin)
            BytesPerSecond = Math.Max(BytesPerSecondMin, Math.Min(BytesPerSecond, bytesSent) / 2);
        // A copy that is urgent has not slowed down, and so proves nothing.
        else if (bytesSent <= 4 * BytesPerSecondMin)
            Restart(nodes, weight: 1);
    }

    private void Restart(IReadOnlyCollection<NodeLatency> nodes, double weight)
    {
        foreach (var node in nodes.Where(node => node.MicrosP99 > 0))
        {
            var norm = _norms.GetValueOrDefault(node.Node, node.MicrosP99);
            _norms[node.Node] = norm + (weight * (node.MicrosP99 - norm));
        }
        (BytesPerSecond, _slowSeconds) = (double.PositiveInfinity, 0);
    }

    private bool Suffers(NodeLatency node) =>
        node.MicrosP99 > Math.Max(NoticeableMicros, SlowerMax * _norms.GetValueOrDefault(node.Node));
}

/// <summary>A node's request p99 of the last second; 0 = nobody asked anything.</summary>
public readonly record struct NodeLatency(int Node, double MicrosP99);
