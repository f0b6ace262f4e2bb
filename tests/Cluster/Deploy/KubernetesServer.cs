using System.Security.Cryptography;
using System.Text.Json.Nodes;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Node;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Network.Tls;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>etcd, an API server with RBAC and a controller manager on loopback. Every program runs with an empty
/// environment and this server's own configuration, so none can reach another cluster.</summary>
internal sealed class KubernetesServer : IAsyncDisposable
{
    public const string Program = "kube-apiserver";
    public const string Core = "/api/v1/namespaces/default";

    private readonly int[] _ports = Ports.Free(3);
    private readonly Stack<ToolProcess> _processes = [];
    private string _tools = "";

    public string Folder { get; } = LiveCluster.NewFolder(onDisk: false);

    public int Port => _ports[0];

    /// <summary>It has the rights of an administrator.</summary>
    public KubernetesApi Api => new(new KubernetesOptions(new Uri(Url), Folder));

    private string Url => $"https://127.0.0.1:{Port}";

    public async Task StartAsync()
    {
        _tools = Path.GetDirectoryName(await CondaTools.InstallAsync(
            Program, "etcd", "kubernetes-server=1.34", "kubernetes-client=1.34", "kubernetes-helm=4"))!;
        WriteCredentials();
        var (etcd, peer) = ($"http://127.0.0.1:{_ports[1]}", $"http://127.0.0.1:{_ports[2]}");
        Launch("etcd", $"--data-dir={Folder}/etcd", $"--listen-client-urls={etcd}", $"--advertise-client-urls={etcd}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--initial-cluster=default={peer}");
        // The endpoint reconciler rejects a loopback address.
        Launch(Program, $"--etcd-servers={etcd}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            $"--secure-port={Port}", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
            $"--tls-cert-file={Folder}/api.crt", $"--tls-private-key-file={Folder}/api.key",
            $"--token-auth-file={Folder}/tokens.csv", "--authorization-mode=RBAC", "--anonymous-auth=false",
            $"--service-account-issuer={Url}", $"--service-account-key-file={Folder}/accounts.key",
            $"--service-account-signing-key-file={Folder}/accounts.key");
        await AwaitAsync(Core);
        Launch("kube-controller-manager", $"--kubeconfig={Folder}/kubeconfig", "--secure-port=0",
            "--leader-elect=false", "--controllers=statefulset,serviceaccount,disruption");
        await AwaitAsync($"{Core}/serviceaccounts/default");
    }

    public async Task<string> RunAsync(string tool, params string[] arguments) =>
        (await TryRunAsync(tool, arguments)).Checked();

    public Task<ToolResult> TryRunAsync(string tool, params string[] arguments) =>
        ToolProcess.RunAsync("env", [.. CommandOf(tool), $"--kubeconfig={Folder}/kubeconfig", .. arguments]);

    public Task<JsonNode> GetAsync(string path) => Api.GetAsync(path, CancellationToken.None);

    public async Task CreateAsync(string yaml)
    {
        var file = $"{Folder}/{Guid.NewGuid():N}.yaml";
        await File.WriteAllTextAsync(file, yaml);
        await RunAsync("kubectl", "create", "--validate=false", "-f", file);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
            await process.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private void WriteCredentials()
    {
        CertificateFolder.Open(Folder, TimeSpan.FromDays(2)).Issue("api", ["127.0.0.1"]);
        using var key = RSA.Create(2048);
        var token = RandomNumberGenerator.GetHexString(32);
        File.WriteAllText($"{Folder}/accounts.key", key.ExportRSAPrivateKeyPem());
        File.WriteAllText($"{Folder}/token", token);
        File.WriteAllText($"{Folder}/tokens.csv", $"{token},admin,admin,system:masters\n");
        File.WriteAllText($"{Folder}/kubeconfig", $$$"""
            apiVersion: v1
            kind: Config
            current-context: test
            clusters: [{name: test, cluster: {server: "{{{Url}}}", certificate-authority: ca.crt}}]
            users: [{name: admin, user: {token: "{{{token}}}"}}]
            contexts: [{name: test, context: {cluster: test, user: admin, namespace: default}}]
            """);
    }

    private string[] CommandOf(string tool) => ["-i", $"HOME={Folder}", Path.Combine(_tools, tool)];

    private void Launch(string tool, params string[] arguments) =>
        _processes.Push(ToolProcess.Start("env", [.. CommandOf(tool), .. arguments]));

    private Task AwaitAsync(string path) => Waiting.UntilAsync(
        async () => await Record.ExceptionAsync(() => GetAsync(path)) is null, LiveCluster.ReadyTimeout,
        () => _processes.Peek().Errors);
}
