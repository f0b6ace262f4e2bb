using System.Diagnostics;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Resp;

namespace ShardStore.Scenarios.Running;

/// <summary>The load generator of <c>shardstore bench</c> in the background. Each part has connections of its own, so a
/// full node delays only its own clients.</summary>
internal sealed class Load : IAsyncDisposable
{
    private const int SecondsMax = 86_400;

    private readonly BenchTally _tally = new();
    private readonly Background _running;
    private (BenchLatencies Latencies, long Errors, long Timestamp) _mark = (new(), 0, Stopwatch.GetTimestamp());

    public Load(IReadOnlyList<BenchOptions> parts) => _running = new Background(stop => Task.WhenAll(parts.Select(
        part => LoadGenerator.RunAsync(part with { Seconds = SecondsMax, Tally = _tally }, progress: null, stop))));

    /// <summary>Since the start, by the first word of the error.</summary>
    public IReadOnlyDictionary<string, long> Errors => _tally.ErrorsByText;

    /// <summary>Returns what was answered since the last call.</summary>
    public LoadWindow Take()
    {
        var before = _mark;
        _mark = (_tally.All(), _tally.Errors, Stopwatch.GetTimestamp());
        var seconds = Stopwatch.GetElapsedTime(before.Timestamp, _mark.Timestamp).TotalSeconds;
        return new LoadWindow(_mark.Latencies.Since(before.Latencies), _mark.Errors - before.Errors, seconds);
    }

    /// <summary>Returns what is answered in the next seconds.</summary>
    public async Task<LoadWindow> MeasureAsync(Run run, double seconds)
    {
        Take();
        await run.WaitAsync(seconds);
        return Take();
    }

    public ValueTask DisposeAsync() => _running.DisposeAsync();
}

/// <summary>Under a rate, a latency counts from the moment at which its request was due.</summary>
internal sealed record LoadWindow(BenchLatencies Latencies, long Errors, double Seconds)
{
    public double PerSecond => Latencies.Count / Seconds;
    public double MsP99 => Latencies.PercentileMs(99);
}

/// <summary>A rate that is spread evenly over a range of slots.</summary>
/// <param name="rateAt">The requests per second at a Unix time in seconds. If null, requests are not paced.</param>
internal sealed class RangeDemand((int First, int Last) slots, Func<double, double>? rateAt) : ISlotDemand
{
    /// <summary>To the generator, a rate of 0 means as fast as possible.</summary>
    private const double RateMin = 0.01;

    private readonly Lazy<double> _beganS = new(() => Run.UnixSeconds);

    /// <summary>The slots of one of several equal shards, counted from 0.</summary>
    public static (int First, int Last) Part(int index, int count) =>
        (index * HashSlot.Count / count, ((index + 1) * HashSlot.Count / count) - 1);

    public double RateAt(double elapsedS) => rateAt is null ? 0 : Math.Max(RateMin, rateAt(_beganS.Value + elapsedS));

    public (int First, int Last) NextRange(Random random, double elapsedS) => slots;
}
