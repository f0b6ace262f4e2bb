using System.Net.Http.Json;
using System.Text;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>The chart against a real API server, with a <see cref="LocalKubelet"/>.</summary>
[Trait("Category", Categories.Processes)]
public sealed class HelmTests : IAsyncLifetime
{
    private const string Set = "/apis/apps/v1/namespaces/default/statefulsets/shardstore";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(4);

    private KubernetesServer Server { get; } = new();

    private LocalKubelet? Kubelet { get; set; }

    public async ValueTask InitializeAsync() => await Server.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await using var server = Server;
        if (Kubelet is not null)
            await Kubelet.DisposeAsync();
    }

    [CondaFact(KubernetesServer.Program)]
    public async Task The_chart_installs_scales_out_and_in_and_out_again_and_upgrades()
    {
        await CreateSurroundingsAsync();
        Kubelet = new LocalKubelet(Server);
        await HelmAsync("install");
        await AwaitSizeAsync(3);
        await AwaitAsync<ScalingView>("scaling", view => view is { Mode: "automatic", Provider: "kubernetes" });
        await AwaitAsync<ContinuousBackupView>("backups/continuous", view => view.IsEncrypted == true);
        Assert.Equal("OK\n", await RedisAsync(0, "SET", "app:kept", "yes"));

        await ResizeAsync(4);
        await ResizeAsync(3);
        await ResizeAsync(4);
        await HelmAsync("upgrade", "--set", "autoscaling.minNodes=4,autoscaling.maxNodes=7");
        await AwaitSizeAsync(4);

        var nodes = await AwaitAsync<NodeView[]>("nodes", all => all.All(node => node.MaintenanceUntilUnixMs is null));
        Assert.Equal(["1 zone-0", "2 zone-1", "3 zone-2", "5 zone-0"], nodes.Select(at => $"{at.Number} {at.Zone}"));
        Assert.All(nodes, node => Assert.Equal("north", node.Region));
        var service = await Server.GetAsync("/api/v1/namespaces/default/services/shardstore");
        Assert.Equal("PreferClose", (string?)service["spec"]!["trafficDistribution"]);
        await AwaitAsync<ScalingView>("scaling", view => view is { MaxNodes: 7, Problem: null });
        Assert.Equal("yes\n", await RedisAsync(3, "GET", "app:kept"));
        Assert.Contains("to rejoin", Kubelet.Logs());
        await CheckRightsAndVariantsAsync();
        await CheckUnquotedNumbersAsync();
    }

    [CondaFact(KubernetesServer.Program)]
    public async Task Neither_a_rollback_nor_a_lower_number_of_pods_nor_one_machine_can_remove_a_majority()
    {
        await CreateSurroundingsAsync();
        await HelmAsync("install");
        await Server.RunAsync("kubectl", "scale", "statefulset/shardstore", "--replicas=7");
        await HelmAsync("upgrade");
        string[] sync = ["patch", "statefulset/shardstore", "--dry-run=server", "-p", """{"spec":{"replicas":6}}"""];
        await Waiting.UntilAsync(
            async () => (await Server.TryRunAsync("kubectl", sync)).Errors.Contains("without draining them"),
            s_timeout, () => "a sync may delete Pods");
        var rollback = await Server.TryRunAsync("helm", "rollback", "shardstore", "1", "--force-conflicts");
        Assert.Contains("without draining them", rollback.Errors);
        Assert.Contains("without draining them", (await ScaleAsync(3)).Errors);
        (await ScaleAsync(6)).Checked();
        (await ScaleAsync(0)).Checked();

        var spec = (await Server.GetAsync(Set))["spec"]!;
        var apart = spec["template"]!["spec"]!["affinity"]!["podAntiAffinity"]!;
        Assert.Equal(7, (int?)spec["replicas"]);
        Assert.Equal(
            "kubernetes.io/hostname",
            (string?)apart["requiredDuringSchedulingIgnoredDuringExecution"]![0]!["topologyKey"]);

        Task<ToolResult> ScaleAsync(int pods) =>
            Server.TryRunAsync("kubectl", "scale", "statefulset/shardstore", $"--replicas={pods}", "--dry-run=server");
    }

    private async Task CheckRightsAndVariantsAsync()
    {
        foreach (var (verb, what) in new[] { ("patch", "statefulset/shardstore"), ("get", "secrets") })
        {
            var answer = await Server.TryRunAsync(
                "kubectl", "auth", "can-i", verb, what, "--as=system:serviceaccount:default:shardstore");
            Assert.Equal("no\n", answer.Output);
        }
        foreach (var values in new[] { "tls.enabled=false,auth.existingSecret=own", "tls.issuerRef.name=ca" })
            await Server.RunAsync("helm", "install", "other", DeployFiles.Chart, "--dry-run=server", "--set", values);
        var refused = await Server.TryRunAsync("helm", "template", DeployFiles.Chart, "--set", "replicas=2");
        Assert.Contains("replicas is 2, but must be at least 3", refused.Errors);
        refused = await Server.TryRunAsync("helm", "template", DeployFiles.Chart, "--set", "backup.keySecrte=own");
        Assert.Contains("keySecrte", refused.Errors);
        await Server.RunAsync("helm", "template", DeployFiles.Chart, "--set", "global.any=1,image.tag=13");
        await Server.RunAsync("kubectl", "create", "-n=kube-public", "--dry-run=server", "-f", DeployFiles.Manifests);
    }

    private async Task CheckUnquotedNumbersAsync()
    {
        Assert.Contains("\"shardstore:20270103\"", (await RenderAsync("image: {tag: 20270103}")).Checked());
        Assert.Contains("tag", (await RenderAsync("image: {tag: 1.10}")).Errors);
        Assert.Contains("put it in quotes", (await RenderAsync("image: {tag: 2.0}")).Errors);
        Assert.Contains("retention", (await RenderAsync("backup: {retention: 7}")).Errors);

        async Task<ToolResult> RenderAsync(string values)
        {
            var file = $"{Server.Folder}/values.yaml";
            await File.WriteAllTextAsync(file, values);
            return await Server.TryRunAsync("helm", "template", DeployFiles.Chart, "-f", file);
        }
    }

    private Task CreateSurroundingsAsync()
    {
        var machines = Enumerable.Range(0, 3).Select(number => $$$"""
            apiVersion: v1
            kind: Node
            metadata:
              name: machine-{{{number}}}
              labels: {topology.kubernetes.io/zone: "zone-{{{number}}}", topology.kubernetes.io/region: north}
            """);
        var secret = $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: own}
            stringData: {users.acl: "user app on >for-the-app ~app:* +@all", backup.key: "{{new string('a', 64)}}"}
            """;
        string[] kinds = [Kind("ServiceMonitor", "monitoring.coreos.com"), Kind("Certificate", "cert-manager.io")];
        return Server.CreateAsync(string.Join("\n---\n", [.. kinds, .. machines, secret]));

        static string Kind(string kind, string group) => $$$"""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: "{{{kind.ToLowerInvariant()}}}s.{{{group}}}"}
            spec:
              group: {{{group}}}
              scope: Namespaced
              names: {kind: {{{kind}}}, plural: {{{kind.ToLowerInvariant()}}}s}
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
            """;
    }

    private Task<string> HelmAsync(string verb, params string[] more) => Server.RunAsync(
        "helm",
        [
            verb, "shardstore", DeployFiles.Chart,
            "--set", "autoscaling.enabled=true,zones.enabled=true,monitoring.enabled=true,auth.usersSecret=own",
            "--set", "backup.to=/backups,backup.keySecret=own,settings.forecast-step-seconds=5",
            "--set", $"tls.extraIPs={{{string.Join(',', Enumerable.Range(0, 4).Select(LocalKubelet.HostOf))}}}",
            .. more,
        ]);

    private async Task ResizeAsync(int nodes)
    {
        var file = $"{Server.Folder}/policy.json";
        await File.WriteAllTextAsync(file, $$"""
            { "format": 1, "triggers": { "horizonMinutes": 0.1 },
              "scaling": { "mode": "automatic", "minNodes": {{nodes}}, "maxNodes": {{nodes}} } }
            """);
        (await Kubelet![0].CtlAsync("policy", "set", file)).Checked();
        await AwaitAsync<ScalingView>("scaling", view => view.Nodes == nodes && view.Operation is null);
        await AwaitSizeAsync(nodes);
    }

    private Task AwaitSizeAsync(int pods) => Waiting.UntilAsync(
        async () => await Server.GetAsync(Set) is var set && set["status"] is { } status
            && (int?)status["observedGeneration"] == (int?)set["metadata"]!["generation"]
            && ((int?)status["replicas"], (int?)status["readyReplicas"], (int?)status["updatedReplicas"])
                == (pods, pods, pods),
        s_timeout, Kubelet!.Logs);

    /// <summary>Reads the admin API with the login that Prometheus has.</summary>
    private async Task<T> AwaitAsync<T>(string route, Func<T, bool> holds)
    {
        using var http = LocalContainer.ClientFor($"{Kubelet!.SecretsOf(0)}/ca.crt");
        var login = $"prometheus:{await File.ReadAllTextAsync($"{Kubelet.SecretsOf(0)}/metrics-password")}";
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        var (url, value) = ($"https://{LocalKubelet.HostOf(0)}:8001/api/v1/{route}", default(T));
        await Waiting.UntilAsync(
            async () => await Record.ExceptionAsync(async () => value = await http.GetFromJsonAsync<T>(url)) is null
                && holds(value!),
            s_timeout, () => $"{value}\n{Kubelet.Logs()}");
        return value!;
    }

    private async Task<string> RedisAsync(int pod, params string[] command) => (await ToolProcess.RunAsync(
        OutsidePrograms.RedisCli,
        [
            "--tls", "--cacert", $"{Kubelet!.SecretsOf(pod)}/ca.crt", "-h", LocalKubelet.HostOf(pod), "-p", "6380",
            "--user", "app", "--pass", "for-the-app", .. command,
        ])).Checked();
}
