using ShardStore.Balancer;
using ShardStore.Balancer.Scaling;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Describes the planned and the automatic changes of the cluster's size.</summary>
internal static class ScalingViews
{
    private const double HourMs = 3_600_000;

    public static ScalingView Of(ClusterReading reading, ControllerRound round)
    {
        var (rules, record) = (reading.Policy.Scaling, reading.View.Scaling);
        var plan = rules.Mode != ScalingMode.Off && round.Scaling is { IsCalibrated: true } known ? known : null;
        ScalePeriodView[] schedule = [.. (plan?.Schedule ?? []).Select(period => new ScalePeriodView(
            plan!.AtMs + (long)(1000 * period.StartSeconds), plan.AtMs + (long)(1000 * period.EndSeconds),
            period.Target.Nodes, Words.Camel($"{period.Target.Cause}"), period.Target.Reason))];
        var mode = Words.Camel($"{rules.Mode}");
        var view = new ScalingView(mode, reading.View.Nodes.Length, rules.MinNodes, reading.UnixMs)
        {
            MaxNodes = rules.MaxNodes > 0 ? rules.MaxNodes : null,
            Provider = reading.ScalingProvider,
            DesiredNodes = plan?.Target.Nodes,
            LeadSeconds = plan?.Input.LeadSeconds,
            Schedule = schedule,
            ScarcestResource = plan is null ? null : Words.Of(plan.Shortage.Resource),
            ShortageUnixMs = plan?.AtMs + (long?)(1000 * plan?.Shortage.Seconds),
            PlannedNodeHoursSaved = Saved([.. schedule.Select(each => (each.ToUnixMs - each.FromUnixMs, each.Nodes))]),
            NodeHoursSaved = rules.Mode == ScalingMode.Automatic ? SavedLately(reading) : null,
            Operation = record.Operation is { } running
                ? new(running.Id, Words.Camel($"{running.Stage}"), running.Nodes, running.Reason, running.StageSinceMs)
                {
                    Node = running.NodeName,
                }
                : null,
            WaitsBecause = reading.ScalingWaitsBecause,
            Problem = ProblemOf(reading),
        };
        return view with { Sentences = [.. Sentences(view, plan, record)] };
    }

    public static IEnumerable<AlertView> Alerts(ClusterReading reading, ScaleOutlook? plan)
    {
        if (ProblemOf(reading) is { } problem)
            yield return new() { Kind = "scalingFailed", Severity = "error", Text = problem, SinceUnixMs = 0 };
        if (plan is not { IsCalibrated: true, Input.Policy.Scaling.Mode: ScalingMode.Automatic })
            yield break;
        var target = plan.Target;
        var obstacle = target.Nodes > plan.Input.Nodes || reading.ScalingProvider is null
            ? reading.ScalingWaitsBecause
            : target.Cause == ScaleCause.MaxNodes && target.Load > target.Nodes ? target.Reason : null;
        if (obstacle is not null)
        {
            var text = $"the cluster cannot grow: {obstacle}";
            yield return new() { Kind = "scalingBlocked", Severity = "warning", Text = text, SinceUnixMs = 0 };
        }
    }

    private static string? ProblemOf(ClusterReading reading) => reading.View.Scaling switch
    {
        { Problem: { } problem } record when record.RetryAtMs > reading.UnixMs =>
            $"{problem}; the next attempt is in {Duration((record.RetryAtMs - reading.UnixMs) / 1000.0)}",
        var record => record.Problem,
    };

    private static IEnumerable<string> Sentences(ScalingView view, ScaleOutlook? plan, ScalingRecord record)
    {
        var size = $"The cluster has {view.Nodes} node{(view.Nodes == 1 ? "" : "s")}";
        yield return plan is not null ? $"{size} and needs {plan.Target.Nodes}: {plan.Target.Reason}."
            : view.Mode == "off" ? $"{size}."
            : $"{size}. The controller is measuring the cost of requests, which takes up to a minute.";
        if (record.Operation is { } operation)
            yield return Describe(operation);
        if (view.WaitsBecause is { } obstacle)
            yield return $"Scaling waits because {obstacle}.";
        if (view.Problem is { } problem)
            yield return $"The last operation failed: {problem}.";
        if (plan is null)
            yield break;
        yield return Describe(plan.Shortage, plan.Schedule[^1].EndSeconds);
        yield return $"A new node takes {Duration(plan.StartupSeconds)} to start ({Source(record.StartupSeconds)}) and "
            + $"{Duration(plan.FillEstimateSeconds * (record.FillFactor ?? 1))} to fill "
            + $"({Source(record.FillFactor)}).";
        if (view.PlannedNodeHoursSaved is > 0 and var planned)
        {
            yield return FormattableString.Invariant($"The schedule saves {planned:0.##} node-hours within ")
                + $"{Duration(plan.Schedule[^1].EndSeconds)}, compared with a fixed cluster for its peak.";
        }
        if (view.NodeHoursSaved is > 0 and var saved)
            yield return FormattableString.Invariant($"Scaling has saved {saved:0.##} node-hours in the last day.");

        static string Source(double? measured) => measured is null ? "estimated" : "measured";
    }

    private static string Describe(ScaleShortage shortage, double reachSeconds) => shortage.Seconds switch
    {
        null => $"No resource is expected to run out within {Duration(reachSeconds)}; {shortage.Resource.Words()} "
            + $"comes closest, at {100 * shortage.Share:0} % of what the nodes may use.",
        < 1 => $"The present nodes are short of {shortage.Resource.Words()} now.",
        var seconds => $"The present nodes run out of {shortage.Resource.Words()} first, in {Duration(seconds.Value)}.",
    };

    private static string Describe(ScaleOperation operation) => operation.Stage switch
    {
        ScaleStage.Starting => $"The provider is starting nodes, for a total of {operation.Nodes}.",
        ScaleStage.Filling => "Shards are moving to the new nodes.",
        ScaleStage.Draining => $"{operation.NodeName} is being drained.",
        _ => $"The provider has yet to stop {operation.NodeName ?? "the nodes that did not join"}.",
    };

    private static double? SavedLately(ClusterReading reading)
    {
        var sizes = reading.View.Scaling.Sizes;
        var fromMs = reading.UnixMs - (reading.ForecastSeasonSteps > 1 ? reading.Loads.SeasonMs : 24 * (long)HourMs);
        var ends = sizes.Skip(1).Select(size => size.SinceMs).Append(reading.UnixMs);
        return Saved([.. sizes.Zip(ends, (size, endMs) => (Ms: endMs - Math.Max(fromMs, size.SinceMs), size.Nodes))
            .Where(period => period.Ms > 0)]);
    }

    private static double? Saved((long Ms, int Nodes)[] periods) => periods.Length == 0
        ? null
        : ((periods.Max(each => each.Nodes) * periods.Sum(each => each.Ms)) - periods.Sum(each => each.Ms * each.Nodes))
            / HourMs;

    private static string Duration(double seconds) =>
        seconds < 120 ? $"{seconds:0} s" : seconds < 7200 ? $"{seconds / 60:0} min" : $"{seconds / 3600:0} h";
}
