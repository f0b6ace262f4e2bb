using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>Stands in for the scheduler and the kubelet. It binds each Pod, runs and restarts its container, reports
/// its readiness, and stops it when it is deleted. The data directory belongs to the Pod's volume claim.</summary>
internal sealed class LocalKubelet : IAsyncDisposable
{
    private const string Pods = $"{KubernetesServer.Core}/pods";

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    private readonly KubernetesServer _server;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, Task> _runs = [];
    private readonly ConcurrentDictionary<string, JsonNode> _pods = [];
    private readonly ConcurrentDictionary<int, LocalContainer> _containers = [];
    private readonly ConcurrentQueue<string> _ended = [];
    private readonly Task _watching;

    public LocalKubelet(KubernetesServer server)
    {
        _server = server;
        _watching = Task.Run(WatchAsync);
    }

    public LocalContainer this[int ordinal] => _containers[ordinal];

    public static string HostOf(int ordinal) => $"{LocalContainer.Network}{ordinal + 101}";

    public string SecretsOf(int ordinal) => $"{_server.Folder}/secrets-{ordinal}";

    public string Logs() => string.Join('\n', _ended
        .Concat(_containers.Select(each => $"{each.Key}: {each.Value.Process?.Errors}"))
        .Concat(_runs.Values.Append(_watching).Select(run => $"{run.Exception}")));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _watching;
        await Task.WhenAll(_runs.Values);
        _stop.Dispose();
    }

    private async Task WatchAsync()
    {
        for (; !_stop.IsCancellationRequested; await Waiting.LastAsync(s_pause))
        {
            foreach (var pod in (await _server.GetAsync(Pods))["items"]!.AsArray())
            {
                var uid = (string)pod!["metadata"]!["uid"]!;
                _pods[uid] = pod;
                _ = _runs.GetOrAdd(uid, RunAsync);
            }
        }
    }

    private async Task RunAsync(string uid)
    {
        var name = (string)_pods[uid]["metadata"]!["name"]!;
        var ordinal = int.Parse(name.Split('-')[^1]);
        var container = _containers[ordinal] = await PrepareAsync(uid, name, ordinal);
        try
        {
            await KeepRunningAsync(container, uid, name, ordinal);
            if (_stop.IsCancellationRequested)
                return;
            if (container.Process is { } process)
            {
                await using var hook = container.StartHook();
                await Waiting.UntilAsync(() => hook.HasExited || process.HasExited, TimeSpan.FromSeconds(150), Logs);
                await EndAsync(container, "-TERM");
            }
            await _server.RunAsync("kubectl", "delete", "pod", name, "--grace-period=0", "--force", "--wait=false");
        }
        finally
        {
            await EndAsync(container, "-KILL");
        }
    }

    private async Task KeepRunningAsync(LocalContainer container, string uid, string name, int ordinal)
    {
        using var http = LocalContainer.ClientFor($"{SecretsOf(ordinal)}/ca.crt");
        var path = _pods[uid]["spec"]!["containers"]![0]!["readinessProbe"]!["httpGet"]!["path"];
        bool? wasReady = null;
        while (!_stop.IsCancellationRequested && _pods[uid]["metadata"]!["deletionTimestamp"] is null)
        {
            if (container.Process is not { HasExited: false })
            {
                await EndAsync(container, "-KILL");
                container.Start();
                container.Process!.ExpectExit();
            }
            var isReady = await Record.ExceptionAsync(
                () => http.GetStringAsync($"https://{HostOf(ordinal)}:8001{path}")) is null;
            var status = JsonNode.Parse(
                $$$"""{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"{{{isReady}}}"}]}}""")!;
            if (isReady != wasReady)
                await _server.Api.PatchAsync($"{Pods}/{name}/status", status, HttpStatusCode.OK, default);
            wasReady = isReady;
            await Waiting.LastAsync(s_pause);
        }
    }

    private async Task EndAsync(LocalContainer container, string signal)
    {
        if (container.Process is not { } process)
            return;
        await container.EndAsync(signal);
        _ended.Enqueue(process.Errors);
    }

    private async Task<LocalContainer> PrepareAsync(string uid, string name, int ordinal)
    {
        var (spec, machine, secrets) = (_pods[uid]["spec"]!, $"machine-{ordinal % 3}", SecretsOf(ordinal));
        await _server.CreateAsync(
            $"apiVersion: v1\nkind: Binding\nmetadata: {{name: {name}}}\ntarget: {{kind: Node, name: {machine}}}");
        var account = Directory.CreateDirectory($"{secrets}/account").FullName;
        File.Copy($"{_server.Folder}/ca.crt", $"{account}/ca.crt", overwrite: true);
        await File.WriteAllTextAsync($"{account}/namespace", "default");
        await File.WriteAllTextAsync(
            $"{account}/token", await _server.RunAsync("kubectl", "create", "token", $"{spec["serviceAccountName"]}"));
        var volume = spec["volumes"]!.AsArray().Single(each => (string)each!["name"]! == "secrets")!;
        foreach (var source in volume["projected"]!["sources"]!.AsArray())
        {
            var secret = await _server.GetAsync($"{KubernetesServer.Core}/secrets/{source!["secret"]!["name"]}");
            foreach (var (key, value) in secret["data"]!.AsObject())
                await File.WriteAllBytesAsync($"{secrets}/{key}", Convert.FromBase64String((string)value!));
        }
        var claim = await _server.GetAsync($"{KubernetesServer.Core}/persistentvolumeclaims/data-{name}");
        var mounts = new Dictionary<string, string>
        {
            ["/data"] = $"{_server.Folder}/{claim["metadata"]!["uid"]}",
            ["/tmp/"] = $"{_server.Folder}/{uid}/",
            ["/backups"] = $"{_server.Folder}/backups",
            ["/run/secrets/shardstore"] = secrets,
            ["/var/run/secrets/kubernetes.io/serviceaccount"] = account,
        };
        return new LocalContainer(spec["containers"]![0]!, ordinal, HostOf, mounts)
        {
            Machine = machine,
            Variables = { ["KUBERNETES_SERVICE_HOST"] = "127.0.0.1", ["KUBERNETES_SERVICE_PORT"] = $"{_server.Port}" },
        };
    }
}
