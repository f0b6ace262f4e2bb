using ShardStore.Engine;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Node.Transport;

namespace ShardStore.Node.Eviction;

/// <summary>Keeps a node within maxmemory. Most of its data belongs to shards that other nodes lead, so a full node
/// announces a pressure: the share of each of its shards that the leader should examine per tick. The leaders announce
/// how cold the examined keys were. All of them therefore evict above the same threshold, and a shard with only hot
/// keys loses none. Thread-safe. <code>pressure:ppm pendingBytes (coldness count)*</code></summary>
public sealed class EvictionCoordinator
{
    /// <summary>Eviction starts below the limit, so that writes rarely have to wait for it. A small cache gives up
    /// a larger share, because the writes that arrive meanwhile do not depend on its size.</summary>
    private const double HeadroomShareMin = 0.05;
    private const double HeadroomShareMax = 0.1;
    private const long HeadroomBytes = 8 << 20;

    /// <summary>An eviction shows in the node's size about this many ticks after it was asked for.</summary>
    private const double LagTicks = 3;

    private const double PressureMax = 0.25;
    private const double BoostMax = 64;
    private const double PendingKeptPerTick = 0.9;
    private const int Million = 1_000_000;
    private const long PressureLifeMicros = 250_000;
    private const long RatingsLifeMicros = 10_000_000;

    private readonly Lock _gate = new();
    private readonly IClusterView _cluster;
    private readonly PeerMessenger _messenger;
    private readonly MemoryLimit _limit;
    private readonly LoopEviction[] _loops;
    private readonly Dictionary<int, (double Share, long AtMicros)> _pressures = [];
    private readonly Dictionary<int, int> _unsentRatings = [];
    private ColdnessScale? _scale;
    private FrameBuffer? _message;
    private EvictionPolicy? _policy;
    private long _nowMicros;
    private long _ratedMicros;
    private long _storedBefore;
    private double _boost = 1;

    // The pages of evicted collections, which are deleted a little later.
    private double _pendingBytes;
    private long _unsentPendingBytes;

    public EvictionCoordinator(ReplicaHosts hosts, IClusterView cluster, PeerMessenger messenger)
    {
        (_cluster, _messenger, _limit) = (cluster, messenger, hosts.First.Memory);
        Accesses = new AccessTable(_limit);
        _loops = [.. hosts.All.Select(host => new LoopEviction(host, this))];
        messenger.Handle(MessageTopic.Eviction, OnMessage);
    }

    public AccessTable Accesses { get; }

    internal double Threshold { get; private set; } = double.PositiveInfinity;

    internal bool IsOn => _limit.Policy.Order != EvictionOrder.None && _cluster.Map.Level >= CommandLevel.Release12;

    /// <summary>Some node has recently announced a pressure.</summary>
    internal bool IsPressed { get; private set; }

    /// <summary>On the first loop.</summary>
    public void Tick(long nowMicros)
    {
        (_nowMicros, Accesses.NowMs) = (nowMicros, nowMicros / 1000);
        if (IsOn && _limit.Policy.Order is not (EvictionOrder.Random or EvictionOrder.SoonestExpiry))
            Accesses.Reserve(_loops.Sum(loop => loop.KeyCount));
        else
            Accesses.TurnOff();
        _limit.CanEvict = IsOn && (!_limit.Policy.IsVolatile || _loops.Any(loop => loop.ExpiringCount > 0));
        if (!IsOn)
            return;
        if (TryWriteAnnouncement(_message ??= new FrameBuffer()))
        {
            foreach (var node in _cluster.Map.Nodes.Where(node => !_messenger.IsBackedUp(node.Number)))
                _messenger.Send(node.Number, MessageTopic.Eviction, _message.Written);
        }
        UpdateThreshold();
    }

    internal double PressureOf(int node)
    {
        lock (_gate)
        {
            var (share, atMicros) = _pressures.GetValueOrDefault(node);
            return _nowMicros - atMicros < PressureLifeMicros ? share : 0;
        }
    }

    internal void Report(List<int> ratings, long pendingBytes)
    {
        lock (_gate)
        {
            foreach (var coldness in ratings)
                _unsentRatings[coldness] = _unsentRatings.GetValueOrDefault(coldness) + 1;
            _unsentPendingBytes += pendingBytes;
        }
    }

    private bool TryWriteAnnouncement(FrameBuffer message)
    {
        lock (_gate)
        {
            var pressure = OwnPressure();
            if (pressure == 0 && PressureOf(_cluster.SelfNode) == 0 && _unsentRatings.Count == 0)
                return false;
            message.Reset();
            message.WriteNumber((long)Math.Ceiling(pressure * Million));
            message.WriteNumber(_unsentPendingBytes);
            foreach (var (coldness, count) in _unsentRatings)
            {
                message.WriteNumber(coldness);
                message.WriteNumber(count);
            }
            _unsentRatings.Clear();
            _unsentPendingBytes = 0;
            return true;
        }
    }

    /// <summary>The boost makes up for fast writers, and for keys that cannot be evicted.</summary>
    private double OwnPressure()
    {
        var stored = _limit.StoredBytes;
        _pendingBytes = Math.Floor(_pendingBytes * PendingKeptPerTick);
        var bytesMax = _limit.BytesMax;
        var headroom = Math.Clamp(HeadroomBytes, HeadroomShareMin * bytesMax, HeadroomShareMax * bytesMax);
        var excess = bytesMax > 0 && _limit.CanEvict ? stored - _pendingBytes - (bytesMax - headroom) : 0;
        var isStuck = excess > HeadroomShareMin / 3 * bytesMax && stored >= _storedBefore;
        (_boost, _storedBefore) = (Math.Clamp(_boost * (isStuck ? 1.15 : 0.8), 1, BoostMax), stored);
        return excess <= 0 ? 0 : Math.Min(PressureMax, _boost * excess / stored * _limit.Samples / LagTicks);
    }

    private void UpdateThreshold()
    {
        lock (_gate)
        {
            if (!(IsPressed = _pressures.Keys.Any(node => PressureOf(node) > 0)))
                return;
            if (_policy != _limit.Policy || _nowMicros - _ratedMicros > RatingsLifeMicros)
                _scale!.Clear();
            (_policy, Threshold) = (_limit.Policy, _scale!.TakeThreshold(1.0 / _limit.Samples));
        }
    }

    private void OnMessage(int node, ReadOnlySpan<byte> bytes)
    {
        var message = new MessageReader(bytes);
        lock (_gate)
        {
            _scale ??= new ColdnessScale();
            _pressures[node] = ((double)message.ReadInt(Million) / Million, _nowMicros);
            _pendingBytes += Math.Max(0, message.ReadNumber());
            for (; message.HasMore; _ratedMicros = _nowMicros)
                _scale.Add(message.ReadInt(ColdnessScale.Max), message.ReadInt());
        }
    }
}
