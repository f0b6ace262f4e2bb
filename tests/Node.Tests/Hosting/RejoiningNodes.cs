using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>Nodes in this process that are configured and restarted like the Pods of the Kubernetes manifests.
/// </summary>
internal sealed class RejoiningNodes : IAsyncDisposable
{
    private readonly InitialNodes _layout = new(ControlPlaneKind.DotNext, usesFile: false);
    private readonly ConcurrentDictionary<int, NodeRuntime> _nodes = [];
    private readonly Dictionary<int, (CancellationTokenSource Stop, Task Run)> _runs = [];
    private readonly ConcurrentQueue<string> _failures = [];

    /// <summary>Null unless the node runs.</summary>
    public NodeRuntime? this[int node] => _nodes.GetValueOrDefault(node);

    public IPEndPoint StandaloneOf(int node) => _layout.OptionsOf(node, "disk").StandaloneListen!;

    public Task<(HttpStatusCode Status, string Text)> AdminAsync(int node, HttpMethod method, string path) =>
        _layout.AdminAsync(node, method, path);

    public Task UntilAsync(Func<bool> isSo, string what) => UntilAsync(() => Task.FromResult(isSo()), what);

    public Task UntilAsync(Func<Task<bool>> isSo, string what) =>
        Waiting.UntilAsync(isSo, TimeSpan.FromMinutes(3), () => string.Join('\n', _failures.Prepend(what)));

    public Task UntilServingAsync(params int[] nodes) => UntilAsync(
        () => nodes.All(node => this[node] is { } running && running.IsReady()
            && running.Core.Routing.Map.Level == Engine.CommandLevel.Current
            && nodes.All(other => running.Core.Routing.Map.Nodes.Any(known => known.Name == $"n{other}"))),
        "the nodes do not serve");

    /// <summary>Repeats a command on the standalone port until it gets no error.</summary>
    public async Task<string> CallAsync(int node, string command)
    {
        var reply = "";
        await UntilAsync(
            async () =>
            {
                using var client = await RespClient.ConnectAsync(StandaloneOf(node));
                return !(reply = client.Call(command)).StartsWith('-');
            },
            command);
        return reply;
    }

    public void Start(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            var (stop, options) = (new CancellationTokenSource(), OptionsOf(node));
            _runs[node] = (stop, Task.Run(() => RunAsync(node, options, stop.Token)));
        }
    }

    public Task StopAsync(params int[] nodes) => Task.WhenAll(nodes.Select(async node =>
    {
        _runs.Remove(node, out var running);
        await running.Stop.CancelAsync();
        await running.Run;
        running.Stop.Dispose();
    }));

    public void LoseDisk(int node) => Directory.Delete(OptionsOf(node).Dir, recursive: true);

    public async ValueTask DisposeAsync()
    {
        await StopAsync([.. _runs.Keys]);
        await _layout.DisposeAsync();
    }

    private NodeOptions OptionsOf(int node)
    {
        var options = _layout.OptionsOf(node, "disk");
        var via = new HostPort("127.0.0.1", _layout.OptionsOf(1, "disk").AdminListen.Port);
        return options with { Scaling = new ScalingOptions { RejoinVia = via }, Enter = node > 3 ? via : null };
    }

    private async Task RunAsync(int number, NodeOptions configured, CancellationToken stop)
    {
        for (var options = configured; !stop.IsCancellationRequested;)
        {
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var environment = new NodeEnvironment
            {
                Loggers = NullLoggerFactory.Instance,
                Restart = () => ended.TrySetResult(),
                OnFatal = (reason, _) => _failures.Enqueue(reason),
            };
            try
            {
                await using var node = _nodes[number] = await NodeRuntime.StartAsync(options, environment, stop);
                await ended.Task.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _nodes.TryRemove(number, out _);
                options = node.RejoinOptions ?? options;
            }
            catch (Exception failure) when (failure is IOException or OperationCanceledException)
            {
                _failures.Enqueue(failure.Message);
                options = configured;
                await Waiting.LastAsync(TimeSpan.FromMilliseconds(500));
            }
        }
    }
}
