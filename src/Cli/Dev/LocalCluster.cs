using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using ShardStore.Node;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Cli.Dev;

/// <summary>Several nodes in this process, on loopback. One that cannot go on, or was removed, ends alone.</summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    /// <summary>Leaves the caller time to delete its temporary directory before the process is ended.</summary>
    private static readonly TimeSpan s_stopTimeout = ShutdownDeadline.Limit - TimeSpan.FromSeconds(5);

    private readonly List<NodeRuntime> _nodes = [];
    private readonly NodeEnvironment _environment;
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableDictionary<string, Task> _ended = ImmutableDictionary<string, Task>.Empty;

    private LocalCluster(NodeEnvironment environment) => _environment = environment;

    /// <summary>In the order of their numbers.</summary>
    public IReadOnlyList<NodeRuntime> Nodes => _nodes;

    private IEnumerable<NodeRuntime> Running => _nodes.Where(node => !_ended.ContainsKey(node.Options.Id));

    /// <summary>Starts all of them, or none.</summary>
    /// <exception cref="IOException">One cannot start: the text names it and says why.</exception>
    public static async Task<LocalCluster> StartAsync(IReadOnlyList<NodeOptions> nodes, NodeEnvironment environment)
    {
        var cluster = new LocalCluster(environment);
        var isWhole = false;
        try
        {
            foreach (var node in nodes)
            {
                cluster._nodes.Add(await PrepareAsync(
                    node, environment with { OnFatal = (reason, failure) => cluster.End(node.Id, reason, failure) }));
            }
            foreach (var node in cluster._nodes)
                node.Run();
            isWhole = true;
            cluster._started.SetResult();
            return cluster;
        }
        finally
        {
            if (!isWhole)
                await cluster.DisposeAsync();
        }
    }

    /// <summary>Waits until every node sees every shard led. False when it was stopped or the time was over.</summary>
    public async Task<bool> IsFormedAsync(TimeSpan timeout, CancellationToken stop)
    {
        var waited = Stopwatch.StartNew();
        while (!stop.IsCancellationRequested && waited.Elapsed < timeout)
        {
            if (Running.All(node => node.IsReady()))
                return true;
            await Task.Delay(50, CancellationToken.None);
        }
        return false;
    }

    // All at once: each waits for the others to take its leaderships over.
    public async ValueTask DisposeAsync()
    {
        _started.TrySetResult();
        try
        {
            var stopping = Running.Select(node => Task.Run(() => node.DisposeAsync().AsTask()));
            await Task.WhenAll([.. stopping, .. _ended.Values]).WaitAsync(s_stopTimeout);
        }
        catch (TimeoutException late)
        {
            throw new IOException($"the nodes did not stop within {s_stopTimeout.TotalSeconds:0} s", late);
        }
    }

    private void End(string id, string reason, Exception failure)
    {
        ImmutableInterlocked.TryAdd(ref _ended, id, Task.Run(() => EndAsync(id)));
        if (_started.Task.IsCompleted && !Running.Any())
            _environment.OnFatal(reason, failure);
        else
            Console.Error.WriteLine(
                $"shardstore: {reason.ReplaceLineEndings(" ")}; stopping {id}, the others continue");
    }

    private async Task EndAsync(string id)
    {
        await _started.Task;
        if (_nodes.Find(node => node.Options.Id == id) is { } node)
            await node.DisposeAsync();
    }

    public static Uri AdminOf(NodeOptions node) =>
        new($"{(node.Tls.Admin ? Uri.UriSchemeHttps : Uri.UriSchemeHttp)}://{node.AdminListen}");

    /// <summary>What the nodes of a cluster on this machine run with.</summary>
    public static List<NodeOptions> OptionsOf(DevOptions options, string directory, IEnumerable<int>? numbers = null)
    {
        numbers ??= Enumerable.Range(1, options.Nodes);
        var nodes = numbers.Select(number => OptionsOf(options, number, directory)).ToList();
        if (!options.Tls)
            return nodes;
        var certificates = DevCertificates.Make(directory, nodes.Select(node => node.Id));
        return nodes.ConvertAll(node => node with
        {
            Tls = certificates.OptionsOf(node.Id, node.Listen) with { StandaloneListen = node.StandaloneListen },
        });
    }

    private static async Task<NodeRuntime> PrepareAsync(NodeOptions node, NodeEnvironment environment)
    {
        try
        {
            return await NodeRuntime.PrepareAsync(node, environment);
        }
        catch (Exception failure) when (NodeFailure.IsOfTheWorld(failure))
        {
            throw NodeFailure.Explained(failure, node);
        }
    }

    private static NodeOptions OptionsOf(DevOptions options, int number, string directory)
    {
        var peers = Enumerable.Range(0, options.Nodes)
            .Select(i => new HostPort("127.0.0.1", options.Port + DevVerb.PeerPortOffset + i));
        return new NodeOptions
        {
            Id = $"n{number}",
            Dir = Path.Combine(directory, $"n{number}"),
            Listen = new IPEndPoint(IPAddress.Loopback, options.Port + number - 1),
            StandaloneListen = number > options.StandalonePorts.Count ? null
                : new IPEndPoint(IPAddress.Loopback, options.StandalonePorts[number - 1]),
            PeerListen = new IPEndPoint(IPAddress.Loopback, options.Port + DevVerb.PeerPortOffset + number - 1),
            AdminListen = new IPEndPoint(IPAddress.Loopback, options.AdminPort + number - 1),
            Announce = new HostPort("127.0.0.1", options.Port + number - 1),
            AnnounceAdminPort = options.AdminPort + number - 1,
            PeerAnnounce = new HostPort("127.0.0.1", options.Port + DevVerb.PeerPortOffset + number - 1),
            Join = [.. peers],
            Shards = options.Shards,
            Replicas = options.Replicas,
            ControlPlane = options.ControlPlane,
            Zone = "",
            CapacityCores = options.CapacityCores,
            Loops = options.Loops,
            MemoryMb = options.MemoryMb,
            ForecastStepSeconds = options.ForecastStepSeconds,
            ForecastSeasonSteps = options.ForecastSeasonSteps,
            Balancer = options.Balancer,
            ElectionMs = options.ElectionMs,
            HeartbeatMs = options.HeartbeatMs,
            CheckpointMb = options.CheckpointMb,
            AllowRemote = false,
            Access = new AccessOptions { PasswordFile = options.PasswordFile },
            LogLevel = options.LogLevel,
            Parameters = options.Parameters,
            Demands = options.Demands,
        };
    }
}
