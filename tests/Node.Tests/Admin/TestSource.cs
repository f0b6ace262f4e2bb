using System.Text;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Coordination.Changes;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Backup;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Tests.Admin;

/// <summary>One node of a <see cref="TestCluster"/>, as its admin server sees it.</summary>
internal sealed class TestSource(TestCluster cluster, int node) : IAdminSource
{
    public IReadOnlyList<ChangeStreamState> LatestChangeStreams =>
        [.. ChangeStreamLedger.CatalogOf(cluster.State.Cluster).Definitions.Select(StateOf)];

    public NodeOptions Options { get; } = TestCluster.OptionsOf($"n{node}");
    public int SelfNode => node;

    public string PeerClusterId => "peers";
    public IClock Clock => cluster;
    public long StartedMs { get; set; }
    public UserDirectory Users { get; init; } = UserDirectory.Alone(AllCommands.Table);
    public ScriptDirectory Scripts { get; } = new();
    public CommandCalls Calls { get; } = new();
    public ClusterTelemetry Telemetry => cluster.Telemetry;
    public LoadKeeper Loads => cluster.Loads;
    public ControllerRound? LatestRound => cluster.LeaderNode == node ? cluster.Round : null;
    public BalancingPolicy DefaultPolicy => BalancingPolicy.Default;

    /// <summary>True: the loop does not answer.</summary>
    public bool IsStuck { get; set; }

    /// <summary>What a shard's leader says of a copy that is being seeded.</summary>
    public ShardStatus? Status { get; set; }

    /// <summary>Replaces <see cref="Status"/> where the shards differ.</summary>
    public Func<int, ShardStatus?>? StatusOf { get; set; }

    /// <summary>What is answered to a backup of a shard whose content has a hash already.</summary>
    public Func<int, KnownContent, BackupAnswer> Backups { get; set; } =
        (_, _) => new BackupAnswer(BackupAnswerKind.NotNow) { Reason = "no backups here" };

    public NodeFigures Figures { get; set; } = FiguresOf();

    public IReadOnlyList<HotKey> Hot { get; set; } = [new HotKey(KeyName.Of("cart:42"u8), 1200, 30, 0.06)];

    public Task<KeyInventory> Inventory { get; set; } = InventoryOf(("report:2026", 4_000_000));

    public static Task<KeyInventory> InventoryOf(params (string Key, int ValueBytes)[] keys)
    {
        var inventory = new KeyInventory();
        foreach (var (key, valueBytes) in keys)
            inventory.VisitKey(KeySpace.User, Encoding.UTF8.GetBytes(key), valueBytes, expireAtMs: 0, sequence: 1);
        return Task.FromResult(inventory);
    }

    public IReadOnlyList<SlowLog.Entry> Slow { get; set; } =
        [new(7, 1_790_000_000, 25_000, [[.. "get"u8], [.. "cart:42"u8]], "10.0.0.7:51234", "shop")];

    public IReadOnlyList<SlowLog.Entry> SlowCommands() => Slow;

    public IReadOnlyList<HotKey> HotKeys(int countMax) => [.. Hot.Take(countMax)];

    public Task<KeyInventory> InventoryAsync() => Inventory;

    public ClusterConflict? Conflict { get; set; }

    public ContinuousBackup Backup => throw new NotSupportedException();

    public ArchiveProgress? BackupProgress { get; set; }

    public MajorityRecovery Recovery => throw new NotSupportedException();

    public Task<string?> StoreParametersAsync(IReadOnlyList<KeyValuePair<string, string>> pairs) =>
        throw new NotSupportedException();

    public Task<bool> ForceBootstrapAsync(CancellationToken cancellation) => throw new NotSupportedException();

    public Task KeepClusterAsync()
    {
        Conflict = null;
        return Task.CompletedTask;
    }

    public bool IsReachable(int other) => true;

    /// <summary>The node stays at this state, and a second passes whenever it is read.</summary>
    public MetaView? StaleView { get; set; }

    public Task<MetaView> ViewAsync(CancellationToken cancellation)
    {
        if (StaleView is not null)
            cluster.MonotonicMicros += 1_000_000;
        return AnswerAsync(StaleView ?? cluster.ViewOf(node));
    }

    public Task<NodeFigures> FiguresAsync(CancellationToken cancellation) => AnswerAsync(Figures);

    public Task<MetaResult> ProposeAsync(MetaCommand command, CancellationToken cancellation) =>
        Task.FromResult(cluster.LeaderNode == 0
            ? MetaResult.Undecided("the meta group has no leader now; try again")
            : cluster.Apply(command));

    public Task<MetaResult> CancelAsync(long migration, CancellationToken cancellation)
    {
        var stage = cluster.State.Migrations[migration].Stage;
        return ProposeAsync(
            new AdvanceMigration(migration, stage, MigrationStage.RollingBack, 0, 0, "cancelled"), cancellation);
    }

    /// <summary>How the members answer; by default, each runs this release.</summary>
    public Func<int, ControlRequest, ControlReply> Answers { get; set; } = (_, _) => new ControlReply
    {
        Id = 0,
        Ok = true,
        Release = NodeRelease.Own with { FinalizedLevel = cluster.State.FinalizedLevel },
    };

    public Task<Answer<TReply>> AskAsync<TRequest, TReply>(
        int node, Question<TRequest, TReply> question, TRequest request, CancellationToken cancellation) =>
        AnswerAsync(question.ReadReply(Answers(node, question.WriteRequest(request))));

    public Task<ShardStatus?> StatusAsync(int shard, int leaderNode, CancellationToken cancellation) =>
        Task.FromResult(StatusOf?.Invoke(shard) ?? Status);

    public Task<string?> AskerAsync(int node, string ticket, string request, CancellationToken cancellation) =>
        Task.FromResult(ForwardingTicket.Redeem(ticket, request));

    public Task<BackupAnswer> OpenBackupAsync(int shard, KnownContent known, CancellationToken cancellation) =>
        AnswerAsync(Backups(shard, known));

    public Task<CutProgress> AdvanceCutAsync(long cut, CutStage stage) => AnswerAsync(new CutProgress(
        true, [.. cluster.State.Shards.Values.Where(shard => shard.LeaderNode == node).Select(shard => shard.Id)]));

    public Task<BackupAnswer> TakeFromCutAsync(long cut, int shard, KnownContent known) =>
        AnswerAsync(Backups(shard, known));

    private Task<T> AnswerAsync<T>(T answer) =>
        IsStuck ? Task.FromException<T>(new TimeoutException()) : Task.FromResult(answer);

    private static NodeFigures FiguresOf()
    {
        var latency = new LatencyHistogram();
        latency.Record(200);
        latency.Record(30_000);
        var counts = new LatencyCounts();
        latency.CopyTo(counts);
        return new NodeFigures
        {
            GroupsByRole = new Dictionary<RaftRole, int> { [RaftRole.Leader] = 2 },
            Shards = [new ShardFigures(1, IsLeader: true, new ShardTotals(7, 8, 9, 10, 11))],
            RequestLatency = counts,
            Links = [new LinkFigures(2, new PeerLink(true, 150, 1_000_000, 5))],
            Log = new LogFigures(4, 4096, 8192) { SyncMicrosP50 = 900, SyncMicrosP99 = 2_000 },
        };
    }

    public Task<ChangeStreamState[]> SurveyAsync(ChangeDefinition[] definitions, CancellationToken cancellation) =>
        Task.FromResult(Array.ConvertAll(definitions, StateOf));

    private ChangeStreamState StateOf(ChangeDefinition definition) => new(
        definition, [new(definition.Id) { Range = new(1, 0, 16383), IsConnected = true }],
        [.. Enumerable.Range(0, definition.Partitions)
            .Select(partition => new DestinationState(definition.Id, partition)
        {
            IsDefined = cluster.State.Cluster!.Changes?.Find(definition.Name) is not null,
            Length = 5_000,
            Bytes = 900_000,
            LastSequence = 5_000,
            Groups = [new("indexer", Lag: 12, AgeMs: 40, Missed: 0)],
        })]);
}
