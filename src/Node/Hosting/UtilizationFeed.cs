using System.Buffers;
using System.Collections.Concurrent;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Hosting;

/// <summary>What rides on consensus frames: this node's newest block, once to each peer, from the meta leader the
/// blocks of the others, so that nodes without a common group know each other too, and this node's time of day.
/// </summary>
public sealed class UtilizationFeed(ClusterTelemetry telemetry, ClusterClock clock) : IUtilizationSource
{
    private const long RelayAgeMsMax = 2_500;
    private readonly ConcurrentDictionary<int, uint> _sent = new();
    private UtilizationBlock? _own;
    private long _sampledMs;

    /// <summary>The clock by which samples age. The simulator's runs fast.</summary>
    public IClock SampleClock { get; init; } = clock;

    /// <summary>True while this node leads the meta group.</summary>
    public bool Relays { get; set; }

    public void Publish(UtilizationBlock block, long sampledMs)
    {
        Volatile.Write(ref _sampledMs, sampledMs);
        Volatile.Write(ref _own, block);
    }

    public void OnConnected(int toNode) => _sent.TryRemove(toNode, out _);

    public bool TryTake(int toNode, IBufferWriter<byte> into)
    {
        if (Volatile.Read(ref _own) is not { } own)
            return TryTakeClock(toNode, into);
        if (_sent.TryGetValue(toNode, out var last) && last == own.Node.Sequence)
            return false;
        _sent[toNode] = own.Node.Sequence;
        var nowMs = SampleClock.MonotonicMicros / 1000;
        Write(own with { AgeMs = (uint)Math.Max(0, nowMs - Volatile.Read(ref _sampledMs)) }, into);
        if (Relays)
            Relay(own.Node.Node, toNode, nowMs, into);
        ClockBlock.Write(clock.Reading, into);
        return true;
    }

    /// <summary>Ahead of the first sample, since a node may lead before it has one.</summary>
    private bool TryTakeClock(int toNode, IBufferWriter<byte> into)
    {
        if (!_sent.TryAdd(toNode, 0))
            return false;
        ClockBlock.Write(clock.Reading, into);
        return true;
    }

    private void Relay(int self, int toNode, long nowMs, IBufferWriter<byte> into)
    {
        var room = TransportLimits.UtilizationBytesMax - UtilizationBlock.BlockBytesMax - ClockBlock.Bytes;
        foreach (var block in telemetry.ToRelay(toNode, nowMs, RelayAgeMsMax))
        {
            if (block.Node.Node == self || (room -= block.EncodedBytes) < 0)
                continue;
            Write(block, into);
        }
    }

    private static void Write(UtilizationBlock block, IBufferWriter<byte> into) =>
        into.Advance(block.Encode(into.GetSpan(block.EncodedBytes)));
}
