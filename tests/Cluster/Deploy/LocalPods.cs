using System.Text.Json.Nodes;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>The Pods of the plain manifests as local processes, without an API server.</summary>
internal sealed class LocalPods(JsonNode container) : IAsyncDisposable
{
    public const string MetricsPassword = "for-prometheus";
    private readonly string _folder = LiveCluster.NewFolder(onDisk: false);
    private readonly Dictionary<int, LocalContainer> _pods = [];

    public string CaFile => $"{_folder}/secrets/ca.crt";

    public static string HostOf(int pod) => $"{LocalContainer.Network}{pod + 1}";

    public void CreateSecrets()
    {
        var certificates = Node.Network.Tls.CertificateFolder.Open($"{_folder}/secrets", TimeSpan.FromDays(2));
        certificates.Issue("tls", [.. Enumerable.Range(0, 4).Select(HostOf)]);
        File.WriteAllText(certificates.At("password"), "for-operators");
        File.WriteAllText(certificates.At("metrics-password"), MetricsPassword);
    }

    public void Start(int pod)
    {
        _pods[pod] = new LocalContainer(container, pod, HostOf, new()
        {
            ["/data"] = $"{_folder}/{pod}/data",
            ["/tmp/"] = $"{_folder}/{pod}/tmp/",
            ["/run/secrets/shardstore"] = $"{_folder}/secrets",
        });
        _pods[pod].Start();
    }

    /// <summary>Runs the preStop hook and sends SIGTERM, as the kubelet does. Returns what the hook wrote.</summary>
    public async Task<string> StopAsync(int pod)
    {
        await using var hook = _pods[pod].StartHook();
        var result = await hook.WaitAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(0, await _pods[pod].EndAsync("-TERM"));
        return result.Output + result.Errors;
    }

    public string Logs() =>
        string.Join('\n', _pods.Select(pod => $"{pod.Key}: {pod.Value.Process?.Errors}{pod.Value.Process?.Output}"));

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.WhenAll(_pods.Values.Where(pod => pod.Process is not null).Select(pod => pod.EndAsync("-KILL")));
        }
        finally
        {
            Directory.Delete(_folder, recursive: true);
        }
    }
}
