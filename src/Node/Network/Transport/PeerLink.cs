namespace ShardStore.Node.Network.Transport;

/// <summary>What a node has measured about its connection to one peer. <paramref name="RttMicros"/> and
/// <paramref name="BandwidthBytesPerSecond"/> are smoothed and 0 until measured; the bandwidth is that of bulk bytes
/// the peer has acknowledged, so it is a lower bound while the sender is throttled. <paramref
/// name="LastReceivedMicros"/> is on the clock of <see cref="Clocks.SystemClock"/>, 0 = nothing received yet.</summary>
public readonly record struct PeerLink(
    bool Connected, long RttMicros, long BandwidthBytesPerSecond, long LastReceivedMicros)
{
    /// <summary>The shortest round trip of the minute before <see cref="RttSampledMicros"/>. Unlike the smoothed one,
    /// it does not grow when a node is busy. It is 0 until measured.</summary>
    public long MinRttMicros { get; init; }

    /// <summary>When a round trip was last measured.</summary>
    public long RttSampledMicros { get; init; }

    /// <summary>All bytes that this node has sent to the peer.</summary>
    public LinkTraffic Sent { get; init; }
}
