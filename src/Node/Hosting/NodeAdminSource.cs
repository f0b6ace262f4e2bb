using System.Diagnostics;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Coordination.Changes;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Backup;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Raft;

namespace ShardStore.Node.Hosting;

/// <summary>The admin API's view of a running node. Everything of a host is read on its loop, where a question must
/// never throw: that would stop the node.</summary>
public sealed class NodeAdminSource : IAdminSource
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Longer than the meta leader's own time-out, so that its answer is the one that is heard.</summary>
    private static readonly TimeSpan ProposeTimeout = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan ElectionWaitMax = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan ProposePause = TimeSpan.FromMilliseconds(50);

    private readonly NodeRuntime _node;
    private readonly ShardBackups _backups;
    private readonly UnconfirmedMetadata _unconfirmed;
    private long _leaderChanges;

    public NodeAdminSource(NodeRuntime node)
    {
        _node = node;
        _backups = new ShardBackups(node.Core.Hosts);
        StartedMs = node.Clock.MonotonicMicros / 1000;
        _unconfirmed = new UnconfirmedMetadata(node, StartedMs);
        foreach (var host in node.Core.Hosts.All)
            host.LeadershipChanged += _ => Interlocked.Increment(ref _leaderChanges);
    }

    public NodeOptions Options => _node.Options;
    public int SelfNode => _node.Identity.Number;

    public NodeEncryptionView MeasureEncryption() => new(
        Options.Id, _node.Encryption.MasterId, _node.Encryption.MeasurePlaintext(_node.Resp.State.Options.SavePath),
        _node.Encryption.Problem);

    public string PeerClusterId => _node.Identity.ClusterId;
    public IClock Clock => _node.Clock;
    public long StartedMs { get; }
    public UserDirectory Users => _node.Resp.State.Users;
    public ScriptDirectory Scripts => _node.Resp.State.Scripts;
    public CommandCalls Calls => _node.Resp.State.Calls;
    public ClusterTelemetry Telemetry => _node.Telemetry;
    public LoadKeeper Loads => _node.Loads;
    public ControllerRound? LatestRound => _node.Balancer.Latest;
    public RoundFailures RoundFailures => _node.Balancer.Failures;
    public BalancingPolicy DefaultPolicy => _node.Balancer.DefaultPolicy;

    public ClusterConflict? Conflict => _node.Guard.Conflict;

    public ContinuousBackup Backup => _node.Core.Backup;

    public ArchiveProgress? BackupProgress => _node.Core.Backup.Progress;

    public MajorityRecovery Recovery => _node.Core.Recovery;

    public ClusterRoles Roles => _node.Core.Roles;

    public IReadOnlyList<ChangeStreamState> LatestChangeStreams => _node.Core.Changes.Latest;

    public int DatabaseCount => _node.Resp.State.Live.DatabaseCount;

    public Task<ChangeStreamState[]> SurveyAsync(ChangeDefinition[] definitions, CancellationToken cancellation) =>
        HearAsync<ChangeStreamState[]>(done => _node.Core.Changes.Ask(definitions, done), ProposeTimeout, cancellation);

    public bool IsOpeningStores => _node.Core.Hosts.Unopened.Count > 0;

    public DepartureStage Departure => _node.Departure.Stage;

    public string? ScalingWaitsBecause => _node.Core.Scaling?.WaitsBecause;

    public Task<string?> StoreParametersAsync(IReadOnlyList<KeyValuePair<string, string>> pairs) =>
        _node.Resp.State.Options.ClusterParameters!.RestoreAsync(pairs, _node.Resp.State.Config);

    public Task KeepClusterAsync() => _node.Guard.KeepAsync();

    public string? PeerSecret => _node.Credentials.Secret?.Key;

    public async Task<bool> ForceBootstrapAsync(CancellationToken cancellation)
    {
        var (core, deadline) = (_node.Core, Clock.MonotonicMicros + (long)ProposeTimeout.TotalMicroseconds);
        try
        {
            while (await _node.Loops.AskFirstAsync(
                () => core.Bootstrap.IsForced = core.Meta.State.Cluster is null, AskTimeout, cancellation))
            {
                if (Clock.MonotonicMicros > deadline)
                    return false;
                await Task.Delay(ProposePause, cancellation);
            }
            return true;
        }
        finally
        {
            // A request that has failed must not take effect when the operator no longer expects it.
            core.Hosts.First.Post(() => core.Bootstrap.IsForced = false);
        }
    }

    public bool IsReachable(int node) => _node.Core.Routing.IsReachable(node);

    public async Task<MetaView> ViewAsync(CancellationToken cancellation)
    {
        var meta = _node.Core.Meta;
        var (view, isUnconfirmed) = await _node.Loops.AskFirstAsync(
            () => (meta.View(_node.Core.Routing.Map), _unconfirmed.IsNeeded), AskTimeout, cancellation);
        return isUnconfirmed && await _unconfirmed.State.WaitAsync(cancellation) is { } state
            ? await _node.Loops.AskFirstAsync(() => meta.View(state.ToShardMap(), state), AskTimeout, cancellation)
            : view;
    }

    public async Task<NodeFigures> FiguresAsync(CancellationToken cancellation)
    {
        var loops = await _node.Loops.AskEachAsync(Read, AskTimeout, cancellation);
        return NodeFigures.Sum(loops) with
        {
            LeaderChanges = Interlocked.Read(ref _leaderChanges),
            ReplicasUnopened = _node.Core.Hosts.Unopened.Count,
            OpeningProgress = _node.Core.Hosts.Unopened.Progress,
            Links = ReadLinks(),
            Transport = _node.Transport.Counters,
            Clients = ReadClients(),
            Log = ReadLog(),
        };
    }

    public IReadOnlyList<HotKey> HotKeys(int countMax) => _node.Resp.State.KeyTraffic.HotKeys(countMax);

    public Task<KeyInventory> InventoryAsync() => _node.Resp.State.InventoryAsync();

    public IReadOnlyList<SlowLog.Entry> SlowCommands() => _node.Resp.State.SlowLog.Entries;

    public TransactionsView Transactions => new()
    {
        Completed = _node.Core.Transactions.CompletedCount,
        Retries = _node.Core.Transactions.RetryCount,
        LockWaits = _node.Core.Loops.Sum(loop => loop.Requests.LockWaitCount),
        OldestIntentMs = _node.Core.Loops.Max(loop => loop.Intents.OldestMicros) / 1000,
    };

    /// <summary>Waits through an election of the controller, which even a planned stop of that node causes.</summary>
    public async Task<MetaResult> ProposeAsync(MetaCommand command, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            var left = TimeSpan.FromTicks(Math.Max(0, (ProposeTimeout - Stopwatch.GetElapsedTime(began)).Ticks));
            var result = await HearAsync<MetaResult>(
                done => _node.Core.Meta.Propose(command, done), left, cancellation);
            if (!result.WasNotProposed || Stopwatch.GetElapsedTime(began) > ElectionWaitMax)
                return result;
            await Task.Delay(ProposePause, cancellation);
        }
    }

    public Task<MetaResult> CancelAsync(long migration, CancellationToken cancellation) =>
        HearAsync<MetaResult>(done => _node.Core.Migrations.Cancel(migration, done), ProposeTimeout, cancellation);

    public Task<Answer<TReply>> AskAsync<TRequest, TReply>(
        int node, Question<TRequest, TReply> question, TRequest request, CancellationToken cancellation) =>
        _node.Core.Metadata.AskAsync(node, question, request, cancellation).WaitAsync(ProposeTimeout, cancellation);

    public async Task<ShardStatus?> StatusAsync(int shard, int leaderNode, CancellationToken cancellation)
    {
        try
        {
            var status = AskAsync(leaderNode, ShardQuestions.Status, shard, cancellation);
            return (await status.WaitAsync(AskTimeout, cancellation)).Value;
        }
        catch (TimeoutException)
        {
            // Progress is good to have; the rest of the answer does not wait for it.
            return null;
        }
    }

    public async Task<string?> AskerAsync(int node, string ticket, string request, CancellationToken cancellation)
    {
        var user = await AskAsync(node, NodeQuestions.ForwardedUser, new(ticket, request), cancellation)
            .WaitAsync(AskTimeout, cancellation);
        return user.Ok ? user.Value : throw new TimeoutException(user.Error);
    }

    public Task<BackupAnswer> OpenBackupAsync(int shard, KnownContent known, CancellationToken cancellation) =>
        _backups.OpenAsync(shard, known, cancellation);

    public async Task<CutProgress> AdvanceCutAsync(long cut, CutStage stage) => CutProgress.Of(
        await Task.WhenAll(_node.Core.Loops.Select(loop => loop.Host.AskAsync(() => loop.Cuts.Advance(cut, stage)))));

    public Task<BackupAnswer> TakeFromCutAsync(long cut, int shard, KnownContent known)
    {
        var host = _node.Core.Hosts.Of((ulong)shard);
        return host.AskAsync(() => _node.Core.Loops[host.Options.Loop].Cuts.Take(cut, shard, known));
    }

    private Task<T> HearAsync<T>(Action<Action<T>> ask, TimeSpan timeout, CancellationToken cancellation) =>
        _node.Core.Hosts.First.CallAsync(ask).WaitAsync(timeout, cancellation);

    private NodeFigures Read(LoopCore loop)
    {
        var host = loop.Host;
        var groups = host.Groups;
        return ReadShards(loop) with
        {
            GroupsByRole = groups.CountBy(group => group.Raft.Role).ToDictionary(),
            GroupsWithoutLeader = [.. groups.Where(HasNoLeader).Select(group => group.Id)],
            ApplyLagEntries = groups.Select(LagOf).DefaultIfEmpty().Max(),
            ReplicasBehind = loop.CatchUp.Behind,
            GroupsAsleep = groups.Count(group => group.Raft.IsAsleep),
            ProposalsPending = groups.Sum(group => group.Proposals.Count),
            EntriesCommitted = host.EntriesCommitted,
            EntriesApplied = host.EntriesApplied,
            RequestsHeldNow = loop.Requests.HeldNow,
            RequestsHeld = loop.Requests.HeldTotal,
            RequestsRedirected = loop.Requests.Redirector.RedirectedTotal,
            SnapshotBytesSent = host.Snapshots.SentBytes,
            SnapshotBytesReceived = host.Snapshots.ReceivedBytes,
            Scrub = _node.Core.ScrubFiguresOf(loop),
        };
    }

    /// <summary>Who leads the meta group is for its consensus to say.</summary>
    private bool HasNoLeader(ReplicaGroup group) =>
        group.Id == BootstrapLayout.MetaGroup ? _node.Core.Meta.LeaderNode == 0 : group.Raft.Leader.IsNone;

    private static NodeFigures ReadShards(LoopCore loop)
    {
        var shards = new List<ShardFigures>();
        var latency = new LatencyCounts();
        var one = new LatencyCounts();
        latency.Add(loop.Requests.LatencyBefore);
        foreach (var shard in loop.Requests.Shards)
        {
            var meter = shard.Shard.Meter;
            meter.CopyLatencyTo(one);
            latency.Add(one);
            shards.Add(new ShardFigures(
                shard.Shard.ShardId, shard.Group.Raft.Role == RaftRole.Leader, meter.Totals()));
        }
        return new NodeFigures { Shards = shards, RequestLatency = latency };
    }

    private List<LinkFigures> ReadLinks()
    {
        var links = new List<LinkFigures>();
        foreach (var peer in _node.Peers)
        {
            if (_node.Transport.Link(peer.Node) is { } link)
                links.Add(new LinkFigures(peer.Node, link));
        }
        return links;
    }

    private ClientFigures ReadClients()
    {
        var state = _node.Resp.State;
        return new ClientFigures(
            _node.Resp.ConnectionCount, state.ConnectionCount, state.RejectedCount, state.CommandCount,
            state.Memory.Bytes, state.Memory.EvictedCount)
        {
            InternalErrors = state.Live.Failures.Count,
            KeysEvicted = state.Live.Memory.EvictedCount,
            RequestsForwarded = state.Options.Gateway?.ForwardedCount ?? 0,
            ReplicaReads = state.Options.Gateway?.ReplicaReadCount ?? 0,
            Transactions = Transactions,
            MessagesDropped = state.Options.Relay?.DroppedCount ?? 0,
            SubscribersDisconnected = state.Options.Relay?.ClosedCount ?? 0,
        };
    }

    private LogFigures ReadLog()
    {
        var counters = _node.Log.Counters;
        return new LogFigures(counters.Syncs, counters.BytesWritten, _node.Log.DiskBytes)
        {
            SyncMicrosP50 = counters.SyncMicros(0.5),
            SyncMicrosP99 = counters.SyncMicros(0.99),
        };
    }

    private static ulong LagOf(ReplicaGroup group) =>
        group.Raft.Commit.Value - Math.Min(group.Raft.Commit.Value, group.Raft.AppliedIndex.Value);
}
