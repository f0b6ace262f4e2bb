using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ShardStore.Cli.Settings;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>The manifests, as kubectl reads them without a cluster.</summary>
[Trait("Category", Categories.Slow)]
public sealed class KubernetesTests
{
    private const string Kubectl = OutsidePrograms.Kubectl;

    [ToolFact(Kubectl)]
    public async Task The_manifests_hold_what_a_cluster_needs()
    {
        var objects = await ReadAsync("label", "checked=yes");
        Assert.Equal(
            [
                "PodDisruptionBudget/shardstore", "Service/shardstore", "Service/shardstore-clients",
                "StatefulSet/shardstore", "ValidatingAdmissionPolicy/shardstore",
                "ValidatingAdmissionPolicyBinding/shardstore",
            ],
            objects.Select(one => $"{one["kind"]}/{one["metadata"]!["name"]}").Order());
    }

    /// <summary>kubectl drops fields that a stateful set does not have, and refuses values of another type.</summary>
    [ToolFact(Kubectl)]
    public async Task The_stateful_set_has_no_field_that_Kubernetes_does_not_know()
    {
        var written = Set(await ReadAsync("label", "checked=yes"));
        var understood = Set(await ReadAsync("set", "env", "CHECKED=yes"));
        Assert.Empty(Missing(written["spec"]!, understood["spec"]!, "spec"));
    }

    [ToolFact(Kubectl)]
    public async Task A_node_knows_every_setting_port_and_probe_of_the_stateful_set()
    {
        var container = Set(await ReadAsync("label", "checked=yes"))["spec"]!["template"]!["spec"]!["containers"]![0]!;
        var settings = NodeSettings.All.Select(setting => setting.Variable).ToHashSet();
        Assert.All(
            container["env"]!.AsArray().Select(entry => (string)entry!["name"]!)
                .Where(name => name.StartsWith("SHARDSTORE_", StringComparison.Ordinal)),
            name => Assert.Contains(name, settings));
        var image = await File.ReadAllTextAsync(Path.Combine(DocPages.Root, "Dockerfile"));
        var ports = container["ports"]!.AsArray().Select(port => $"{port!["containerPort"]}");
        Assert.Contains($"EXPOSE {string.Join(' ', ports)}\n", image);

        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Shards = 1, Replicas = 1 });
        using var http = new HttpClient();
        foreach (var probe in new[] { "startupProbe", "livenessProbe", "readinessProbe" })
        {
            var path = (string)container[probe]!["httpGet"]!["path"]!;
            using var answer = await http.GetAsync($"http://127.0.0.1:{cluster.AdminPorts[0]}{path}");
            Assert.True(answer.IsSuccessStatusCode, $"{path}: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    [ToolFact(Kubectl)]
    [Trait("Category", Categories.Processes)]
    public async Task One_template_bootstraps_joins_and_restarts_pods_and_lets_Prometheus_in()
    {
        var container = Set(await ReadAsync("label", "checked=yes"))["spec"]!["template"]!["spec"]!["containers"]![0]!;
        var readiness = (string)container["readinessProbe"]!["httpGet"]!["path"]!;
        await using var pods = new LocalPods(container);
        pods.CreateSecrets();
        using var http = PrometheusClient(pods.CaFile);
        const string maintenance = "shardstore_node_maintenance{node=\"shardstore-1\"}";

        for (var pod = 0; pod < 3; pod++)
            pods.Start(pod);
        for (var pod = 0; pod < 3; pod++)
            await WaitForAsync(pod, readiness, "ready");
        pods.Start(3);
        await WaitForAsync(3, readiness, "ready");
        await WaitForAsync(3, "/metrics", "shardstore_node_up{node=\"shardstore-3\"} 1");

        var hook = await pods.StopAsync(1);
        Assert.Contains("shardstore-1 can be stopped", hook);
        Assert.True(hook.Contains("shardstore-1 is in maintenance", StringComparison.Ordinal), hook);
        await WaitForAsync(0, "/metrics", $"{maintenance} 1");
        pods.Start(1);
        await WaitForAsync(1, readiness, "ready");
        await WaitForAsync(0, "/metrics", $"{maintenance} 0");

        Task WaitForAsync(int pod, string path, string line) => Waiting.UntilAsync(
            async () => (await LinesAsync(http, $"https://{LocalPods.HostOf(pod)}:8001{path}")).Contains(line),
            LiveCluster.ReadyTimeout, () => $"{path} of pod {pod} has no line '{line}'\n{pods.Logs()}");
    }

    private static HttpClient PrometheusClient(string caFile)
    {
        var http = LocalContainer.ClientFor(caFile);
        var login = Convert.ToBase64String(Encoding.UTF8.GetBytes($"prometheus:{LocalPods.MetricsPassword}"));
        http.DefaultRequestHeaders.Authorization = new("Basic", login);
        return http;
    }

    private static async Task<string[]> LinesAsync(HttpClient http, string url)
    {
        try
        {
            return (await http.GetStringAsync(url)).Split('\n');
        }
        catch (HttpRequestException)
        {
            return [];
        }
    }

    private static async Task<IReadOnlyList<JsonNode>> ReadAsync(params string[] change)
    {
        // "set env" writes what has a pod template and complains of the rest, so that its exit code says nothing.
        var result = await ToolProcess.RunAsync(
            Kubectl, [.. change[..^1], "--local", "-f", DeployFiles.Manifests, "-o", "json", change[^1]]);
        using var stream = new MemoryStream(Encoding.UTF8.GetBytes(result.Output));
        var objects = new List<JsonNode>();
        await foreach (var one in JsonSerializer.DeserializeAsyncEnumerable<JsonNode>(stream, topLevelValues: true))
            objects.Add(one!);
        return objects;
    }

    private static JsonNode Set(IEnumerable<JsonNode> objects) =>
        objects.Single(one => (string)one["kind"]! == "StatefulSet");

    /// <summary>Paths of what was written and not understood.</summary>
    private static IEnumerable<string> Missing(JsonNode written, JsonNode? understood, string path) => written switch
    {
        _ when understood is null => [path],
        JsonObject fields => fields.SelectMany(
            field => Missing(field.Value!, understood[field.Key], $"{path}.{field.Key}")),
        JsonArray items => items.Index().SelectMany(
            item => Missing(item.Item!, understood.AsArray().ElementAtOrDefault(item.Index), $"{path}[{item.Index}]")),
        _ => [],
    };
}
