using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Coordination.Changes;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Backup;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>What the admin API reads and does: a running node, or what a test says. Safe from any thread; calls that
/// wait throw <see cref="TimeoutException"/> when the node's loop does not answer.</summary>
public interface IAdminSource
{
    IClock Clock { get; }

    ClusterTelemetry Telemetry { get; }

    /// <summary>Null on a node that is not the controller, and until its first decision.</summary>
    ControllerRound? LatestRound { get; }

    Task<MetaView> ViewAsync(CancellationToken cancellation);

    /// <summary>Changes the cluster metadata, from any node.</summary>
    Task<MetaResult> ProposeAsync(MetaCommand command, CancellationToken cancellation);

    /// <summary>Sends a request to any member. The reply says so if the member did not answer.</summary>
    Task<Answer<TReply>> AskAsync<TRequest, TReply>(
        int node, Question<TRequest, TReply> question, TRequest request, CancellationToken cancellation);

    NodeOptions Options { get; }

    int SelfNode { get; }

    /// <summary>What the members greet each other with; clients know the cluster by another id.</summary>
    string PeerClusterId { get; }

    /// <summary>When this node began to listen to others, on the monotonic clock. Unit: ms.</summary>
    long StartedMs { get; }

    /// <summary>Who may ask.</summary>
    UserDirectory Users { get; }

    ScriptDirectory Scripts { get; }

    CommandCalls Calls { get; }

    LoadKeeper Loads { get; }

    /// <summary>What applies while no policy has been set.</summary>
    BalancingPolicy DefaultPolicy { get; }

    /// <summary>Null unless another cluster has the same initial nodes.</summary>
    ClusterConflict? Conflict { get; }

    ContinuousBackup Backup { get; }

    /// <inheritdoc cref="ContinuousBackup.Progress"/>
    ArchiveProgress? BackupProgress { get; }

    MajorityRecovery Recovery { get; }

    ClusterRoles? Roles => null;

    /// <summary>As of a few seconds ago. Only the controller knows any.</summary>
    IReadOnlyList<ChangeStreamState> LatestChangeStreams => [];

    /// <summary>The setting <c>databases</c>.</summary>
    int DatabaseCount => DatabaseCommands.DefaultCount;

    /// <inheritdoc cref="ChangeSurvey.Ask"/>
    Task<ChangeStreamState[]> SurveyAsync(ChangeDefinition[] definitions, CancellationToken cancellation);

    bool IsOpeningStores => false;

    DepartureStage Departure => DepartureStage.None;

    /// <summary>Only the controller counts more than one.</summary>
    RoundFailures RoundFailures => RoundFailures.None;

    /// <inheritdoc cref="Autoscaler.WaitsBecause"/>
    string? ScalingWaitsBecause => null;

    /// <summary>Stores values of CONFIG SET in the cluster. Returns null or the error.</summary>
    Task<string?> StoreParametersAsync(IReadOnlyList<KeyValuePair<string, string>> pairs);

    /// <summary>Ends the suspension of this cluster, for the nodes of the older one that are known now.</summary>
    Task KeepClusterAsync();

    /// <summary>Bootstraps the cluster without the initial nodes that are missing. Returns false if that has not
    /// succeeded in time.</summary>
    Task<bool> ForceBootstrapAsync(CancellationToken cancellation);

    /// <summary>The key that a joining node needs for the peer ports, if the cluster has one.</summary>
    string? PeerSecret => null;

    /// <inheritdoc cref="Shards.Routing.IClusterView.IsReachable"/>
    bool IsReachable(int node);

    Task<NodeFigures> FiguresAsync(CancellationToken cancellation);

    /// <summary>The keys that this node's clients have requested most often in the last seconds.</summary>
    IReadOnlyList<HotKey> HotKeys(int countMax);

    /// <summary>Scans the shards that this node leads. The scan continues if the caller stops waiting.</summary>
    Task<KeyInventory> InventoryAsync();

    /// <summary>The slow log of this node, the newest entry first.</summary>
    IReadOnlyList<SlowLog.Entry> SlowCommands();

    /// <summary>Reads the data directory.</summary>
    NodeEncryptionView MeasureEncryption() => new(Options.Id, KeyId: null, PlaintextBytes: 0, Problem: null);

    TransactionsView Transactions => new();

    Task<MetaResult> CancelAsync(long migration, CancellationToken cancellation);

    /// <summary>A shard's group as its leader sees it; null when the leader does not say in time.</summary>
    Task<ShardStatus?> StatusAsync(int shard, int leaderNode, CancellationToken cancellation);

    /// <summary>The user for whom a node has passed a request on; empty: for itself, null: it has not.</summary>
    Task<string?> AskerAsync(int node, string ticket, string request, CancellationToken cancellation);

    /// <summary>A checkpoint of a shard led here that is not older than this call, or none where the content has
    /// <paramref name="known"/>. What is opened is the caller's to close.</summary>
    Task<BackupAnswer> OpenBackupAsync(int shard, KnownContent known, CancellationToken cancellation);

    /// <inheritdoc cref="BackupCuts.Advance(long, CutStage)"/>
    Task<CutProgress> AdvanceCutAsync(long cut, CutStage stage);

    /// <inheritdoc cref="BackupCuts.Take"/>
    Task<BackupAnswer> TakeFromCutAsync(long cut, int shard, KnownContent known);
}
