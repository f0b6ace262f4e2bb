using System.Security.Cryptography;
using System.Text.Json;
using ShardStore.Balancer.Forecasting;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Tests.Admin;
using ShardStore.Node.Tests.Recommendations;
using static System.Net.Http.HttpMethod;

namespace ShardStore.Cli.Tests.Docs;

/// <summary>Calls every route of the admin API once. The calls become the operations and examples of the OpenAPI
/// document, so a new route needs a call here.</summary>
internal sealed class ApiWalkthrough(TestCluster cluster, ApiRecorder api)
{
    public async Task RunAsync()
    {
        foreach (var node in cluster.State.Nodes.Values.ToList())
            cluster.Apply(new ReportNode(node with { Level = CommandLevel.Previous }));
        cluster.Pass(180, heard: [1, 2, 3, 4]);
        cluster.Decide();
        api.Declare(Post, "cluster/bootstrap", body: null, response: null);
        await api.CallAsync(Post, "/api/v1/cluster/keep");
        await LoadAsync();
        await MovesAsync();
        await ReshardsAsync();
        await PolicyAsync();
        await ModelsAsync();
        await ClusterAsync();
        await ScalingAsync();
        await TenantsAsync();
        await ChangesAsync();
        await KeysAsync();
        await AccessAsync();
        await RecoveryAsync();
        await StandbyAsync();
        await api.CallAsync<CutView>(Post, "cuts/4711?stage=hold");
        // A successful backup needs a real shard store; BackupOverHttpTests covers this route.
        api.Calls.Add(new ApiCall("GET", "/api/v1/shards/1/backup", 200) { ContentType = "application/octet-stream" });
    }

    private async Task RecoveryAsync()
    {
        const string backup = "backups/continuous";
        var request = new ContinuousBackupRequest("/backup/continuous", RetentionSeconds: 604_800);
        var settings = new BackupSettings(request.Location!, 604_800_000, null, cluster.WallMs);
        api.Declare(
            Put, backup, request,
            ContinuousBackupView.Of(new(settings, [], new Dictionary<int, ulong>()), cluster.WallMs));
        await api.GetAsync<ContinuousBackupView>(backup);
        await api.CallAsync<ContinuousBackupView>(Delete, backup);
        await api.GetAsync<SettingsView>("settings");
        await api.CallAsync<SettingsView>(Post, "settings", new SettingsView(new Dictionary<string, string>()));
        api.Declare(Post, "versions", new VersionFloorRequest(1UL << 40, 0, 16383), response: null);
        var survivor = new RecoveredGroupView("n1", cluster.WallMs);
        var plan = new RecoveryView(["n2", "n3"], ["n1"], survivor, [new(1, 0, 16383, survivor)]);
        var key = new KeyView { Name = "account:7", IsTruncated = false, Slot = 1893, Shard = 1 };
        var incomplete = new IncompleteTransactionView(cluster.WallMs, [new(1, [key], false)], [new(2, [], false)]);
        api.Declare(
            Get, "recovery", body: null,
            plan with { IncompleteTransactions = [incomplete], IsTransactionListPartial = false });
        api.Declare(Post, "recovery", new RecoveryRequest(plan.Lost), plan);
    }

    private async Task StandbyAsync()
    {
        var standby = new StandbyView("standby", cluster.WallMs)
        {
            Location = "/backup/continuous",
            ArchivedUnixMs = cluster.WallMs - 3_000,
            ReplayedUnixMs = cluster.WallMs - 3_000,
            LagSeconds = 3,
        };
        await api.GetAsync<StandbyView>("standby");
        await api.CallAsync<StandbyView>(Post, "standby/resume", new ResumeRequest());
        api.Declare(Post, "standby/demote", body: null, new StandbyView("demoting", cluster.WallMs));
        api.Declare(Post, "standby/promote", new PromotionRequest(), standby with { Role = "promoting" });
        api.Declare(Post, "standby/reseed", new ReseedRequest(standby.Location), standby);
        var restore = new RestoreRequest("7", standby.Location, "24014ffedfaabae9", cluster.WallMs - 600_000);
        var restoring = new StandbyView("restoring", cluster.WallMs) { RestoreId = restore.Id };
        api.Declare(Post, "restores", restore, restoring);
        api.Declare(Delete, "restores/7", body: null, restoring with { Role = "primary", Refusal = "it was canceled" });
    }

    private async Task ScalingAsync()
    {
        for (var second = 0; second < 65; second++)
        {
            cluster.PassSecond(cluster.Telemetry.Nodes().Select(node => node.Utilization));
            cluster.Decide();
        }
        await api.GetAsync<ScalingView>("scaling");
    }

    private async Task TenantsAsync()
    {
        cluster.Apply(new SetPolicy("""
            {"format":1,"tenants":[{"name":"shop","users":["web"],"databases":[1],"bytesMax":2000000000}]}
            """));
        cluster.Tenants.Report("shop", served: 1200, bytes: 350_000_000);
        for (var second = 0; second < 65; second++)
            cluster.PassSecond(cluster.Telemetry.Nodes().Select(node => node.Utilization));
        cluster.Decide();
        await api.GetAsync<IReadOnlyList<TenantView>>("tenants");
        await api.GetAsync<TenantView>("tenants/shop");
    }

    private async Task ChangesAsync()
    {
        var request = new ChangeStreamRequest { Match = "order:*", HasValues = true };
        await api.CallAsync<ChangeStreamView>(Put, "changes/orders", request);
        await api.GetAsync<IReadOnlyList<ChangeStreamView>>("changes");
        await api.CallAsync<ChangeStreamView>(Delete, "changes/orders");
    }

    private async Task LoadAsync()
    {
        await api.GetAsync<IReadOnlyList<SeriesView>>("series?id=1&points=2");
        await api.CallAsync<SeriesImportView>(Post, "series", new SeriesImport
        {
            Metric = "readsPerSecond",
            StepSeconds = 60,
            StartUnixMs = (cluster.WallMs / 60_000 * 60_000) - 3_600_000,
            Shards = [new ShardValues(1, [120, 135])],
        });
        await api.GetAsync<IReadOnlyList<ForecastView>>("forecasts");
        await api.GetAsync<ForecastView>("forecasts/1");
        await api.GetAsync<IReadOnlyList<NodeForecastView>>("forecasts/nodes");
        await api.GetAsync<NodeForecastView>("forecasts/nodes/n1");
        await api.GetAsync<CostView>("costs");
        await api.GetAsync<GainsView>("gains");
        await api.GetAsync<SlotLoadView>("slots");
    }

    private async Task MovesAsync()
    {
        cluster.Decide(Rows.Approve, Rows.Row(cluster, waitMs: 60_000), Rows.Row(cluster, 2, to: 3, waitMs: 60_000));
        cluster.Act();
        await api.GetAsync<IReadOnlyList<RecommendationView>>("recommendations");
        await api.CallAsync<RecommendationView>(Post, "recommendations/1/approve");
        await api.CallAsync<RecommendationView>(Post, "recommendations/2/veto", new VetoRequest(120, "Release day"));
        await api.GetAsync<IReadOnlyList<EndedRecommendationView>>("recommendations/history");
        await api.CallAsync<MigrationView>(Post, "migrations", new MigrateRequest(5, "n1", "n4"));
        cluster.Apply(new AdvanceMigration(1, MigrationStage.Planned, MigrationStage.Seeding, 0, 0, ""));
        await api.GetAsync<IReadOnlyList<MigrationView>>("migrations");
        await api.GetAsync<MigrationView>("migrations/1");
        await api.GetAsync<WhyView>("why/m1");
        await api.CallAsync<MigrationView>(Post, "migrations/1/cancel");
    }

    private async Task ReshardsAsync()
    {
        cluster.Propose(new Balancer.ReshardProposal(
            Balancer.ReshardKind.Split, [new Balancer.ShardId(4)], [7168], Balancer.ReshardCause.Size,
            "Shard 4 is larger than limits.shardBytesMax.", cluster.WallMs));
        await api.CallAsync<ReshardView>(Post, "reshards", new ReshardRequest("split", [3], [5000]));
        await api.GetAsync<ReshardsView>("reshards");
        await api.GetAsync<ReshardView>("reshards/1");
        await api.CallAsync<ReshardView>(Post, "reshards/1/cancel");
    }

    private async Task PolicyAsync()
    {
        var policy = new PolicyView(0, JsonSerializer.Deserialize<JsonElement>("""{"format":1,"preset":"cost"}"""));
        await api.CallAsync<PolicyCheckView>(Post, "policy/check", policy);
        await api.CallAsync<PolicyView>(Put, "policy", policy);
        await api.GetAsync<PolicyView>("policy");
        await api.GetAsync<IReadOnlyList<PolicyVersionView>>("policy/versions");
        await api.GetAsync<PolicyView>("policy/versions/1");
        await api.CallAsync(Get, "/api/v1/policy/schema");
        await api.GetAsync<LearningView>("learning");
    }

    private async Task ModelsAsync()
    {
        var onnx = await File.ReadAllBytesAsync(Path.Combine(AppContext.BaseDirectory, LstmForecaster.ShippedModel));
        var sha = Convert.ToHexStringLower(SHA256.HashData(onnx));
        var upload = new ModelUpload { Onnx = onnx, Sha256 = sha, Note = "retrained" };
        await api.CallAsync<ModelView>(Put, "model", upload);
        await api.GetAsync<ModelView>("model");
        await api.CallAsync<ModelView>(Post, "model/promote");
        await api.CallAsync<ModelView>(Post, "model/rollback");
        await api.CallAsync<ModelView>(Put, "model", upload);
        await api.CallAsync<ModelView>(Delete, "model/beside");
    }

    private async Task ClusterAsync()
    {
        foreach (var path in new[] { "/healthz", "/readyz", "/startedz", "/metrics" })
            await api.CallAsync(Get, path);
        await api.GetAsync<ClusterView>("cluster");
        await api.GetAsync<IReadOnlyList<NodeView>>("nodes");
        await api.GetAsync<NodeView>("nodes/n1");
        await api.GetAsync<IReadOnlyList<ShardView>>("shards");
        await api.GetAsync<IReadOnlyList<EventView>>("events?limit=1");
        await api.GetAsync<ReplicaCountView>("replicas");
        await api.CallAsync<ReplicaCountView>(Put, "replicas", new ReplicaCountRequest(3));
        await api.GetAsync<EncryptionView>("encryption");
        var purge = new PurgeView(1, false, [new("n1", 3, 1 << 20, "the rewriting of shard 2", "/data/dump.rdb")], []);
        api.Declare(Post, "purges", body: null, purge);
        api.Declare(Get, "purges/1", body: null, purge);
        await api.GetAsync<UpgradeView>("upgrade");
        await api.CallAsync<UpgradeView>(Post, "upgrade/finalize");
        await api.GetAsync<CanStopView>("nodes/n2/can-stop");
        await api.CallAsync<NodeView>(Post, "nodes/n2/maintenance", new MaintenanceRequest(30));
        await api.CallAsync<NodeView>(Delete, "nodes/n2/maintenance");
        await api.CallAsync<NodeView>(Post, "nodes/n2/drain");
        await api.CallAsync<NodeView>(Delete, "nodes/n2/drain");
        await api.CallAsync<EntryView>(Post, $"nodes?level={CommandLevel.Current}", new EntryRequest
        {
            Name = "n5",
            Host = "10.0.0.5",
            Port = 7001,
            PeerHost = "10.0.0.5",
            PeerPort = 7101,
            AdminPort = 8001,
            Zone = "z1",
            CapacityCores = 2,
            Nonce = "5f2c9e",
        });
        await api.GetAsync<IReadOnlyList<AlertView>>("alerts");
        await api.CallAsync(Delete, "/api/v1/nodes/n5");
        await api.GetAsync<RemovalView>("removals/5");
    }

    /// <summary>The other nodes have no admin server, so they must be down, or they would be asked.</summary>
    private async Task KeysAsync()
    {
        cluster.Pass(60, heard: [1]);
        await api.GetAsync<HotKeysView>("keys/hot");
        await api.GetAsync<BigKeysView>("keys/big");
        await api.GetAsync<SlowLogView>("slowlog");
        await api.GetAsync<ReplicationView>("replication");
        cluster.Links = [new("z1", "z1", 150, 120_000_000, new(Replication: 48_000, Forwarding: 9_000, Other: 700))];
        await api.GetAsync<TopologyView>("topology");
        await api.GetAsync<IReadOnlyList<ReplicaHealthView>>("shards/1/replicas");
        await api.GetAsync<CommandsView>("commands");
        await api.GetAsync<BackupsView>("backups");
        await api.GetAsync<IReadOnlyList<RunbookEntryView>>("runbook");
    }

    private async Task AccessAsync()
    {
        await api.GetAsync<SessionView>("session");
        await api.CallAsync<FunctionsView>(Post, "functions", new FunctionsView(
            [Convert.ToBase64String("#!lua name=a\nredis.register_function('f', function() end)"u8)]));
        await api.GetAsync<FunctionsView>("functions");
        await api.GetAsync<UsersView>("users");
        await api.CallAsync<UsersRestoredView>(Post, "users", new UsersView
        {
            Users = new Dictionary<string, string> { ["reader"] = "off ~* +@read" },
        });
        await api.CallAsync(Delete, "/api/v1/session");
        var login = new SessionRequest { User = "default", Password = ApiRecorder.Password };
        await api.CallAsync<SessionView>(Post, "session", login);
    }
}
