using System.Diagnostics;
using ShardStore.Cli.Files;
using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>What the workers of one run share.</summary>
internal sealed class BenchRun : IDisposable
{
    /// <summary>Longest key name of any key source. Unit: bytes.</summary>
    internal const int KeyBytesMax = 64;

    private readonly ISlotDemand? _demand;
    private readonly long _startTimestamp;

    /// <param name="options">The load.</param>
    /// <param name="trace">What to replay; null for none.</param>
    internal BenchRun(BenchOptions options, TraceFile? trace)
    {
        Options = options;
        Topology = new BenchTopology(options);
        Values = new BenchValues(options);
        Tally = options.Tally ?? new BenchTally();
        if (options.Demand is not null)
            _demand = options.Demand;
        else if (trace is not null)
            _demand = new TraceDemand(trace, options);
        else if (options.Distribution == KeyDistribution.Hotspot)
            _demand = new HotspotDemand(options);
        else if (options.MultiKeyGet > 1)
            _demand = new EvenDemand(options);
        if (_demand is null)
        {
            Keys = new NumberedKeys(options.Keys, options.Distribution == KeyDistribution.Zipf);
        }
        else
        {
            var keys = new SlotKeys(options.Keys, _demand);
            Keys = keys;
            MultiKeyGet = options.MultiKeyGet > 1 ? new MultiKeyGet(keys, options.MultiKeyGet) : null;
        }
        _startTimestamp = Stopwatch.GetTimestamp();
    }

    internal BenchOptions Options { get; }

    internal BenchTopology Topology { get; }

    internal BenchTally Tally { get; }

    internal IKeySource Keys { get; }

    internal BenchValues Values { get; }

    /// <summary>Null where a read asks for one key.</summary>
    internal MultiKeyGet? MultiKeyGet { get; }

    internal double ElapsedS => SecondsAt(Stopwatch.GetTimestamp());

    internal BenchTarget Target =>
        new(Topology, Tally, Options.ReplyTimeoutMs) { UsesEpoll = Options.UsesEpoll };

    /// <summary>0 = as fast as replies come.</summary>
    internal double RateAt(double elapsedS) => _demand?.RateAt(elapsedS) ?? Options.RatePerSecond;

    internal double SecondsAt(long timestamp) => (timestamp - _startTimestamp) / (double)Stopwatch.Frequency;

    internal long TimestampAt(double elapsedS) => _startTimestamp + (long)(elapsedS * Stopwatch.Frequency);

    internal int SlotOf(long key)
    {
        Span<byte> name = stackalloc byte[KeyBytesMax];
        return HashSlot.Of(name[..Keys.Format(key, name)]);
    }

    public void Dispose() => Topology.Dispose();
}

/// <summary>All slots alike.</summary>
internal sealed class EvenDemand(BenchOptions options) : ISlotDemand
{
    public double RateAt(double elapsedS) => options.RatePerSecond;

    public (int First, int Last) NextRange(Random random, double elapsedS) => (0, HashSlot.Count - 1);
}

/// <summary>Four operations of five go to one slot range, the others anywhere.</summary>
internal sealed class HotspotDemand(BenchOptions options) : ISlotDemand
{
    private const double HotShare = 0.8;

    public double RateAt(double elapsedS) => options.RatePerSecond;

    public (int First, int Last) NextRange(Random random, double elapsedS) => random.NextDouble() < HotShare
        ? (options.HotSlotFirst, options.HotSlotLast)
        : (0, HashSlot.Count - 1);
}
