using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>One second of a node's disk.</summary>
/// <param name="SyncMs">The mean time of its log syncs, or 0 if there were none.</param>
/// <param name="BytesPerSecond">What it read and wrote.</param>
/// <param name="IsExcused">It copied a shard or was short of CPU, which delays the syncs of a healthy disk too.</param>
public readonly record struct DiskSample(NodeId Node, double SyncMs, double BytesPerSecond, bool IsExcused);

/// <summary>A node whose disk counts as slow, with its recent sync time and that of the other nodes.</summary>
/// <param name="IsRecovering">It is fast again, but has not been for long enough.</param>
public sealed record SlowDisk(NodeId Node, double SyncMs, double PeerSyncMs, bool IsRecovering);

/// <summary>
/// Finds the nodes whose log syncs stay several times slower than those of their peers at a similar load. The reference
/// is the upper median of the other nodes, so several nodes can be slow at once, but never a majority of them.
/// Checkpoints and copies delay syncs only for a while, and come with a burst of traffic. The rule therefore asks for
/// many slow seconds, and ignores those of a burst.
/// </summary>
public sealed class SlowDisks
{
    /// <summary>A disk is slow above both of these, and has recovered below half of the greater one.</summary>
    private const double PeerFactor = 4;
    private const double SyncMsMin = 10;

    /// <summary>So many of a node's last samples must be slow.</summary>
    private const int SlowSamplesMin = 10;
    private const int SamplesKept = 12;

    /// <summary>A node must be healthy for this long before it leads again. The time doubles if its disk is slow again
    /// soon, so that leaders do not keep returning to a disk that is slow only under their load.</summary>
    private const long HoldMsMin = 30_000;
    private const long HoldMsMax = 16 * HoldMsMin;
    private const long RelapseMs = 600_000;

    /// <summary>Traffic below this rate is no load for any disk.</summary>
    private const double IdleBytesPerSecond = 2e6;

    /// <summary>A burst is this many times both a node's usual traffic and the present traffic of most nodes. The
    /// kernel flushes it for some seconds.</summary>
    private const double BurstFactor = 3;
    private const long BurstMs = 5_000;
    private const double UsualSamples = 120;

    private Dictionary<NodeId, Disk> _disks = [];

    /// <summary>In the order of the node ids.</summary>
    public ImmutableArray<SlowDisk> Found { get; private set; } = [];

    /// <summary>Call it about once a second, with one sample for each node that is up.</summary>
    public void Observe(IReadOnlyList<DiskSample> samples, long nowMs)
    {
        _disks = samples.ToDictionary(sample => sample.Node, sample => _disks.GetValueOrDefault(sample.Node) ?? new());
        var commonBytes = samples.Select(sample => sample.BytesPerSecond).Order().ElementAtOrDefault(samples.Count / 2);
        foreach (var sample in samples)
            _disks[sample.Node].Add(sample, commonBytes, nowMs);
        var ranked = _disks.Values.Where(disk => disk.SyncMs > 0).OrderBy(disk => disk.SyncMs).ToArray();
        // With fewer than three nodes, every write waits for every disk.
        for (var rank = 0; rank < ranked.Length && ranked.Length > 2; rank++)
        {
            var middle = (ranked.Length - 1) / 2;
            ranked[rank].Judge(ranked[rank <= middle ? middle + 1 : middle], nowMs);
        }
        Found =
        [
            .. _disks.Where(each => each.Value.IsSlow && ranked.Length > 2).OrderBy(each => each.Key.Value)
                .Select(each => each.Value.Describe(each.Key, nowMs)),
        ];
    }

    private sealed class Disk
    {
        private readonly Queue<double> _syncs = new();
        private double _usualBytes;
        private double _peerSyncMs;
        private int _seen;
        private long _burstEndMs = long.MinValue;
        private long _holdMs = HoldMsMin;
        private long _lastSlowMs = long.MinValue;

        public bool IsSlow { get; private set; }

        /// <summary>The median of the samples that count, or 0 before the first.</summary>
        public double SyncMs { get; private set; }

        private double Load => _usualBytes + IdleBytesPerSecond;

        public SlowDisk Describe(NodeId node, long nowMs) => new(node, SyncMs, _peerSyncMs, _lastSlowMs < nowMs);

        public void Add(DiskSample sample, double commonBytes, long nowMs)
        {
            if (_seen > 0 && sample.BytesPerSecond > BurstFactor * Math.Max(Load, commonBytes))
                _burstEndMs = nowMs + BurstMs;
            _seen = (int)Math.Min(_seen + 1, UsualSamples);
            _usualBytes += (sample.BytesPerSecond - _usualBytes) / _seen;
            // Whatever else the node does, a sync that is faster than before is true evidence.
            var isDoubtful = (sample.IsExcused || nowMs < _burstEndMs) && sample.SyncMs > SyncMs;
            if (sample.SyncMs <= 0 || isDoubtful)
                return;
            _syncs.Enqueue(sample.SyncMs);
            if (_syncs.Count > SamplesKept)
                _syncs.Dequeue();
            SyncMs = _syncs.Order().ElementAt(_syncs.Count / 2);
        }

        public void Judge(Disk peer, long nowMs)
        {
            _peerSyncMs = peer.SyncMs;
            var limit = Math.Max(SyncMsMin, PeerFactor * peer.SyncMs) * Math.Max(1, Load / peer.Load);
            if (IsSlow)
            {
                _lastSlowMs = SyncMs > limit / 2 ? nowMs : _lastSlowMs;
                IsSlow = nowMs < _lastSlowMs + _holdMs;
            }
            else if (_syncs.Count(ms => ms > limit) >= SlowSamplesMin)
            {
                _holdMs = nowMs < _lastSlowMs + _holdMs + RelapseMs ? Math.Min(2 * _holdMs, HoldMsMax) : HoldMsMin;
                (IsSlow, _lastSlowMs) = (true, nowMs);
            }
        }
    }
}
