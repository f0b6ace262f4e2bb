using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Tests.Admin;
using static ShardStore.Node.Tests.Recommendations.Rows;

namespace ShardStore.Node.Tests.Recommendations;

/// <summary>Why a shard moves, moved or stays, in sentences.</summary>
public sealed class WhyTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync()
    {
        _bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
        _cluster.Pass(200, heard: [1, 2, 3, 4]);
    }

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task A_proposed_shard_tells_reason_state_alternatives_forecast_and_policy()
    {
        Round(Approve, Row(_cluster, waitMs: MinuteMs));
        var text = await WhyAsync("1");
        Assert.Contains("Shard 1 is led by n1, has replicas on n1, n2, n3, and receives 110 ops/s.", text);
        Assert.Contains(
            "proposes to transfer the leadership of shard 1 from n1 to n2 (recommendation 1) with urgency 50", text);
        Assert.Contains("n1 is expected to exceed its CPU limit of 80 %.", text);
        Assert.Contains("It is waiting for `ctl approve 1` and is planned for ", text);
        Assert.Contains(
            "Rejected alternatives: shard 5 to n3, because the benefit would be too small.", text);
        Assert.Contains("Its demand is forecast by ", text);
        Assert.Contains("under policy version 3 (mode predictive, execution approve).", text);

        Assert.True(_cluster.Apply(new ApproveRecommendation(
            1, _cluster.WallMs + MinuteMs, _cluster.WallMs + MinuteMs)).Ok);
        Assert.Contains("It is approved until ", await WhyAsync("1"));
        Round(Advise, Row(_cluster, waitMs: MinuteMs));
        Assert.Contains("not start automatically, because the policy's execution is advise", await WhyAsync("1"));
        Round(Automatic, Row(_cluster, waitMs: MinuteMs));
        Assert.Contains("It starts automatically at ", await WhyAsync("1"));
        Round(Approve, Row(_cluster, waitMs: MinuteMs, cause: MoveCause.Drain));
        Assert.Contains("because an operator ordered it", await WhyAsync("1"));
    }

    [Fact]
    public async Task A_shard_that_stays_tells_by_which_rule()
    {
        Round(Approve);
        var refusal = new RejectedMove(
            new ShardId(2), new NodeId(2), new NodeId(4), MoveKind.ReplicaMove, RejectionReason.TargetWouldBreach);
        _cluster.Refuse(refusal);
        Assert.Contains(
            "It stays: a move from n2 to n4 was rejected because the destination would be overloaded.",
            await WhyAsync("2"));
        Assert.Contains("It stays: none of its nodes needs to shed load (n1 peaks at ", await WhyAsync("1"));
        Round(Approve, Row(_cluster, shard: 5, to: 3, waitMs: MinuteMs));
        Assert.Contains("It stays: n1 sheds shard 5 instead, which helps more.", await WhyAsync("1"));
        Round(Approve with { Mode = BalancerMode.Off });
        Assert.Contains("It stays: the balancer is off.", await WhyAsync("1"));
    }

    [Fact]
    public async Task A_shard_that_stays_tells_what_its_nodes_are_shortest_of()
    {
        Round(Approve);
        _cluster.Foresee(1, cpu => cpu with
        {
            BreachMsAct = null,
            Probability = 0,
            Others = [cpu with { Resource = Resource.Network, PeakFraction = 0.75, Probability = 0.3 }],
        });
        Assert.Contains("n1 peaks at 75 % of its network bandwidth, chance of exceeding 80 %: 30", await WhyAsync("1"));
    }

    [Fact]
    public async Task A_veto_is_told_with_its_end()
    {
        Round(Approve, Row(_cluster, waitMs: MinuteMs));
        Assert.True(_cluster.Apply(new VetoRecommendation(1, 60)).Ok);
        Round(Approve);
        Assert.Contains("An operator vetoed recommendation 1 (to transfer the leadership of shard 1 from n1 to n2) at",
            await WhyAsync("1"));
    }

    [Fact]
    public async Task A_migration_tells_who_wanted_it_by_which_forecast_and_whether_it_helped()
    {
        Round(Automatic, Row(_cluster));
        Assert.Contains("the leadership of shard 1 from n1 to n2. It has been in the stage Planned since ",
            await WhyAsync("1"));
        _cluster.End(1);
        var text = await WhyAsync("m1");
        Assert.Contains("to transfer the leadership of shard 1 from n1 to n2. It finished at ", text);
        Assert.Contains(
            "The predictive balancer proposed it under policy version 3 (recommendation 1): n1 is", text);
        Assert.Contains("The forecast of 20", text);
        Assert.Contains(" (method for the shard: ", text);
        Assert.Contains(
            "without the move, n1 would peak at 95 % of its CPU (chance of exceeding 80 %: 90 %, due at ", text);
        Assert.Contains(
            "with the move at 60 % (5 %). n2 would peak at 30 % without the move and at 60 % with it.", text);
        Assert.Contains("Rejected alternatives: shard 5 to n3", text);
        Assert.Contains("It was expected to send 0 KiB and take 0.5 s; it sent 0 KiB and took ", text);
        Assert.Contains("It is too early to determine whether it helped: it is evaluated from 20", text);

        Assert.True(_cluster.Apply(new JudgeRecommendation(1, new MoveOutcome(MoveHelp.Yes)
        {
            MeasuredShare = 1,
            SourcePeak = 0.7,
            SourcePeakWithout = 1.02,
            SourceSecondsOverWithout = 900,
            TargetPeak = 0.55,
        })).Ok);
        text = await WhyAsync("m1");
        Assert.Contains("It helped: from ", text);
        Assert.Contains(
            "n1 peaked at 70 % and was over 80 % for 0 s; without the move, that would have been 102 % and 15 min.",
            text);
        // The shard tells of its last move, too.
        Assert.Contains("It helped: from ", await WhyAsync("1"));
    }

    [Fact]
    public async Task A_move_by_hand_and_a_failure_say_so()
    {
        _cluster.Apply(new StartMigration(MoveKind.LeaderTransfer, 1, 1, 2, "asked for by the operator", 0));
        _cluster.End(1, "n2 is away");
        Round(Automatic);
        var text = await WhyAsync("m1");
        Assert.Contains("to transfer the leadership of shard 1 from n1 to n2. It failed at ", text);
        Assert.Contains("n2 is away", text);
        Assert.Contains("An operator requested it", text);
    }

    [Theory]
    [InlineData("9", 404, "shard '9': does not exist; shards are 1 to 8")]
    [InlineData("m9", 404, "migration '9': does not exist; known ids are none yet")]
    [InlineData("m", 400, "name 'm': must be a shard number such as 7, or a migration id such as")]
    [InlineData("n1", 400, "name 'n1': must be a shard number")]
    [InlineData("-1", 400, "name '-1': must be a shard number")]
    public async Task What_does_not_exist_is_named(string name, int status, string detail)
    {
        Round(Automatic);
        var problem = await _bench.RefusedAsync(HttpMethod.Get, $"/api/v1/why/{name}");
        Assert.Equal(status, problem.Status);
        Assert.Contains(detail, problem.Detail);
    }

    private void Round(BalancingPolicy policy, params Recommendation[] rows)
    {
        _cluster.Decide(policy, rows);
        _cluster.Act();
    }

    private async Task<string> WhyAsync(string name) =>
        string.Join('\n', (await _bench.GetAsync($"/api/v1/why/{name}", AdminJson.Default.WhyView)).Sentences);
}
