using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;
using ShardStore.Node.Tests.Hosting;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Balancing;

public sealed class FailingRoundTests
{
    private const string Kind = "balancerFailing";
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(90);

    [Theory]
    [InlineData("ff", false)]
    [InlineData("fff", true)]
    [InlineData("f.f..f", true)]
    [InlineData("fff..", true)]
    [InlineData("fff...", false)]
    [InlineData("ff...ff", false)]
    public void Failures_count_until_three_rounds_in_a_row_succeed(string rounds, bool areRepeated)
    {
        var failures = rounds.Aggregate(RoundFailures.None,
            (before, round) => round == 'f' ? before.AfterFailure(new IOException()) : before.AfterSuccess());
        Assert.Equal(areRepeated, failures.AreRepeated);
    }

    [Fact]
    public void A_leader_that_has_lost_its_replica_does_not_fail_the_round()
    {
        var cluster = new TestCluster();
        var former = cluster.State.Nodes.Keys.Except(cluster.State.Shards[1].Replicas.Select(each => each.Node));
        cluster.Apply(new ReportLeaders([new LeaderReport(1, former.Single(), 4)]));
        cluster.Decide();
        Assert.True(cluster.Round!.Snapshot.Shards.Single(each => each.Id.Value == 1).Leader.IsNone);
    }

    [Fact]
    public async Task A_controller_whose_rounds_fail_from_its_start_reports_it_until_they_succeed()
    {
        var url = $"http://127.0.0.1:{Ports.Free(1)[0]}/";
        using var webhook = new HttpListener { Prefixes = { url } };
        webhook.Start();
        await using var nodes = new InitialNodes(ControlPlaneKind.Builtin, usesFile: false);
        var options = nodes.OptionsOf(1, "disk") with
        {
            Join = [],
            Replicas = 1,
            ForecastStepSeconds = 5,
            Surroundings = new IntegrationOptions { AlertUrl = new Uri(url) },
        };
        await using var node = await NodeRuntime.StartAsync(options, new NodeEnvironment
        {
            Loggers = NullLoggerFactory.Instance,
            OnFatal = (reason, _) => nodes.Exits[1] = reason,
        });
        // No document can describe this policy, so it stands for any bug in a round.
        node.Balancer.DefaultPolicy = new BalancingPolicy { Weights = null! };

        await ReceiveAlertAsync(webhook).WaitAsync(s_patience);
        Assert.Contains("The latest error was NullReferenceException", await GetAsync("/api/v1/alerts"));
        Assert.Contains("The balancer is failing.", await GetAsync("/api/v1/cluster"));
        Assert.Contains($"shardstore_alerts{{kind=\"{Kind}\",severity=\"error\"}} 1", await GetAsync("/metrics"));

        node.Balancer.DefaultPolicy = BalancingPolicy.Default;
        await Waiting.UntilAsync(
            async () => !(await GetAsync("/api/v1/alerts")).Contains(Kind, StringComparison.Ordinal),
            s_patience, () => $"the alert has not ended: {node.Balancer.Failures}");

        async Task<string> GetAsync(string path) => (await nodes.AdminAsync(1, HttpMethod.Get, path)).Text;
    }

    private static async Task ReceiveAlertAsync(HttpListener webhook)
    {
        for (var body = ""; !body.Contains(Kind, StringComparison.Ordinal);)
        {
            var http = await webhook.GetContextAsync();
            using var reader = new StreamReader(http.Request.InputStream);
            body = await reader.ReadToEndAsync();
            http.Response.Close();
        }
    }
}
