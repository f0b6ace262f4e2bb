namespace ShardStore.Node.Shards.Telemetry;

/// <summary>
/// Once a second: the difference of two readings, as rates. Call <see cref="Sample"/> from one thread on a timer; it
/// reads no clock but the one in its readings, so a test drives it by hand. Meters come and go with their shards.
/// </summary>
public sealed class NodeSampler
{
    /// <summary>For this long, a node compiles code, replays its log and catches up with the others.</summary>
    private const long StartMicros = 30_000_000;

    private readonly INodeReadings _readings;
    private readonly NodeCounters _counters;
    private NodeCapacity _capacity;
    private readonly Lock _metersLock = new();
    private readonly SortedDictionary<int, ShardSampler> _shards = [];
    private readonly LatencyCounts _scratch = new();
    private readonly LatencyCounts _requests = new();
    private readonly LatencyCounts _requestsSeen = new();
    private readonly LatencyCounts _fsyncSeen = new();
    private readonly long _startedMicros;
    private long _diskBytes;
    private uint _sequence;
    private NodeReading _last;
    private (long CpuMicros, long BusyMicros) _servingLast;
    private long _networkInLast;
    private long _networkOutLast;
    private long _errorsLast;
    private long _logEntriesLast;

    /// <param name="capacity">What the shares are shares of.</param>
    /// <param name="firstSequence">Must be higher after a restart than before it, so that blocks from before are
    /// recognised as old: the caller passes unix seconds.</param>
    public NodeSampler(INodeReadings readings, NodeCounters counters, NodeCapacity capacity, uint firstSequence)
    {
        _readings = readings;
        _counters = counters;
        _capacity = capacity;
        _sequence = firstSequence;
        _last = readings.Read();
        _startedMicros = _last.MonotonicMicros;
        Entry = new EntrySampler(counters.Entry);
        _servingLast = counters.ServingThreads();
        (_networkInLast, _networkOutLast) = counters.Network();
        (_errorsLast, _logEntriesLast) = (counters.Errors(), counters.LogEntries());
    }

    public int Loops { get; init; }

    /// <summary>The newest sample, or one with only zeros before the first. Any thread.</summary>
    public NodeSample Latest { get; private set; } = NodeSample.None;

    /// <summary>The caller adds its result to a sample, because that depends on which shards the node leads.</summary>
    public EntrySampler Entry { get; }

    /// <summary>Changes what the CPU shares are shares of. On the sampling thread.</summary>
    public void SetCores(double cores) => _capacity = _capacity with { Cores = cores };

    public void SetMemory(long bytes) => _capacity = _capacity with { MemoryBytes = bytes };

    /// <summary>Any thread. A shard that comes back brings a new meter.</summary>
    public void AddMeter(ShardMeter meter)
    {
        lock (_metersLock)
            _shards[meter.ShardId] = new ShardSampler(meter, _readings);
    }

    public void RemoveMeter(int shardId)
    {
        lock (_metersLock)
            _shards.Remove(shardId);
    }

    /// <summary>Null when no time has passed since the last sample: a rate would be meaningless.</summary>
    public NodeSample? Sample()
    {
        var now = _readings.Read();
        var seconds = (now.MonotonicMicros - _last.MonotonicMicros) / 1e6;
        if (seconds <= 0)
            return null;
        _requests.Clear();
        var demands = SampleShards(seconds, RanShare());
        AddWindow(_counters.RequestLatency, _requestsSeen, _requests);
        var utilization = Utilization(now, seconds, demands);
        _last = now;
        Latest = new NodeSample(utilization, demands, now.MonotonicMicros / 1000);
        return Latest;
    }

    /// <summary>Part of their working time in which the serving threads had a core. On a node that is held to a part of
    /// one they wait in the middle of their work, most where there is most of it: the largest shard would seem to cost
    /// more than it does.</summary>
    private double RanShare()
    {
        var now = _counters.ServingThreads();
        var (cpuMicros, busyMicros) = (
            now.CpuMicros - _servingLast.CpuMicros, now.BusyMicros - _servingLast.BusyMicros);
        _servingLast = now;
        return busyMicros > 0 ? Math.Clamp((double)cpuMicros / busyMicros, 0, 1) : 1;
    }

    private ShardDemand[] SampleShards(double seconds, double ranShare)
    {
        lock (_metersLock)
        {
            var demands = new ShardDemand[_shards.Count];
            var at = 0;
            foreach (var shard in _shards.Values)
                demands[at++] = shard.Sample(seconds, ranShare, _scratch, _requests);
            _diskBytes = _shards.Values.Sum(shard => shard.DiskBytes);
            return demands;
        }
    }

    private NodeUtilization Utilization(in NodeReading now, double seconds, ShardDemand[] demands)
    {
        double reads = 0, writes = 0, cpuMicros = 0, storedBytes = 0;
        foreach (var demand in demands)
        {
            reads += demand.ReadsPerSecond;
            writes += demand.WritesPerSecond;
            cpuMicros += demand.CpuMicrosPerSecond;
            storedBytes += demand.SizeBytes;
        }
        var (networkIn, networkOut) = _counters.Network();
        var (diskShare, isDiskLow) = _counters.Disk();
        var (errors, logEntries) = (_counters.Errors(), _counters.LogEntries());
        var (syncMean, syncP99) = Syncs(now.MonotonicMicros);
        var utilization = new NodeUtilization(_capacity.Node, _sequence++)
        {
            CpuShare = Rate(now.CpuMicros - _last.CpuMicros, seconds * 1e6 * _capacity.Cores),
            CpuAttributedShare = (float)(cpuMicros / (1e6 * _capacity.Cores)),
            MemoryBytes = now.MemoryBytes,
            MemoryShare = Rate(now.MemoryBytes, _capacity.MemoryBytes),
            DiskShare = (float)diskShare,
            IsDiskLow = isDiskLow,
            Loops = Loops,
            IsStarting = now.MonotonicMicros - _startedMicros < StartMicros,
            IsDamaged = _counters.Damaged() > 0,
            DiskReadBytesPerSecond = Rate(now.DiskReadBytes - _last.DiskReadBytes, seconds),
            DiskWriteBytesPerSecond = Rate(now.DiskWriteBytes - _last.DiskWriteBytes, seconds),
            NetworkInBytesPerSecond = Rate(networkIn - _networkInLast, seconds),
            NetworkOutBytesPerSecond = Rate(networkOut - _networkOutLast, seconds),
            FsyncMicrosP99 = syncP99,
            RequestMicrosP99 = (uint)_requests.P99Micros,
            ReadsPerSecond = (float)reads,
            WritesPerSecond = (float)writes,
            StoredBytes = (float)storedBytes,
            DiskBytes = _diskBytes,
            Certificate = _counters.Certificate(),
            ErrorsPerSecond = Rate(errors - _errorsLast, seconds),
            LogEntriesPerSecond = Rate(logEntries - _logEntriesLast, seconds),
            Storage = _counters.Storage() with
            {
                DiskReadsPerSecond = demands.Sum(demand => demand.DiskReadsPerSecond),
                SyncMicrosMean = syncMean,
            },
        };
        (_errorsLast, _logEntriesLast) = (errors, logEntries);
        _networkInLast = networkIn;
        _networkOutLast = networkOut;
        return utilization;
    }

    private (uint Mean, uint P99) Syncs(long nowMicros)
    {
        _scratch.Clear();
        AddWindow(_counters.FsyncLatency, _fsyncSeen, _scratch);
        var since = _counters.SyncingSince();
        var isStuck = since > 0 && since <= _last.MonotonicMicros;
        var mean = isStuck ? Math.Min(nowMicros - since, uint.MaxValue) : _scratch.MeanMicros;
        return ((uint)mean, (uint)_scratch.P99Micros);
    }

    private static void AddWindow(LatencyHistogram histogram, LatencyCounts seen, LatencyCounts into)
    {
        var now = new LatencyCounts();
        histogram.CopyTo(now);
        into.Add(now);
        into.Subtract(seen);
        now.CopyTo(seen);
    }

    private static float Rate(double amount, double per) => (float)Math.Max(0, amount / per);
}

/// <summary>One second of a node: its utilization and the demand on every shard it holds, sorted by shard id. The
/// caller keeps those it leads before it publishes them.</summary>
public sealed record NodeSample(NodeUtilization Node, ShardDemand[] Demands, long MonotonicMs)
{
    public static readonly NodeSample None = new(default, [], 0);
}

/// <summary>What a node may use. <paramref name="Node"/>: its number. <paramref name="Cores"/> may be a fraction.
/// </summary>
public sealed record NodeCapacity(int Node, double Cores, long MemoryBytes)
{
    /// <summary>All that the machine or the container gives.</summary>
    public static NodeCapacity OfThisProcess(int node, double? coresConfigured = null)
    {
        var limits = CgroupLimits.Read();
        var memoryBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        return new NodeCapacity(
            node, coresConfigured ?? CoresOf(limits), Math.Min(memoryBytes, limits.MemoryBytes ?? memoryBytes));
    }

    /// <summary>The runtime rounds a container's CPU quota up to whole processors; shares need the true fraction.
    /// </summary>
    public static double CoresOf(CgroupLimits limits) =>
        Math.Min(Environment.ProcessorCount, limits.CpuCores ?? Environment.ProcessorCount);
}
