using System.Collections.Concurrent;
using System.Net;
using DotNext.IO;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Consensus;

/// <summary>DotNext's Raft as this node runs it: everywhere, also where it has no vote yet, so that it can be given
/// one. Its leases and its failure detector are not used: two leaders held a lease after a quick restart, and adding a
/// member hung while another was dead. Thread-safe.</summary>
/// <param name="self">This node's number.</param>
/// <param name="settings">Of the node.</param>
/// <param name="space">Of the disk that the log is on.</param>
/// <param name="state">Gets what is decided.</param>
internal sealed class OrderGroup(int self, OrderSettings settings, IDiskSpace space, IOrderedState state)
    : IAsyncDisposable
{
    /// <summary>The voters of a new cluster. An initial node without a stored configuration derives it from this
    /// number, so it must never change. Further voters are added one at a time.</summary>
    public const int InitialVotersMax = 3;

    /// <summary>Requests in which a new voter must catch up. Each carries a limited part of the log.</summary>
    private const int CatchUpRequestsMax = 100;
    private const int RetryMs = 5_000;
    private const int SpareThreads = 6;
    private const double HeartbeatShareMin = 0.2;
    private const double OverdueShare = 0.3;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);

    /// <summary>If all nodes stop, no successor appears, and long elections must not exceed the shutdown deadline.
    /// </summary>
    private static readonly TimeSpan s_successorWaitMax = TimeSpan.FromSeconds(8);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<int, long> _failedAtMs = new();
    private readonly OrderConnections _connections = new(settings.Streams, self);
    private readonly TaskCompletionSource _mirrorsEnabled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile OrderDirectory? _files;
    private RaftCluster? _cluster;
    private int[]? _recovered;
    private Task _running = Task.CompletedTask;
    private Task _changing = Task.CompletedTask;
    private Task _steppingAside = Task.CompletedTask;
    private volatile Leadership? _leadership;

    public IReadOnlyList<int> Voters => Volatile.Read(ref _cluster) is { } cluster
        ? NodesOf(cluster.Members.Select(member => member.EndPoint)) : Volatile.Read(ref _recovered) ?? [];

    public bool IsVoter => Volatile.Read(ref _cluster) is { } cluster
        ? cluster.Members.Any(member => OrderMembers.NodeOf(member.EndPoint) == self) : Voters.Contains(self);

    /// <summary>0 while there is none.</summary>
    public int Leader => Volatile.Read(ref _cluster)?.Leader is { } leader && (leader.IsRemote || IsFollowed)
        ? OrderMembers.NodeOf(leader.EndPoint) : 0;

    /// <summary>This node leads, and its state has all that was decided before.</summary>
    public bool IsLeading => _leadership is { Token.IsCancellationRequested: false } && IsFollowed;

    /// <summary>No leader is known, or its heartbeat is late. Otherwise, this node starts no election within the next
    /// half of an election timeout.</summary>
    public bool IsLeaderOverdue => Leader is var leader && leader != self
        && (leader == 0 || _connections.UnaskedMs(leader) > OverdueShare * settings.ElectionMs);

    /// <summary>The newest command that the metadata on this node's disk had when the node started.</summary>
    public ulong RecoveredPosition { get; init; }

    /// <summary>Null until they have been verified.</summary>
    public OrderDirectory? Files => _files;

    /// <summary>Null until DotNext has started.</summary>
    public OrderLog? Log => Volatile.Read(ref _cluster)?.AuditTrail as OrderLog;

    public bool IsChanging => !_changing.IsCompleted;

    /// <summary>With a disk that hangs, DotNext may go on naming this node the leader long after another was elected.
    /// Nodes without a vote would believe it.</summary>
    private bool IsFollowed => _connections.SilentMs < 2 * settings.ElectionMs || _cluster?.Members.Count == 1;

    /// <param name="beside">Runs as long as this does.</param>
    public void Start(Func<CancellationToken, Task> beside)
    {
        // DotNext's heartbeats run on the thread pool, as do checkpoints and the planner. Above its minimum the pool
        // adds only one or two threads a second, so a few blocked threads would cause an election.
        ThreadPool.GetMinThreads(out var workers, out var completionPorts);
        ThreadPool.SetMinThreads(Math.Max(workers, Environment.ProcessorCount + SpareThreads), completionPorts);
        _running = RunAsync(beside);
    }

    /// <summary>Lets another node lead first.</summary>
    public async ValueTask DisposeAsync()
    {
        StepAside();
        await _steppingAside.WaitAsync(s_successorWaitMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    public async Task ReplicateAsync(byte[] entry, CancellationToken token)
    {
        var cluster = Volatile.Read(ref _cluster) ?? throw new NotLeaderException();
        if (settings.Key is { } key)
            entry = OrderLogEncryption.Encrypt(entry, key);
        await cluster.ReplicateAsync(entry, context: null, token);
        await AnnounceCommitAsync(cluster, token);
    }

    public void EnableMirrors() => _mirrorsEnabled.TrySetResult();

    public void Add(int node) => Change(node, async (cluster, token) =>
    {
        await LogConfigurationAsync(cluster, token);
        return await cluster.AddMemberAsync(OrderMembers.EndPointOf(node), token);
    });

    public void Remove(int node) => Change(node, (cluster, token) =>
        cluster.RemoveMemberAsync(OrderMembers.EndPointOf(node), token));

    /// <summary>It could not be given a vote a moment ago: another one may do.</summary>
    public bool HasFailedLately(int node) =>
        _failedAtMs.TryGetValue(node, out var atMs) && Environment.TickCount64 - atMs < RetryMs;

    /// <summary>Leads no more, until another node does or for as long as an election takes.</summary>
    public void StepAside()
    {
        if (_steppingAside.IsCompleted && IsLeading && Voters.Count > 1)
            _steppingAside = StepAsideAsync(_cluster!);
    }

    /// <summary>Followers would otherwise learn of a commit only at the next heartbeat. If this fails, the next leader
    /// announces the commit.</summary>
    private static async Task AnnounceCommitAsync(RaftCluster cluster, CancellationToken token) =>
        await cluster.ForceReplicationAsync(token).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>DotNext votes only for candidates in its stored configuration, and the initial configuration is in no
    /// log. A new voter that missed the commit of its own addition would reject every candidate for good.</summary>
    private static async Task LogConfigurationAsync(RaftCluster cluster, CancellationToken token)
    {
        var log = cluster.AuditTrail;
        var storage = (IClusterConfigurationStorage<EndPoint>)log.ConfigurationStorage!;
        var (_, version) = await log.ConfigurationStorage!.LoadConfigurationAsync(token);
        if (version > 0)
            return;
        await cluster.ReplicateAsync(new WholeEntry(
            await (await storage.LoadConfigurationAsync(token)).ToByteArrayAsync(token: token), log.Term, null,
            IsConfiguration: true), token);
    }

    private async Task StepAsideAsync(RaftCluster cluster)
    {
        var untilMs = Environment.TickCount64 + (5 * settings.ElectionMs);
        await cluster.EnableStandbyModeAsync(_stop.Token);
        while ((Leader == 0 || Leader == self) && Environment.TickCount64 < untilMs)
            await Task.Delay(s_pause, _stop.Token);
        await cluster.RevertToNormalModeAsync(_stop.Token);
    }

    private void Change(int node, Func<RaftCluster, CancellationToken, Task<bool>> change)
    {
        if (_changing.IsCompleted && _cluster is { } cluster)
            _changing = ChangeAsync(node, cluster, change);
    }

    private async Task ChangeAsync(
        int node, RaftCluster cluster, Func<RaftCluster, CancellationToken, Task<bool>> change)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        limit.CancelAfter(s_patience);
        try
        {
            // DotNext derives the new configuration from the applied one, so an earlier change must be applied first.
            await cluster.ApplyReadBarrierAsync(ReadBarrierType.Strong, limit.Token);
            if (await change(cluster, limit.Token))
            {
                await AnnounceCommitAsync(cluster, limit.Token);
                return;
            }
        }
        catch (Exception refused) when (refused is RaftProtocolException or OperationCanceledException
            or MemberUnavailableException or NotLeaderException)
        {
            // Whoever leads looks again at who is a member.
            _failedAtMs[node] = Environment.TickCount64;
        }
        _failedAtMs[node] = Environment.TickCount64;
    }

    private async Task RunAsync(Func<CancellationToken, Task> beside)
    {
        var besides = BackgroundLoop.StopNodeOnFailureAsync(beside(_stop.Token), settings.OnFatal, _stop.Token);
        try
        {
            using var files = new OrderDirectory(settings.Directory) { Key = settings.Key };
            var members = files.Members;
            await FoundAsync(members);
            files.RepairLog((long)RecoveredPosition);
            files.EncryptLog();
            _connections.MayConnect = () => !files.IsRefetching;
            _files = files;
            await using var machine = new OrderMachine(files.Snapshots, state, members) { Key = settings.Key };
            await machine.RestoreAsync(_stop.Token);
            await using var log = new OrderLog(OrderLog.OptionsFor(settings.Directory), files, machine, space);
            // The replay may change the configuration, which DotNext reads when it starts.
            await log.InitializeAsync(_stop.Token);
            await using var cluster = new RaftCluster(ConfigurationOf(members)) { AuditTrail = log };
            var elections = new OrderElections(cluster, _connections, settings);
            if (self == 1 && cluster.AuditTrail.Term == 0 && Voters.Count > 1)
                elections.CampaignAtOnce();
            await cluster.StartAsync(_stop.Token);
            if (cluster.Members.ToArray() is [{ IsRemote: false }])
                log.LeadAlone();
            Volatile.Write(ref _cluster, cluster);
            await LastAsync(cluster, log, elections);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            _leadership = null;
        }
        catch (Exception failure)
        {
            settings.OnFatal(failure);
        }
        await besides;
    }

    private RaftCluster.CustomTransportConfiguration ConfigurationOf(OrderMembers members) =>
        new(_connections.EndPoint, _connections, _connections)
        {
            ConfigurationStorage = members,
            ColdStart = false,
            LowerElectionTimeout = settings.ElectionMs,
            // A voter rejects candidates until its own timeout has passed, so the longest timeouts decide.
            UpperElectionTimeout = settings.ElectionMs * 3 / 2,
            WarmupRounds = CatchUpRequestsMax,
            // These heartbeats are the largest part of an idle node's CPU time. Commits do not wait for them.
            HeartbeatThreshold = Math.Max(HeartbeatShareMin, (double)settings.HeartbeatMs / settings.ElectionMs),
            RequestTimeout = TimeSpan.FromMilliseconds(2 * settings.ElectionMs),
        };

    /// <summary>The first of the founding nodes vote from the beginning; all work out the same ones.</summary>
    private async Task FoundAsync(OrderMembers members)
    {
        var founders = Math.Min(InitialVotersMax, settings.FoundingNodes);
        var configuration = await members.LoadConfigurationAsync(_stop.Token);
        if (self <= founders && configuration.Members.Count == 0)
        {
            for (var node = 1; node <= founders; node++)
                configuration = configuration.Add(OrderMembers.EndPointOf(node));
            await members.SaveConfigurationAsync(configuration, 0, _stop.Token);
        }
        Volatile.Write(ref _recovered, NodesOf(configuration.Members));
    }

    private static int[] NodesOf(IEnumerable<EndPoint> members)
    {
        var nodes = members.Select(OrderMembers.NodeOf).ToArray();
        Array.Sort(nodes);
        return nodes;
    }

    private async Task FollowLeadershipAsync(RaftCluster cluster)
    {
        while (true)
        {
            var token = await cluster.WaitForLeadershipAsync(_stop.Token);
            await state.SettleAsync(_stop.Token);
            _leadership = new Leadership(token);
            await Task.Delay(Timeout.Infinite, token).WaitAsync(_stop.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(s_pause, _stop.Token);
        }
    }

    private async Task LastAsync(RaftCluster cluster, OrderLog log, OrderElections elections)
    {
        try
        {
            var electing = elections.RunAsync(() => Leader == self, () => IsLeaderOverdue && IsVoter, _stop.Token);
            var running = Task.WhenAny(FollowLeadershipAsync(cluster), WatchAsync(log), electing);
            if (await Task.WhenAny(running, _mirrorsEnabled.Task) != running)
                await _files!.AddMirrorsAsync();
            await await running;
        }
        catch (Exception failed) when (failed.GetBaseException() is IOException reason)
        {
            // Nobody knows what is on the disk now: the node must not vote or answer any more.
            throw new FatalStorageException("write", settings.Directory, 0, reason);
        }
    }

    /// <summary>Ends with what the log failed of.</summary>
    private async Task WatchAsync(OrderLog log)
    {
        while (true)
            await log.WaitForApplyAsync(_stop.Token);
    }

    private sealed record Leadership(CancellationToken Token);
}
