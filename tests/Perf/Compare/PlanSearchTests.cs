using System.Globalization;
using System.Text;
using ShardStore.Cli.Files;
using ShardStore.Scenarios.Balancing;
using ShardStore.Scenarios.Running;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Perf.Tests.Compare;

/// <summary>What the rounds replay.</summary>
public sealed class PlanSearchTests(ITestOutputHelper output)
{
    private const int DaySteps = 288;
    private const int Columns = 24;
    private const double CapacityCores = 0.25;
    private static readonly NodeCost Cost = new(0.03, 0.0012);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_node_is_asked_for_more_than_it_has_while_the_others_have_room(int nodes)
    {
        var search = new PlanSearch(Asked(nodes), Cost);
        for (var round = 1; round <= 5; round++)
        {
            var plan = search.Find(Days(), round);
            Assert.InRange(plan.PeakShare, 1, PlanSearch.PeakShareMost + 1e-6);
            Assert.InRange(plan.Overload.Seconds, PlanSearch.OverloadedPartLeast * plan.Script.ReplaySeconds, 60);
            foreach (var second in plan.ReplaySeconds().Skip(plan.Overload.AtS).Take(plan.Overload.Seconds))
                Assert.True(plan.UnmovedShare(plan.Script.HotNode, second) > 1, plan.ToString());
            foreach (var second in plan.ReplaySeconds())
            {
                Assert.InRange(plan.MeanShare(second), 0, PlanSearch.MeanShareMax + 1e-6);
                Assert.InRange(plan.LargestShardShare(second), 0, PlanSearch.LargestShareMax + 1e-6);
            }
            Assert.All(Enumerable.Range(1, nodes), node =>
                Assert.InRange(plan.UnmovedShare(node, plan.ReplayAt), 0, PlanSearch.StartShareMax));
        }
    }

    [Fact]
    public void The_same_seed_and_round_make_the_same_plan_and_others_others()
    {
        string PlanOf(int seed, int round) => Find(seed, round).HistoryText(1_800_000_000_000, 16);
        Assert.Equal(PlanOf(1, 1), PlanOf(1, 1));
        Assert.NotEqual(PlanOf(1, 1), PlanOf(1, 2));
        Assert.NotEqual(PlanOf(1, 1), PlanOf(2, 1));
    }

    [LongFact]
    public void Any_part_of_the_newer_trace_may_be_replayed()
    {
        var search = new PlanSearch(Asked(3), Cost);
        var windows = Enumerable.Range(1, 20).Select(round => search.Find(Days(), round).Script.Window.First).ToArray();
        // Of six days that are left, none is preferred.
        Assert.All(windows, first => Assert.InRange(first, 9 * DaySteps, 15 * DaySteps));
        Assert.True(windows.Select(first => first / DaySteps).Distinct().Count() >= 4, string.Join(' ', windows));
    }

    [Fact]
    public void Without_a_trace_days_are_made_and_no_two_rounds_are_alike()
    {
        var search = new PlanSearch(Asked(3), Cost);
        var (first, second) = (search.Find(null, 1), search.Find(null, 2));
        Assert.Null(PlanSearch.Misfit(first));
        Assert.NotEqual(first.HistoryText(1_800_000_000_000, 16), second.HistoryText(1_800_000_000_000, 16));
    }

    [LongFact]
    public void A_trace_in_which_nothing_can_be_prevented_is_refused_with_the_reasons()
    {
        var even = Made((_, _) => 100);
        var search = new PlanSearch(Asked(3), Cost) { Draws = 200 };
        var refused = Assert.Throws<TraceFormatException>(() => search.Find(even, 1));
        Assert.Contains("16 shards on 3 nodes", refused.Message, StringComparison.Ordinal);
        Assert.Contains("no node would be overloaded", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_shard_is_another_column_of_the_trace()
    {
        var (plan, days) = (Find(1, 1), Days());
        var columns = plan.Script.Trace.Values.Select(shard =>
            Enumerable.Range(0, Columns).First(column => days.Values[column].SequenceEqual(shard))).ToArray();
        Assert.Equal(16, plan.Script.Shards);
        Assert.Equal(16, columns.Length);
        Assert.True(columns.Distinct().Count() > 8, string.Join(' ', columns));
    }

    [Fact]
    public void A_single_series_becomes_shifted_columns()
    {
        var wide = ShiftedTrace.Widen(Made((_, step) => step).Summed([[0]]));

        Assert.Equal((ShiftedTrace.Columns, DaySteps), (wide.Columns.Count, wide.SeasonSteps));
        Assert.Equal([0, 67, 135], wide.Values.Take(3).Select(column => column[0]));
        Assert.Equal([4319, 66, 134], wide.Values.Take(3).Select(column => column[^1]));
    }

    [Fact]
    public void With_a_single_series_the_shards_of_a_node_rise_together()
    {
        var shards = new PlanSearch(Asked(5), Cost).Find(Days().Summed([[0]]), 1).Script.Trace.Values;

        Assert.Equal(16, shards.Count);
        Assert.Equal(shards.Take(11), shards.Skip(5));
        Assert.NotEqual(shards[0], shards[1]);
    }

    [Fact]
    public void The_history_ends_where_the_load_begins_and_goes_on_in_it()
    {
        const long beganMs = 1_800_000_000_000;
        var plan = Find(1, 1);
        var history = TraceFile.Parse(new StringReader(plan.HistoryText(beganMs, 16)), "made");
        Assert.Equal(ComparePlan.HistoryStepsMax, history.TimesS.Count);
        Assert.Equal(beganMs / 1000, history.TimesS[^1] + plan.Script.StepSeconds);
        for (var shard = 1; shard <= plan.Script.Shards; shard++)
        {
            // The middle of the first step of the load, and that of the step before it.
            var (now, before) = (plan.RateAt(shard, plan.Script.StepSeconds / 2.0), history.Values[shard - 1][^1]);
            Assert.Equal(plan.Script.RateOf(shard, plan.Script.FirstPoint - ComparePlan.LeadInSteps), now, 6);
            Assert.InRange(before, 0.3 * now, 3 * now);
        }
    }

    [Fact]
    public void Without_a_number_of_shards_each_series_uses_slots_of_its_nodes_only_shard()
    {
        var plan = new PlanSearch(Asked(3) with { Shards = 0 }, Cost).Find(Days(), 1);
        var slots = Enumerable.Range(1, 18).Select(each => (Series: each, Slots: plan.SlotsOf(each, 3))).ToArray();
        Assert.Equal(16_384, slots.DistinctBy(each => each.Slots).Sum(each => each.Slots.Last - each.Slots.First + 1));
        Assert.All(slots, each =>
        {
            var shard = RangeDemand.Part(plan.Script.LeaderOf(each.Series) - 1, 3);
            Assert.True(shard.First <= each.Slots.First && each.Slots.Last <= shard.Last, $"{each}");
        });
        Assert.Equal(3, TraceFile.Parse(new StringReader(plan.HistoryText(1_800_000_000_000, 3)), "made").Values.Count);
    }

    [TraceTheory("servers_azure2017_cpu_64.csv")]
    [InlineData("servers_azure2017_cpu_64.csv", 3)]
    [InlineData("servers_azure2017_cpu_64.csv", 5)]
    public void Real_traces_hold_overloads_that_moves_could_prevent(string name, int nodes)
    {
        var trace = TraceFile.Load(Path.Combine(TraceFiles.Folder, name));
        var search = new PlanSearch(Asked(nodes), Cost);
        for (var round = 1; round <= 5; round++)
        {
            var plan = search.Find(trace, round);
            output.WriteLine(plan.ToString());
            Assert.Null(PlanSearch.Misfit(plan));
        }
    }

    private static ComparePlan Find(int seed, int round) =>
        new PlanSearch(Asked(3) with { Seed = seed }, Cost).Find(Days(), round);

    private static CompareArguments Asked(int nodes) => new()
    {
        Nodes = nodes,
        Shards = 16,
        Rounds = 5,
        Seconds = 60,
        CapacityCores = CapacityCores,
        Seed = 1,
        Trace = "",
    };

    /// <summary>Each column is in demand for a part of the day, from one hour to the next: every fourth at the same
    /// time, every third as much.</summary>
    private static TraceFile Days() => Made((column, step) =>
    {
        var time = Math.Sin(2 * Math.PI * ((step / (double)DaySteps) + (column % 4 / 4.0)));
        return 50 + (500 * (1 + (column % 3)) / (1 + Math.Exp(-20 * (time - 0.8))));
    });

    private static TraceFile Made(Func<int, int, double> valueAt)
    {
        var text = new StringBuilder($"# season_steps: {DaySteps}\ntimestamp");
        text.Append(string.Concat(Enumerable.Range(0, Columns).Select(column => $",c{column}")));
        for (var step = 0; step < 15 * DaySteps; step++)
        {
            text.Append(CultureInfo.InvariantCulture, $"\n{step * 300}");
            for (var column = 0; column < Columns; column++)
                text.Append(CultureInfo.InvariantCulture, $",{valueAt(column, step):0.##}");
        }
        return TraceFile.Parse(new StringReader(text.ToString()), "made");
    }
}
