using System.Globalization;
using System.Numerics;
using ShardStore.Engine;
using ShardStore.Node.Server.Commands;
using ShardStore.Node.Sockets;

namespace ShardStore.Node.Server;

/// <summary>How often each command was called, refused and failed, and how long it took. Each loop counts in numbers
/// of its own, by the command's place in the table, so that no two write to the same line of the cache.</summary>
public sealed class CommandCalls
{
    private const int PartsMax = 64;

    /// <summary>Times up to about 1 µs, 2 µs, 4 µs and so on, as Redis tells them; the last takes all that is longer.
    /// </summary>
    private const int Spans = 32;

    private const int Calls = 0;
    private const int Refused = 1;
    private const int Failed = 2;
    private const int Micros = 3;
    private const int FirstSpan = 4;
    private const int Fields = FirstSpan + Spans;

    private readonly long[]?[] _parts = new long[]?[PartsMax];

    public long CallsOf(CommandSpec spec) => Sum(spec, Calls);

    internal void CountCall(CommandSpec spec) => Interlocked.Increment(ref Own(spec)[Calls]);

    internal void CountRefused(CommandSpec spec) => Interlocked.Increment(ref Own(spec)[Refused]);

    /// <summary>One that was called is answered. <paramref name="micros"/>: since it arrived.</summary>
    internal void CountAnswer(CommandSpec spec, long micros, bool isError)
    {
        var own = Own(spec);
        Interlocked.Add(ref own[Micros], micros);
        Interlocked.Increment(ref own[FirstSpan + SpanOf(micros)]);
        if (isError)
            Interlocked.Increment(ref own[Failed]);
    }

    internal void Reset()
    {
        foreach (var part in _parts)
            Array.Clear(part ?? []);
    }

    internal IEnumerable<string> Lines()
    {
        foreach (var spec in AllCommands.Table.WithSubcommands)
        {
            var (calls, refused) = (Sum(spec, Calls), Sum(spec, Refused));
            if (calls + refused == 0)
                continue;
            var micros = Sum(spec, Micros);
            var mean = (double)micros / Math.Max(1, calls);
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"cmdstat_{spec.Name}:calls={calls},usec={micros},usec_per_call={mean:F2},"
                + $"rejected_calls={refused},failed_calls={Sum(spec, Failed)}");
        }
    }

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

    private static int SpanOf(long micros) =>
        Math.Min(Spans - 1, 64 - BitOperations.LeadingZeroCount((ulong)Math.Max(0, micros) * 1000 >> 10));

    private Span<long> Own(CommandSpec spec)
    {
        var place = (EventLoop.CurrentIndex + 1) % PartsMax;
        var part = Volatile.Read(ref _parts[place]);
        if (part is null)
        {
            part = new long[(AllCommands.Table.WithSubcommands.Count + 1) * Fields];
            part = Interlocked.CompareExchange(ref _parts[place], part, null) ?? part;
        }
        return part.AsSpan(spec.Ordinal * Fields, Fields);
    }

    private long Sum(CommandSpec spec, int field)
    {
        var sum = 0L;
        foreach (var part in _parts)
            sum += part is null ? 0 : Interlocked.Read(ref part[(spec.Ordinal * Fields) + field]);
        return sum;
    }
}
