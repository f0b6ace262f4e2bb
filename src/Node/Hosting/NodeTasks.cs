using System.Net;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Hosting;

/// <summary>The background tasks of a running node.</summary>
internal sealed class NodeTasks(NodeRuntime node) : IDisposable
{
    /// <summary>How long a starting node waits for the shard map before it serves clients anyway. This is enough for an
    /// election in the metadata group and the replay of its log.</summary>
    private const long MapWaitMicrosMax = 5_000_000;

    private readonly CancellationTokenSource _stopping = new();
    private Task _serving = Task.CompletedTask;
    private Task _opening = Task.CompletedTask;
    private Task _archiving = Task.CompletedTask;
    private Task _searching = Task.CompletedTask;
    private Task _fencing = Task.CompletedTask;
    private Task _configuring = Task.CompletedTask;
    private Task _warming = Task.CompletedTask;

    public Task Controller { get; private set; } = Task.CompletedTask;

    /// <summary>Completes only after the transport has been disposed.</summary>
    public Task PeerListener { get; private set; } = Task.CompletedTask;

    private bool CanServe => node.HasLeaders() && node.Resp.State.Users.IsCurrent && node.Search.HasSearched
        && node.Fence.HasAsked && !node.Core.Backup.IsFencePending && node.ChangedOptions.IsApplied;

    private bool IsPrimary => node.Core.Roles.ClosedBecause is null;

    public void Start()
    {
        var stop = _stopping.Token;
        Controller = BackgroundLoop.StopNodeOnFailureAsync(ControlAsync(stop), node.OnFatal, stop);
        _opening = BackgroundLoop.StopNodeOnFailureAsync(node.Opening.WatchAsync(stop), node.OnFatal, stop);
        _serving = BackgroundLoop.StopNodeOnFailureAsync(ServeClientsAsync(stop), node.OnFatal, stop);
        PeerListener = BackgroundLoop.StopNodeOnFailureAsync(node.Transport.Accepting, node.OnFatal, stop);
        _archiving = BackgroundLoop.RestartOnFailureAsync(
            "the start of the continuous backup",
            () => BackupStart.RunConfiguredAsync(node.AdminSource!, () => CanServe && IsPrimary, stop), node.Logger,
            stop);
        _fencing = BackgroundLoop.RestartOnFailureAsync(
            "the check for lost nodes", () => node.Fence.RunAsync(stop), node.Logger, stop);
        _configuring = Task.WhenAll(
            BackgroundLoop.StopNodeOnFailureAsync(node.Encryption.FollowMasterKeyAsync(stop), node.OnFatal, stop),
            BackgroundLoop.RestartOnFailureAsync(
                "the peer secret", () => node.SecretKeeper.RunAsync(stop), node.Logger, stop),
            BackgroundLoop.RestartOnFailureAsync(
                "the changed options", () => node.ChangedOptions.RunAsync(stop), node.Logger, stop));
        _searching = BackgroundLoop.RestartOnFailureAsync(
            "member discovery",
            () => node.Search.RunAsync(() => node.Peers, () => node.Core.Hosts.First.Post(node.UpdatePeers), stop),
            node.Logger, stop);
    }

    /// <summary>Cancels all tasks, and waits for those that admit clients, add peers or order nodes.</summary>
    public async Task StopAcceptingAsync()
    {
        await _stopping.CancelAsync();
        await node.Core.Scaling!.StopAsync();
        await _serving;
        await _searching;
        await _fencing;
        await _configuring;
    }

    /// <summary>Also waits for the tasks that start the backup and open the stores, and for the warm-up, which may be
    /// loading a native library.</summary>
    public async Task CancelAsync()
    {
        await StopAcceptingAsync();
        await _archiving;
        await _opening;
        await _warming;
        await node.Opening.StopAsync();
    }

    public void Dispose() => _stopping.Dispose();

    private Task ControlAsync(CancellationToken stop)
    {
        var rounds = new RoundPacer(() => node.Core.Balancing!.IsAwaited);
        var readings = node.Environment.Shared?.AddNode(() => node.Loops.CpuMicros + node.Committer.CpuMicros)
            ?? new ProcessReadings { RoundMicros = () => rounds.CpuMicros };
        var capacity = NodeCapacity.OfThisProcess(node.Identity.Number, node.Options.CapacityCores);
        var sampler = new NodeSampler(readings, node.Counters, capacity, (uint)(node.Clock.WallMs / 1000))
        {
            Loops = node.Options.Loops,
        };
        var compiler = new CompilerPacer(new TieredCompiler(), BackgroundPool.Shared.HasSpare);
        node.Loops.Pace(compiler);
        var quota = new ContainerWatch(
            node.Options, static () => CgroupLimits.Read(), SetCores,
            () => sampler.SetMemory(NodeCapacity.OfThisProcess(capacity.Node).MemoryBytes), node.Logger)
        {
            // Nodes that share a process also share its background work, which then follows the machine.
            SetProcessCores = node.Environment.Shared is null ? cores => BackgroundPool.Shared.Cores = cores : null,
            SetQuota = node.Environment.Shared is null ? compiler.SetQuota : null,
        };
        node.Models.Pause = node.Environment.Shared is null ? rounds.Pause : null;
        var parts = new ControllerParts(node.Core, node.Loops, node.Stalls.Watch, quota);
        var sampling = new LoadSampling(node.Core, sampler, node.Telemetry, node.Feed)
        {
            Backlog = new BacklogMeter(node.Resp.State),
        };
        return new ControllerLoop(parts, sampling, node.Resp.State.KeyTraffic, node.Clock, node.Logger).RunAsync(stop);

        void SetCores(double cores)
        {
            sampler.SetCores(cores);
            node.Core.ReportCapacity(cores);
        }
    }

    /// <summary>Without the shard map, a node could only reply with CLUSTERDOWN, which makes most clients throw. New
    /// connections therefore wait unread at first, which clients treat as a slow reply.</summary>
    private async Task ServeClientsAsync(CancellationToken stop)
    {
        var redis = node.Options.RedisServer is { } options ? new RedisServerStart(node, options) : null;
        var deadline = node.Clock.MonotonicMicros + (redis is null ? MapWaitMicrosMax : RedisServerStart.WaitMicrosMax);
        while (!(CanServe && (redis is null || node.Core.Routing.LoadedShare is not null || await redis.IsReadyAsync()))
            && !stop.IsCancellationRequested && node.Clock.MonotonicMicros < deadline)
            await Task.Delay(10, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stop.IsCancellationRequested || node.Fence.IsLost)
            return;
        node.Resp.Accept();
        ControllerLog.Serving(node.Logger, node.Options.Listen.ToString());
        foreach (var exposed in node.Options.PlaintextListen.Where(each => !IPAddress.IsLoopback(each.Address)))
            ControllerLog.OpenToOthers(node.Logger, exposed.ToString());
        var watching = BackgroundLoop.RestartOnFailureAsync(
            "stall detection", () => node.Stalls.RunAsync(stop), node.Logger, stop);
        _warming = BackgroundLoop.RestartOnFailureAsync(
            "code warm-up", () => CodeWarmUp.RunLaterAsync(node.Admin?.EndPoint, stop), node.Logger, stop);
        if (redis is not null)
            await redis.AnnounceAsync(stop);
        // A listener completes before the node stops only if it has failed.
        await await Task.WhenAny(Task.WhenAll(watching, _warming), node.Resp.Completion);
    }
}
