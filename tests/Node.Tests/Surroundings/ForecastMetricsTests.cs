using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Metrics;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Surroundings;

public sealed class ForecastMetricsTests
{
    private readonly TestCluster _cluster = new();

    [Fact]
    public void The_controller_tells_what_it_expects_of_each_node_at_a_few_horizons()
    {
        _cluster.Pass(60, cpuShare: 0.5f, 1, 2, 3, 4);
        _cluster.Decide();
        var text = Write(node: 1);
        foreach (var node in new[] { "n1", "n2", "n3", "n4" })
        {
            var forecast = $$"""shardstore_node_forecast_cpu_share{node="{{node}}",horizon="5m",quantile=""";
            Assert.Contains($"{forecast}\"0.5\"}} 0.5", text);
            Assert.Contains($"{forecast}\"0.9\"}} ", text);
            Assert.Matches($$"""shardstore_node_overload_probability\{node="{{node}}"\} (0|\S+E-\d+)\n""", text);
            Assert.Contains($$"""shardstore_node_cpu_limit_share{node="{{node}}"} 0.8""", text);
        }
        Assert.DoesNotContain("shardstore_node_overload_timestamp_seconds{", text);
    }

    [Fact]
    public void A_node_over_its_limit_is_told_with_the_time()
    {
        _cluster.Pass(60, cpuShare: 1.5f, 1, 2, 3, 4);
        _cluster.Decide();
        var text = Write(node: 1);
        Assert.Contains("""shardstore_node_overload_probability{node="n1"} 1""", text);
        Assert.Matches("""shardstore_node_overload_timestamp_seconds\{node="n1"\} 1790000\d{3}""", text);
    }

    [Fact]
    public void Other_nodes_say_nothing_of_it()
    {
        _cluster.Decide();
        Assert.Empty(Write(node: 2));
    }

    private string Write(int node)
    {
        var metrics = new MetricSet();
        var source = _cluster.SourceOf(node);
        ForecastMetrics.Write(metrics, new ClusterReading(source, _cluster.ViewOf(node)), source.LatestRound);
        return PrometheusText.Of(metrics);
    }
}
