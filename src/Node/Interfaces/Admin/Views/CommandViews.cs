using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The counters of INFO commandstats and LATENCY HISTOGRAM, in a form that can be added up.</summary>
internal static class CommandViews
{
    public static IEnumerable<CommandView> Of(CommandCalls calls) =>
        calls.Totals().Select(totals => Of(totals, calls.SpansOf(totals.Spec)));

    public static IEnumerable<CommandView> Sum(IEnumerable<CommandView> commands) => commands
        .GroupBy(command => command.Name, (name, same) => new CommandView
        {
            Name = name,
            Calls = same.Sum(command => command.Calls),
            FailedCalls = same.Sum(command => command.FailedCalls),
            RejectedCalls = same.Sum(command => command.RejectedCalls),
            TotalMicros = same.Sum(command => command.TotalMicros),
            Latency =
            [
                .. same.SelectMany(command => command.Latency).GroupBy(bucket => bucket.MicrosMax)
                    .OrderBy(buckets => buckets.Key)
                    .Select(buckets => new LatencyBucketView(buckets.Key, buckets.Sum(bucket => bucket.Count))),
            ],
        })
        .OrderByDescending(command => command.Calls);

    private static CommandView Of(CommandTotals totals, List<(long EndMicros, long Count)> cumulative) => new()
    {
        Name = totals.Spec.Name,
        Calls = totals.Calls,
        FailedCalls = totals.Failed,
        RejectedCalls = totals.Refused,
        TotalMicros = totals.Micros,
        Latency =
        [
            .. cumulative.Select((span, at) =>
                new LatencyBucketView(span.EndMicros, span.Count - (at == 0 ? 0 : cumulative[at - 1].Count))),
        ],
    };
}
