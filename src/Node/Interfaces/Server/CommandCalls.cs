using System.Globalization;
using System.Numerics;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>How often each command was called, refused and failed, and how long it took. Each loop counts in numbers
/// of its own, by the command's place in the table, so that no two write to the same line of the cache.</summary>
public sealed class CommandCalls
{
    /// <summary>Times up to about 1 µs, 2 µs, 4 µs and so on, as Redis tells them; the last takes all that is longer.
    /// </summary>
    private const int Spans = 32;

    private const int Calls = 0;
    private const int Refused = 1;
    private const int Failed = 2;
    private const int Micros = 3;
    private const int FirstSpan = 4;
    private const int Fields = FirstSpan + Spans;

    private static readonly double[] s_percentiles = [50, 99, 99.9];

    private readonly long[]?[] _parts = new long[]?[NodeOptions.LoopsMax];

    public long CallsOf(CommandSpec spec) => Sum(spec, Calls);

    /// <summary>The number of commands that were called or refused, including unknown ones.</summary>
    public long Total => _parts.Sum(TotalOf);

    internal void CountCall(int loop, CommandSpec spec) => Own(loop, spec)[Calls]++;

    internal void CountRefused(int loop, CommandSpec spec) => Own(loop, spec)[Refused]++;

    /// <summary>Counts the reply to a command that arrived <paramref name="micros"/> ago.</summary>
    internal void CountAnswer(int loop, CommandSpec spec, long micros, bool isError)
    {
        var own = Own(loop, spec);
        own[Micros] += micros;
        own[FirstSpan + SpanOf(micros)]++;
        own[Failed] += isError ? 1 : 0;
    }

    /// <summary>Drops the counters instead of zeroing them, which a concurrent increment could undo.</summary>
    internal void Reset() => Array.Clear(_parts);

    /// <summary>The counters of each command that has been called or refused.</summary>
    internal IEnumerable<CommandTotals> Totals() => AllCommands.Table.WithSubcommands
        .Where(spec => Sum(spec, Calls) + Sum(spec, Refused) > 0)
        .Select(spec =>
            new CommandTotals(spec, Sum(spec, Calls), Sum(spec, Refused), Sum(spec, Failed), Sum(spec, Micros)));

    internal IEnumerable<string> Lines()
    {
        foreach (var (spec, calls, refused, failed, micros) in Totals())
        {
            var mean = (double)micros / Math.Max(1, calls);
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"cmdstat_{spec.Name}:calls={calls},usec={micros},usec_per_call={mean:F2},"
                + $"rejected_calls={refused},failed_calls={failed}");
        }
    }

    /// <summary>A percentile is the end of its span, so it is up to twice the true time.</summary>
    internal IEnumerable<string> PercentileLines() =>
        from totals in Totals()
        let spans = SpansOf(totals.Spec)
        where spans.Count > 0
        select $"latency_percentiles_usec_{totals.Spec.Name}:" + string.Join(',', s_percentiles.Select(percent =>
            string.Create(CultureInfo.InvariantCulture,
                $"p{percent}={spans.Find(span => 100.0 * span.Count >= percent * spans[^1].Count).EndMicros:F3}")));

    /// <summary>Each span that has answers: its end in microseconds, and the answers up to there.</summary>
    internal List<(long EndMicros, long Count)> SpansOf(CommandSpec spec)
    {
        var found = new List<(long, long)>();
        var sum = 0L;
        for (var span = 0; span < Spans; span++)
        {
            var count = Sum(spec, FirstSpan + span);
            sum += count;
            if (count > 0)
                found.Add(((long)Math.Round((1024L << span) / 1000.0), sum));
        }
        return found;
    }

    private static long TotalOf(long[]? part)
    {
        var total = 0L;
        for (var at = 0; at < part?.Length; at += Fields)
            total += Volatile.Read(ref part[at + Calls]) + Volatile.Read(ref part[at + Refused]);
        return total;
    }

    private static int SpanOf(long micros) =>
        Math.Min(Spans - 1, 64 - BitOperations.LeadingZeroCount((ulong)Math.Max(0, micros) * 1000 >> 10));

    private Span<long> Own(int loop, CommandSpec spec)
    {
        var part = _parts[loop] ??= new long[(AllCommands.Table.WithSubcommands.Count + 1) * Fields];
        return part.AsSpan(spec.Ordinal * Fields, Fields);
    }

    private long Sum(CommandSpec spec, int field)
    {
        var sum = 0L;
        foreach (var part in _parts)
            sum += part is null ? 0 : Volatile.Read(ref part[(spec.Ordinal * Fields) + field]);
        return sum;
    }
}

internal sealed record CommandTotals(CommandSpec Spec, long Calls, long Refused, long Failed, long Micros);
