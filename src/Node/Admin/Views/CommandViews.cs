using System.Globalization;
using ShardStore.Node.Admin.Contracts;
using ShardStore.Node.Server;
using ShardStore.Node.Server.Commands;

namespace ShardStore.Node.Admin.Views;

/// <summary>The counters of INFO commandstats and LATENCY HISTOGRAM, in a form that can be added up.</summary>
internal static class CommandViews
{
    public static IEnumerable<CommandView> Of(CommandCalls calls)
    {
        var lines = calls.Lines().Select(line => line.Split(':', 2)).ToLookup(parts => parts[0], parts => parts[1]);
        return AllCommands.Table.WithSubcommands.SelectMany(
            spec => lines[$"cmdstat_{spec.Name}"].Select(line => Of(spec.Name, line, calls.SpansOf(spec))));
    }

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

    private static CommandView Of(string name, string line, List<(long EndMicros, long Count)> cumulative)
    {
        var fields = line.Split(',').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);
        long Counter(string key) => long.Parse(fields[key], CultureInfo.InvariantCulture);
        return new CommandView
        {
            Name = name,
            Calls = Counter("calls"),
            FailedCalls = Counter("failed_calls"),
            RejectedCalls = Counter("rejected_calls"),
            TotalMicros = Counter("usec"),
            Latency =
            [
                .. cumulative.Select((span, at) =>
                    new LatencyBucketView(span.EndMicros, span.Count - (at == 0 ? 0 : cumulative[at - 1].Count))),
            ],
        };
    }
}
