using System.Text.RegularExpressions;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Docs;

public sealed class MetricsPageTests
{
    [Fact]
    public async Task Generated_list_of_metrics_is_what_a_controller_serves()
    {
        var served = await ScrapeAsync();
        var families = Regex.Matches(served, @"^# HELP (\S+) (.+)\n# TYPE \S+ (\w+)\n((?:[^#].*\n)*)",
            RegexOptions.Multiline).OrderBy(family => family.Groups[1].Value, StringComparer.Ordinal).ToList();
        // A metric that this scrape lacks, or has no sample of, needs more state in ScrapeAsync.
        Assert.Equal(Declared(), families.Select(family => family.Groups[1].Value));
        Assert.Empty(families.Where(family => family.Groups[4].Length == 0).Select(family => family.Groups[1].Value));
        GeneratedDocs.Check("metrics.md", ("metrics",
            ["| Metric | Type | Labels | Description |", "| --- | --- | --- | --- |", .. families.Select(Row)]));
    }

    /// <summary>Of a cluster in which every conditional metric has a value.</summary>
    private static async Task<string> ScrapeAsync()
    {
        var cluster = new TestCluster { Links = [new("z1", "z1", 150, 1_000_000, default)] };
        cluster.Apply(new SetPolicy("""
            {"format":1,"scaling":{"mode":"automatic","maxNodes":6},
             "tenants":[{"name":"shop","users":["web"],"unitsMax":500,"databases":[1],"bytesMax":1000}]}
            """));
        cluster.Apply(new SetScaling(0, ScalingRecord.Empty));
        cluster.Apply(new CreateChangeStream(new("orders")));
        for (var second = 0; second < 25; second++)
        {
            cluster.PassSecond(cluster.Telemetry.Nodes().Select(node => node.Utilization));
            cluster.Decide();
        }
        for (var second = 0; second < 180; second++)
        {
            cluster.Tenants.Report("shop", served: 100, bytes: 2 * second);
            cluster.PassSecond(_ => 100, coresPerOp: 0.001f);
        }
        cluster.PassSecond([.. cluster.Telemetry.Nodes()
            .Select(node => node.Utilization with { Certificate = new(uint.MaxValue, uint.MaxValue) })]);
        cluster.Pass(15, heard: [1, 2, 3]);
        cluster.Decide();
        cluster.Foresee(1, outlook => outlook with { BreachMsP50 = cluster.WallMs + 60_000 });
        cluster.Apply(new RecordEvent(EventKinds.Overload, "overloads; since 2026-09-20 08:00:00Z: 1 avoided, "
            + "0 came as forecast, 0 came unforeseen, 0 forecast in vain"));
        var standby = new StandbyRecord(new("/primary", 0, null, cluster.WallMs));
        cluster.Apply(new SetRole(0, new RoleRecord(ClusterRole.Standby) { Standby = standby }));
        var source = cluster.SourceOf(1);
        source.BackupProgress = new(new("/backup", 60_000, null, cluster.WallMs), [], new Dictionary<int, ulong>());
        await using var bench = await AdminBench.StartAsync(source);
        return (await bench.TextAsync("/metrics")).Text;
    }

    private static IEnumerable<string> Declared() => Directory
        .EnumerateFiles(Path.Combine(DocPages.Root, "src/Node/Interfaces/Admin"), "*.cs", SearchOption.AllDirectories)
        .Select(File.ReadAllText)
        .SelectMany(source => Regex.Matches(source, @"\.(?:Counter|Gauge|Summary|Histogram)\(\s*""(\w+)"""))
        .Select(match => "shardstore_" + match.Groups[1].Value).Order(StringComparer.Ordinal);

    private static string Row(Match family)
    {
        var labels = Regex.Matches(family.Groups[4].Value, @"[{,](\w+)=""").Select(label => label.Groups[1].Value)
            .Distinct().Where(label => label != "le").Select(label => $"`{label}`");
        return $"| `{family.Groups[1]}` | {family.Groups[3]} | {string.Join(", ", labels)} | {family.Groups[2]} |";
    }
}
