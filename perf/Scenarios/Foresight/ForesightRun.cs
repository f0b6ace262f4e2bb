using ShardStore.Balancer;
using SeriesView = ShardStore.Node.Interfaces.Admin.Contracts.SeriesView;

namespace ShardStore.Scenarios.Foresight;

/// <summary>One replay on a new cluster that is given the history of the days before.</summary>
internal sealed class ForesightRun(Run run, ReplayPlan plan)
{
    private const double ThresholdMin = 0.1;
    private const int CompilingSteps = 15;

    /// <summary>Before what is judged begins, so that its first outlook knows the limit.</summary>
    private const int LimitAtStep = ReplayPlan.WarmUpSteps - 8;

    private readonly long _beganMs = (long)(1000 * Run.UnixSeconds);

    private string HotNode => $"n{plan.HotNode}";

    public async Task PlayAsync()
    {
        await SetThresholdAsync(1);
        var load = run.Start([.. Enumerable.Range(1, DayLoad.Shards).Select(shard =>
            Testbed.Costly(run.Cluster.Clients) with
            {
                Connections = 16,
                Pipeline = 1,
                Demand = new RangeDemand(
                    RangeDemand.Part(shard - 1, DayLoad.Shards), at => plan.RateAt(shard, at - (_beganMs / 1000.0))),
            })]);
        await run.Cluster.ImportAsync(plan.HistoryText(_beganMs));
        var watch = new ForesightWatch(run.Api);
        await using (new Background(watch.RunAsync))
        {
            await ReachAsync(LimitAtStep);
            await SetLimitAsync();
            await ReachAsync(ReplayPlan.Steps);
        }
        run.Record("Errors", load.Take().Errors);
        await RecordAsync(watch);
        if (!await run.Cluster.Layout.HoldsAsync() || watch.Unanswered > 0)
            run.Say("the leaders have changed, or the nodes did not always answer");
    }

    /// <summary>Of the trace, whose steps are five minutes long.</summary>
    private static double Minutes(long milliseconds) =>
        milliseconds / 60_000.0 * (DayLoad.StepSeconds / ReplayPlan.StepSeconds);

    private long MsAt(int step) => _beganMs + (step * ReplayPlan.StepSeconds * 1000L);

    private Task ReachAsync(int step) => run.WaitAsync((MsAt(step) / 1000.0) - Run.UnixSeconds);

    private async Task RecordAsync(ForesightWatch watch)
    {
        var (range, use) = (new TimeRange(MsAt(ReplayPlan.WarmUpSteps), MsAt(ReplayPlan.Steps)), await UseAsync());
        var demand = ForecastErrors.OfDemand(watch.Demand, await DemandAsync(), ReplayPlan.Horizon, range);
        var cpu = ForecastErrors.OfUse(watch.Outlooks, use, ReplayPlan.Horizon, range);
        run.Record(ForesightBenchmark.DemandError, 100 * demand.Median);
        run.Record("Without a forecast of demand %", 100 * demand.MedianIfNothingChanged);
        run.Record(ForesightBenchmark.CpuError, 100 * cpu.Median);
        run.Record("Without a forecast of CPU %", 100 * cpu.MedianIfNothingChanged);
        var judges = watch.Outlooks.GroupBy(outlook => outlook.Node).ToDictionary(
            outlooks => outlooks.Key, outlooks => new BreachJudge([.. outlooks], use[outlooks.Key], range));
        var breach = judges[HotNode].BreachMs();
        run.Record(ForesightBenchmark.Lead, breach is { } atMs ? Minutes(judges[HotNode].LeadMs(atMs)) : 0);
        if (breach is { } moment && judges[HotNode].OffMs(moment) is { } off)
            run.Record("Its time was off by min", Minutes(off));
        run.Say($"outlooks: {judges.Values.Aggregate(default(CallCounts), (sum, judge) => sum.With(judge.Count()))}");
    }

    /// <summary>The cost of a request depends on what else the machine does, so the limit is put where the hot node of
    /// this very run will be during the rise, judging by its cost so far.</summary>
    private async Task SetLimitAsync()
    {
        var cost = CostOf(await DemandAsync(), await UseAsync(), new(MsAt(CompilingSteps), MsAt(LimitAtStep)));
        await SetThresholdAsync(Math.Round(Math.Clamp(cost.Share(plan.OpsAtLimit), ThresholdMin, 1), 3));
    }

    private Task SetThresholdAsync(double threshold) => run.Cluster.SetPolicyAsync(BalancingPolicy.Default with
    {
        Mode = BalancerMode.Off,
        Triggers = new() { HorizonMinutes = ReplayPlan.Horizon * ReplayPlan.StepSeconds / 60.0, Threshold = threshold },
    });

    private Task<SeriesView[]> MeasuredAsync(string kind, string metric) => run.Api.SeriesAsync(
        $"kind={kind}&metric={metric}&step={ReplayPlan.StepSeconds}&points={2 * ReplayPlan.Steps}");

    private async Task<Dictionary<int, MeasuredSteps>> DemandAsync() =>
        (await MeasuredAsync("shard", "opsPerSecond")).ToDictionary(view => view.Id, MeasuredSteps.Of);

    private async Task<Dictionary<string, MeasuredSteps>> UseAsync() =>
        (await MeasuredAsync("node", "cpuShare")).ToDictionary(view => $"n{view.Id}", MeasuredSteps.Of);

    private NodeCost CostOf(
        Dictionary<int, MeasuredSteps> demand, Dictionary<string, MeasuredSteps> use, TimeRange range)
    {
        var hotNode = use[HotNode];
        var points = new List<(double Ops, double Share)>();
        foreach (var at in hotNode.Within(range))
        {
            double Sum(bool isLed) => demand
                .Where(shard => ReplayPlan.LeaderOf(shard.Key) == plan.HotNode == isLed)
                .Sum(shard => shard.Value.At(at) ?? 0);
            if (hotNode.SmoothAt(at) is { } share)
                points.Add((NodeCost.Weighed(Sum(isLed: true), Sum(isLed: false)), share));
        }
        // Of a curve that bends, the part about the demand that counts.
        return NodeCost.Fit([.. points.OrderBy(point => Math.Abs(point.Ops - plan.OpsAtLimit))
            .Take(points.Count / 2)]);
    }
}
