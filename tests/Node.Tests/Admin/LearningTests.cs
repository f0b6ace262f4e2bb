using System.Text.Json;
using ShardStore.Balancer;
using ShardStore.Balancer.Learning;
using ShardStore.Balancer.Learning.Backtesting;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Node.Admin.Contracts;
using ShardStore.Node.Balancing;
using ShardStore.Node.Metadata;

namespace ShardStore.Node.Tests.Admin;

[Trait("Category", "Timing")]
[Trait("Category", "Slow")]
public sealed class LearningTests : IAsyncLifetime
{
    private const int MinuteSeconds = 60;
    private readonly TestCluster _cluster = new();
    private AdminBench _bench = null!;

    public async Task InitializeAsync() => _bench = await AdminBench.StartAsync(_cluster.SourceOf(1));

    public Task DisposeAsync() => _bench.DisposeAsync().AsTask();

    [Fact]
    public async Task Before_the_first_choice_the_agent_is_in_the_shadow_and_has_done_nothing()
    {
        var view = await ViewAsync();
        Assert.Equal("shadow", view.Mode);
        Assert.Equal(AgentDocument.ShippedDigest, view.AgentSha256);
        Assert.Empty(view.Choices);
        Assert.Null(view.CostRatio);
    }

    [Fact]
    public async Task In_the_shadow_choices_are_made_told_and_kept_but_the_policys_own_values_plan()
    {
        LiveThrough(minutes: 33);
        var view = await ViewAsync();
        Assert.Equal(2, view.Choices.Count);
        Assert.All(view.Choices, choice =>
        {
            Assert.Equal("ownInShadow", choice.InForce);
            Assert.StartsWith("The agent ", choice.Text);
        });
        Assert.Equal(BalancingPolicy.Default with { Splits = SplitMode.Approve }, _cluster.Round!.Snapshot.Policy);
        Assert.InRange(JsonSerializer.Serialize(_cluster.State.Learning).Length, 100, 32 << 10);
    }

    [Fact]
    public async Task Live_the_first_hour_belongs_to_the_policy_and_then_the_agent_has_its_way()
    {
        SetPolicy("live");
        LiveThrough(minutes: 95);
        var view = await ViewAsync();
        Assert.Equal("live", view.Mode);
        Assert.Equal("ownForComparison", view.Choices[0].InForce);
        Assert.Equal("agent", view.Choices[^1].InForce);
        // Hours in which it finds nothing better than the policy's own values are not counted as its own.
        Assert.Equal(
            view.Choices.SkipLast(1).Any(choice => choice is { InForce: "agent", Arm: not "own" }),
            view.AgentIntervals > 0);
        var arm = KnobArm.All.Single(arm => arm.Name == view.Choices[^1].Arm);
        var own = PolicyDocument.Parse(_cluster.State.Policy!.Json) with { Version = 1, Splits = SplitMode.Approve };
        Assert.Equal(
            arm.Knobs.Apply(own) with { PinnedShards = [], QuietHours = [], Profiles = [] },
            _cluster.Round!.Snapshot.Policy with { PinnedShards = [], QuietHours = [], Profiles = [] });
    }

    [Fact]
    public async Task Live_the_setting_that_the_clusters_own_days_speak_for_is_planned_with()
    {
        SetPolicy("live");
        var arms = KnobArm.All.Skip(1).Select(arm => new ArmBacktest(arm.Name, arm.Name == "patient" ? -0.5 : 0, 0.01));
        var state = new LearningState { Backtest = new BacktestResult(_cluster.WallMs, 1, OwnPoints: 1, [.. arms]) };
        _cluster.Apply(new SetLearning(new LearningRecord { Agent = AgentDocument.ShippedDigest, State = state }));
        LiveThrough(minutes: 33);
        Assert.True((await ViewAsync()).AgentIntervals > 0);
        Assert.Equal(2.5, _cluster.Round!.Snapshot.Policy.Tuning.WaitingFactor);
    }

    [Fact]
    public async Task Switched_off_nobody_asks_the_agent()
    {
        SetPolicy("off");
        LiveThrough(minutes: 40);
        var view = await ViewAsync();
        Assert.Equal("off", view.Mode);
        Assert.Empty(view.Choices);
    }

    [Fact]
    public void The_next_controller_goes_on_with_what_was_learnt_unless_the_agent_is_another()
    {
        SetPolicy("live");
        LiveThrough(minutes: 95);
        var known = _cluster.State.Learning!;
        Assert.True(known.State.Guard.Intervals > 3);
        var policy = _cluster.Round!.Snapshot.Policy;
        Assert.Equal(known.State.Guard.Intervals, Successor(known).State.Guard.Intervals - 1);
        Assert.Equal(0, Successor(known with { Agent = "another" }).State.Guard.Intervals - 1);
        Assert.Equal(0, Successor(known with { Format = LearningRecord.FormatNow + 1 }).State.Guard.Intervals - 1);

        LearningRecord Successor(LearningRecord stored)
        {
            var next = new LearningInForce();
            next.Tune(policy, stored);
            var atMs = _cluster.WallMs;
            // The first interval has no context before it and is not counted; the second is.
            for (var minute = 0; minute <= 31; minute++)
                next.Observe(_cluster.Round!.Snapshot, [], atMs += MinuteSeconds * 1000);
            Assert.True(next.TryTake(atMs, out var command));
            Assert.False(next.TryTake(atMs, out _), "nothing is new");
            return command.Learning;
        }
    }

    [Fact]
    public async Task A_controller_with_a_day_on_record_tries_the_settings_on_it_beside_its_work_and_keeps_the_result()
    {
        _cluster.Pass(20 * 3600, 0.3f, 1, 2, 3, 4);
        // It computes with what others leave over, which is little beside other tests.
        await Waiting.UntilAsync(
            () =>
            {
                LiveThrough(minutes: 1);
                return _cluster.State.Learning?.State.Backtest is not null;
            },
            TimeSpan.FromMinutes(10), () => "no result");
        var backtest = (await ViewAsync()).Backtest;
        Assert.NotNull(backtest);
        Assert.Equal(KnobArm.All.Skip(1).Select(arm => arm.Name), backtest.Arms.Select(arm => arm.Name));
        Assert.Equal(BalancingPolicy.Default with { Splits = SplitMode.Approve }, _cluster.Round!.Snapshot.Policy);
    }

    private void SetPolicy(string learning) =>
        Assert.True(_cluster.Apply(new SetPolicy($$"""{"format":1,"learning":"{{learning}}"}""")).Ok);

    private void LiveThrough(int minutes)
    {
        for (var minute = 0; minute < minutes; minute++)
        {
            _cluster.Pass(MinuteSeconds, 0.3f, 1, 2, 3, 4);
            _cluster.Decide();
            _cluster.Act();
        }
    }

    private Task<LearningView> ViewAsync() => _bench.GetAsync("/api/v1/learning", AdminJson.Default.LearningView);
}
