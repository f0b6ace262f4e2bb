namespace ShardStore.Node.Shards.Replication;

/// <summary>How fast copies may leave a node while clients are served. Once a second it hears the request p99 of the
/// nodes. What that is without a copy is each node's norm; while a node that sends or receives is slower than
/// <see cref="SlowerMax"/> allows, the rate is halved, and otherwise it grows. Without clients, there is no limit.
/// </summary>
public sealed class TransferPace
{
    /// <summary>Below it a copy would outlast what it prevents. Unit: bytes per second.</summary>
    public const double BytesPerSecondMin = 8 << 20;

    /// <summary>With clients about, a copy begins at that. Unit: bytes per second.</summary>
    public const double BytesPerSecondFirst = 2 * BytesPerSecondMin;

    private const double NormWeight = 0.2;

    /// <summary>Doubled until clients suffer for the first time: by then the right rate is near.</summary>
    private const double GrowthFirst = 2;
    private const double Growth = 1.25;

    private readonly Dictionary<int, double> _norms = [];
    private bool _hasSuffered;

    /// <summary>The multiple of its norm above which a node's latency halves the rate.</summary>
    public double SlowerMax { get; init; } = 1.2;

    /// <summary>For each copy.</summary>
    public double BytesPerSecond { get; private set; } = double.PositiveInfinity;

    /// <summary>A second has passed without a copy.</summary>
    public void Learn(IReadOnlyCollection<NodeLatency> nodes)
    {
        foreach (var node in nodes.Where(node => node.MicrosP99 > 0))
        {
            var norm = _norms.GetValueOrDefault(node.Node, node.MicrosP99);
            _norms[node.Node] = norm + (NormWeight * (node.MicrosP99 - norm));
        }
        _hasSuffered = false;
        BytesPerSecond = nodes.Any(node => node.MicrosP99 > 0) ? BytesPerSecondFirst : double.PositiveInfinity;
    }

    /// <summary>A second has passed in which copies went between these nodes.</summary>
    public void Adapt(IReadOnlyCollection<NodeLatency> nodes, double bytesSent)
    {
        if (nodes.All(node => node.MicrosP99 == 0))
        {
            BytesPerSecond = double.PositiveInfinity;
        }
        else if (nodes.Any(Suffers))
        {
            _hasSuffered = true;
            BytesPerSecond = Math.Max(BytesPerSecondMin, Math.Min(BytesPerSecond, bytesSent) / 2);
        }
        else
        {
            BytesPerSecond *= _hasSuffered ? Growth : GrowthFirst;
        }
    }

    private bool Suffers(NodeLatency node) =>
        _norms.TryGetValue(node.Node, out var norm) && node.MicrosP99 > SlowerMax * norm;
}

/// <summary>A node's request p99 of the last second; 0 = nobody asked anything.</summary>
public readonly record struct NodeLatency(int Node, double MicrosP99);
