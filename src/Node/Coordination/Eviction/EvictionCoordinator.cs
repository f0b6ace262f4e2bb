using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Keeps a node within maxmemory. Most of its data belongs to shards that other nodes lead, so a full node
/// announces a pressure: the share of each of its shards that the leader should examine per tick. The leaders announce
/// how cold the examined keys were. All of them therefore evict above the same threshold, and a shard with only hot
/// keys loses none. Thread-safe. <code>pressure:ppm 0 (coldness count)*</code></summary>
public sealed class EvictionCoordinator
{
    private const int Million = 1_000_000;
    private const long PressureLifeMicros = 250_000;
    private const long RatingsLifeMicros = 10_000_000;

    private readonly Lock _gate = new();
    private readonly IClusterView _cluster;
    private readonly PeerMessenger _messenger;
    private readonly MemoryLimit _limit;
    private readonly NodePressure _pressure;
    private readonly UsageTransfer _transfer;
    private readonly LoopEviction[] _loops;
    private readonly Dictionary<int, (double Share, long AtMicros)> _pressures = [];
    private readonly Dictionary<int, int> _unsentRatings = [];
    private ColdnessScale? _scale;
    private FrameBuffer? _message;
    private EvictionPolicy? _policy;
    private long _nowMicros;
    private long _ratedMicros;

    public EvictionCoordinator(ReplicaHosts hosts, IClusterView cluster, PeerMessenger messenger)
    {
        (_cluster, _messenger, _limit) = (cluster, messenger, hosts.First.Memory);
        (Accesses, _pressure) = (new AccessTable(_limit), new NodePressure(_limit));
        Uses = new KeyUses(Accesses, cluster, messenger);
        _transfer = new UsageTransfer(Accesses, cluster, messenger);
        _loops = [.. hosts.All.Select(host => new LoopEviction(host, this))];
        messenger.Handle(MessageTopic.Eviction, OnMessage);
    }

    public KeyUses Uses { get; }

    internal AccessTable Accesses { get; }

    internal double Threshold { get; private set; } = double.PositiveInfinity;

    internal bool IsOn => _limit.Policy.Order != EvictionOrder.None;

    /// <summary>Some node has recently announced a pressure.</summary>
    internal bool IsPressed { get; private set; }

    /// <summary>On the first loop.</summary>
    public void Tick(long nowMicros)
    {
        (_nowMicros, Accesses.NowMs) = (nowMicros, nowMicros / 1000);
        if (IsOn && _limit.Policy.Order is not (EvictionOrder.Random or EvictionOrder.SoonestExpiry))
            Accesses.Reserve(_loops.Sum(loop => loop.KeyCount));
        else
            Accesses.KeepRecentOnly();
        _limit.CanEvict = IsOn && (!_limit.Policy.IsVolatile || _loops.Any(loop => loop.ExpiringCount > 0));
        Uses.SendToLeaders();
        _transfer.Tick();
        if (_policy != _limit.Policy)
            ChangePolicy();
        if (!IsOn)
            return;
        var pressure = _pressure.Next(_limit.StoredBytes - _loops.Sum(loop => loop.OutdatedBytes), nowMicros);
        if (TryWriteAnnouncement(_message ??= new FrameBuffer(), pressure))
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

    internal void Report(List<int> ratings)
    {
        lock (_gate)
        {
            foreach (var coldness in ratings)
                _unsentRatings[coldness] = _unsentRatings.GetValueOrDefault(coldness) + 1;
        }
    }

    private bool TryWriteAnnouncement(FrameBuffer message, double pressure)
    {
        lock (_gate)
        {
            if (pressure == 0 && PressureOf(_cluster.SelfNode) == 0 && _unsentRatings.Count == 0)
                return false;
            message.Reset();
            message.WriteNumber((long)Math.Ceiling(pressure * Million));
            message.WriteNumber(0);
            foreach (var (coldness, count) in _unsentRatings)
            {
                message.WriteNumber(coldness);
                message.WriteNumber(count);
            }
            _unsentRatings.Clear();
            return true;
        }
    }

    /// <summary>The ratings of another policy are on another scale, and would let hot keys pass for cold ones.
    /// </summary>
    private void ChangePolicy()
    {
        lock (_gate)
        {
            _policy = _limit.Policy;
            IsPressed = false;
            Threshold = double.PositiveInfinity;
            _scale?.Clear();
            _unsentRatings.Clear();
            _pressures.Clear();
        }
    }

    /// <summary>Other loops read both results without the lock, so the threshold is set first.</summary>
    private void UpdateThreshold()
    {
        lock (_gate)
        {
            var isPressed = _pressures.Keys.Any(node => PressureOf(node) > 0);
            if (isPressed && _nowMicros - _ratedMicros > RatingsLifeMicros)
                _scale!.Clear();
            if (isPressed)
                Threshold = _scale!.TakeThreshold(1.0 / _limit.Samples);
            IsPressed = isPressed;
        }
    }

    private void OnMessage(int node, ReadOnlySpan<byte> bytes)
    {
        var message = new MessageReader(bytes);
        lock (_gate)
        {
            _scale ??= new ColdnessScale();
            _pressures[node] = ((double)message.ReadInt(Million) / Million, _nowMicros);
            _ = message.ReadNumber();
            for (; message.HasMore; _ratedMicros = _nowMicros)
                _scale.Add(message.ReadInt(ColdnessScale.Max), message.ReadInt());
        }
    }
}
