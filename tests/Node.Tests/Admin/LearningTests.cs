using System.Text;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Admin;

[Trait("Category", Categories.Slow)]
public sealed class LearningTests : IAsyncLifetime
{
    private const int IntervalSeconds = 60;
    private readonly TestCluster _cluster = new();
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await AdminBench.StartAsync(_cluster.SourceOf(1));

    public ValueTask DisposeAsync() => _bench.DisposeAsync();

    private double PlannedThreshold => _cluster.Round!.Decision.Outlooks[0].Threshold;

    [Theory]
    [InlineData(30_000, 0)]
    [InlineData(1_000, 50)]
    public async Task Slow_or_failed_requests_on_a_busy_node_lower_the_planners_threshold(uint micros, float errors)
    {
        Start("live");
        Run(intervals: 10, micros, errors);
        var learned = (await ViewAsync()).Learned!;
        Assert.InRange(learned.Knee!.Value, 0.55, 0.62);
        Assert.InRange(learned.Threshold, 0.5, 0.6);
        Assert.Equal(learned.Threshold, PlannedThreshold);
        Assert.Matches(
            @"^Latency degrades above \d\d % CPU on these nodes; acting at \d\d % instead of 80 %\.$",
            learned.Sentences[0]);
        Assert.Equal(0, learned.Evidence[0].DegradedShare);
        Assert.True(learned.Evidence[^1].DegradedShare > 0.9);
        Assert.InRange(StoredText().Length, 100, 16 << 10);
    }

    [Fact]
    public async Task In_shadow_mode_the_agent_learns_and_reports_but_does_not_act()
    {
        Start("shadow");
        Run(intervals: 6);
        var view = await ViewAsync();
        Assert.Contains("would act at", view.Learned!.Sentences[0]);
        Assert.Equal(("learned", "ownInShadow"), (view.Choices[^1].Arm, view.Choices[^1].InForce));
        Assert.Matches("^[0-9a-f]{64}$", view.AgentSha256);
        Assert.Equal(0.8, PlannedThreshold);
    }

    [Fact]
    public async Task Turning_learning_off_restores_the_policys_threshold_at_once()
    {
        Start("live");
        Run(intervals: 6);
        Start("off");
        Run(intervals: 1);
        Assert.Null((await ViewAsync()).Learned);
        Assert.Equal((0.8, 6), (PlannedThreshold, _cluster.State.Learning!.State.Intervals));
    }

    [Fact]
    public void The_next_controller_continues_from_the_stored_state()
    {
        Start("live");
        Run(intervals: 6);
        var threshold = MetaState.Load(_cluster.Store).Learning!.State.Choice.CpuThreshold;
        _cluster.ChangeController();
        _cluster.Decide();
        Assert.Equal(threshold, PlannedThreshold);
        Run(intervals: 1);
        Assert.Equal(7, _cluster.State.Learning!.State.Intervals);
    }

    [Fact]
    public void The_record_of_an_older_release_is_stored_verbatim_and_then_replaced()
    {
        const string old = """{"Format":2,"Agent":"6412","State":{"Guard":{"OwnCost":1E-05,"AcquittedAt":null},"""
            + """
            "Arms":[],"Backtest":null},"Choices":[{"AtMs":1,"Arm":"own","Hand":4,"Text":"policy\u0027s \u00B1"}]}
            """;
        Assert.True(_cluster.Apply(new SetLearning(System.Text.Json.JsonElement.Parse(old))).Ok);
        Assert.Equal(old, StoredText());
        Assert.Null(MetaState.Load(_cluster.Store).Learning);

        Start("live");
        Run(intervals: 1);
        Assert.Equal(1, _cluster.State.Learning!.State.Intervals);
    }

    private void Start(string learning)
    {
        Assert.True(_cluster.Apply(new SetPolicy(
            $$"""{"format":1,"triggers":{"horizonMinutes":4},"execution":"advise","learning":"{{learning}}"}""")).Ok);
    }

    /// <summary>The first node's CPU swings around 60 %, above which it has the given p99 and errors.</summary>
    private void Run(int intervals, uint micros = 30_000, float errors = 0)
    {
        for (var second = 1; second <= intervals * IntervalSeconds; second++)
        {
            var busy = 0.6f + (0.1f * MathF.Sin(second * MathF.Tau / IntervalSeconds));
            _cluster.PassSecond(((float[])[busy, 0.3f, 0.3f, 0.3f]).Select((cpu, i) => new NodeUtilization(i + 1, 0)
            {
                CpuShare = cpu,
                ReadsPerSecond = 1000,
                RequestMicrosP99 = cpu > 0.6 ? micros : 1_000,
                ErrorsPerSecond = cpu > 0.6 ? errors : 0,
            }));
            if (second % IntervalSeconds != 0)
                continue;
            _cluster.Decide();
            _cluster.Act();
        }
        _cluster.Decide();
    }

    private string StoredText()
    {
        var record = new RecordBuffer();
        Assert.True(_cluster.Store.TryRead(KeySpace.User, "learning"u8, record));
        return Encoding.UTF8.GetString(record.Value);
    }

    private Task<LearningView> ViewAsync() => _bench.GetAsync("/api/v1/learning", AdminJson.Default.LearningView);
}
