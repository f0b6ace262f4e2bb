using System.Text.Json.Nodes;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>What the repository brings for those who run clusters.</summary>
internal static class DeployFiles
{
    public static readonly string Unit = PathOf("systemd", "shardstore.service");
    public static readonly string UnitConfig = PathOf("systemd", "node.json");
    public static readonly string Rules = PathOf("prometheus", "shardstore.rules.yaml");
    public static readonly string RuleTests = PathOf("prometheus", "shardstore.test.yaml");
    public static readonly string Scrape = PathOf("prometheus", "scrape.yaml");
    public static readonly string Dashboard = PathOf("grafana", "shardstore.json");
    public static readonly string Haproxy = PathOf("haproxy", "shardstore.cfg");
    public static readonly string Chart = PathOf("helm", "shardstore");
    public static readonly string Manifests = PathOf("kubernetes", "shardstore.yaml");

    /// <summary>What the dashboard asks of Prometheus, with every node chosen.</summary>
    public static IReadOnlyList<string> Queries() =>
    [
        .. JsonNode.Parse(File.ReadAllText(Dashboard))!["panels"]!.AsArray()
            .SelectMany(panel => panel!["targets"]!.AsArray())
            .Select(target => ((string)target!["expr"]!).Replace("$instance", ".*", StringComparison.Ordinal)),
    ];

    private static string PathOf(params string[] parts) => Path.Combine([DocPages.Root, "deploy", .. parts]);
}
