using System.Text;
using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>The dashboard and the rules against a real node and Prometheus's own judge.</summary>
[Trait("Category", Categories.Slow)]
public sealed partial class MonitoringTests
{
    private const string Promtool = OutsidePrograms.Promtool;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Every_metric_that_the_dashboard_and_the_rules_name_comes_from_a_node()
    {
        string[] sources = [.. DeployFiles.Queries(), await File.ReadAllTextAsync(DeployFiles.Rules)];
        var named = sources.SelectMany(text => Metric().Matches(text)).Select(match => match.Value).Distinct()
            .ToArray();
        Assert.True(named.Length > 20);
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Shards = 2, Replicas = 1 });
        using var http = new HttpClient();
        string[] missing = [];
        // Forecasts begin with the controller's first round.
        await Waiting.UntilAsync(
            async () =>
            {
                var page = await http.GetStringAsync($"http://127.0.0.1:{cluster.AdminPorts[0]}/metrics");
                missing = [.. named.Where(name => !IsIn(page, name))];
                return missing.Length == 0;
            },
            Patience, () => $"/metrics has no {string.Join(", ", missing)}");
    }

    [ToolFact(Promtool)]
    public async Task Prometheus_takes_the_rules_and_they_fire_when_they_should()
    {
        var judged = await ToolProcess.RunAsync(Promtool, "check", "rules", DeployFiles.Rules);
        Assert.Contains("SUCCESS", judged.Checked());
        (await ToolProcess.RunAsync(Promtool, "test", "rules", DeployFiles.RuleTests)).Checked();
        (await ToolProcess.RunAsync(Promtool, "check", "config", "--syntax-only", DeployFiles.Scrape)).Checked();
    }

    [Fact]
    public void Every_rule_has_a_test_in_which_it_fires()
    {
        var tests = File.ReadAllText(DeployFiles.RuleTests);
        var rules = Regex.Matches(File.ReadAllText(DeployFiles.Rules), @"- alert: (\w+)");
        Assert.NotEmpty(rules);
        Assert.All(rules, rule => Assert.Matches($@"alertname: {rule.Groups[1]}\s+exp_alerts:", tests));
    }

    [ToolFact(Promtool)]
    public async Task Prometheus_understands_what_the_dashboard_asks()
    {
        var rules = new StringBuilder("groups:\n  - name: dashboard\n    rules:\n");
        foreach (var (place, query) in DeployFiles.Queries().Index())
            rules.Append($"      - record: query{place}\n        expr: |-\n          {query}\n");
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, rules.ToString());
            Assert.Contains("SUCCESS", (await ToolProcess.RunAsync(Promtool, "check", "rules", file)).Checked());
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>By its family, since not every family has samples at every time.</summary>
    private static bool IsIn(string page, string name) =>
        page.Contains($"# TYPE {Part().Replace(name, "")} ", StringComparison.Ordinal)
        || page.Contains($"# TYPE {name} ", StringComparison.Ordinal);

    [GeneratedRegex("shardstore_[a-z0-9_]+")]
    private static partial Regex Metric();

    [GeneratedRegex("_(bucket|sum|count)$")]
    private static partial Regex Part();
}
