using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Dashboard;
using ShardStore.Node.Interfaces.Admin.Endpoints;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Every path of the admin server. The index page is written from the same list, so it cannot lie.</summary>
internal sealed class AdminRoutes
{
    private const string Api = "/api/v1";

    /// <summary>Whoever may read may ask for the head alone; the server leaves the body out.</summary>
    public static readonly string[] Reading = ["GET", "HEAD"];

    private readonly RequestAudit _audit;
    private readonly List<AdminRoute> _routes;

    public AdminRoutes(AdminContext context)
    {
        _audit = new RequestAudit(context.Source.Users.Audit, context.Gate);
        _routes =
        [
            .. OfCluster(context), .. OfRecovery(context), .. OfKeys(context), .. OfPlacement(context),
            .. OfBalancing(context),
        ];
    }

    public void Map(IEndpointRouteBuilder routes)
    {
        foreach (var route in _routes)
        {
            routes.MapMethods(
                route.Path, route.Method == "GET" ? Reading : [route.Method], http => _audit.RunAsync(http, route));
        }
        var index = IndexPage.Of(_routes);
        routes.MapMethods("/api", Reading, http => IndexPage.WriteAsync(http, index));
        DashboardFiles.Map(routes);
    }

    private static AdminRoute[] OfCluster(AdminContext context)
    {
        var health = new HealthEndpoints(context);
        var session = new SessionEndpoints(context.Gate);
        var cluster = new ClusterEndpoints(context);
        var members = new MemberEndpoints(context);
        var loads = new LoadEndpoints(context);
        var imports = new ImportEndpoints(context);
        var backup = new BackupEndpoints(context);
        var users = new UserEndpoints(context.Source.Users);
        var functions = new FunctionEndpoints(context.Source);
        return
        [
            Open("GET", "/healthz", "Check that the process is working.", health.HealthAsync),
            Open("GET", "/readyz",
                "Check that the node can serve requests, and report why if it cannot.", health.ReadyAsync),
            Open("GET", "/startedz", "Like /healthz, but fail until the node has been ready once or has waited 30 s.",
                health.StartedAsync),
            View("GET", "/metrics", "Get the metrics in Prometheus text format.", health.MetricsAsync),
            Open("GET", $"{Api}/session", "Get the current user and roles.", session.GetAsync),
            Open("POST", $"{Api}/session", "Log in a browser with a user and password.", session.LogInAsync),
            Open("DELETE", $"{Api}/session", "Log out a browser.", session.LogOutAsync),
            View("GET", $"{Api}/cluster", "Get a summary of the cluster.", cluster.ClusterAsync),
            Operate("POST", $"{Api}/cluster/bootstrap",
                "Bootstrap a new cluster although some initial nodes are missing.", cluster.BootstrapAsync),
            Operate("POST", $"{Api}/cluster/keep",
                "Resume serving although an initial node belongs to an older cluster.", cluster.KeepAsync),
            View("GET", $"{Api}/topology", "Get the zones, and the delay and traffic between them.",
                cluster.TopologyAsync),
            View("GET", $"{Api}/nodes", "List the nodes and their utilization.", cluster.NodesAsync),
            View("GET", $"{Api}/nodes/{{name}}", "Get one node.", cluster.NodeAsync),
            Operate("POST", $"{Api}/nodes",
                "Add a node to the cluster. A joining node calls this itself.", members.EnterAsync),
            Operate("DELETE", $"{Api}/nodes/{{name}}", "Remove a node that holds no replicas.", members.RemoveAsync),
            Operate("POST", $"{Api}/nodes/{{name}}/drain", "Move all shards off a node.", cluster.DrainAsync),
            Operate("DELETE", $"{Api}/nodes/{{name}}/drain", "Stop draining a node.", cluster.UndrainAsync),
            View("GET", $"{Api}/shards",
                "List the shards with their slots, leaders, replicas and demand: ?shards=ID,ID", cluster.ShardsAsync),
            Backup("GET", $"{Api}/shards/{{shard}}/backup",
                "Stream the contents of a shard that this node leads, or its part of a cut: ?cut=ID",
                backup.StreamAsync),
            Backup("POST", $"{Api}/cuts/{{id}}",
                "Take this node through a stage of a consistent backup: ?stage=prepare|hold|pause|resume|release",
                backup.AdvanceCutAsync),
            View("GET", $"{Api}/backups", "List when each shard was last sent to a backup client.", backup.ListAsync),
            Backup("GET", $"{Api}/users", "List all users with their rules and password hashes.", users.GetAsync),
            Operate("POST", $"{Api}/users", "Restore users. This also requires +acl|setuser.", users.RestoreAsync),
            Backup("GET", $"{Api}/functions", "List the source code of all function libraries.", functions.GetAsync),
            Operate("POST", $"{Api}/functions", "Restore function libraries. This also requires +function|load.",
                functions.RestoreAsync),
            View("GET", $"{Api}/events", "List events: ?after=SEQUENCE&limit=COUNT", cluster.EventsAsync),
            View("GET", $"{Api}/alerts", "List the alerts that are firing.", cluster.AlertsAsync),
            View("GET", $"{Api}/runbook", "List what each alert means and what to do.", ClusterEndpoints.RunbookAsync),
            View("GET", $"{Api}/series", SeriesQuery.Help, loads.SeriesAsync),
            Operate("POST", $"{Api}/series", "Import a load history.", imports.ImportAsync),
            View("GET", $"{Api}/forecasts", "Get the demand forecasts of shards: ?shards=ID,ID", loads.ForecastsAsync),
            View("GET", $"{Api}/forecasts/nodes",
                "Get the load forecasts of all nodes: ?parts=COUNT", loads.NodeForecastsAsync),
            View("GET", $"{Api}/forecasts/nodes/{{name}}",
                "Get the load forecast of one node: ?parts=COUNT", loads.NodeForecastAsync),
            View("GET", $"{Api}/forecasts/{{shard}}", "Get the demand forecast of one shard.", loads.ForecastAsync),
            View("GET", $"{Api}/costs", "Get the estimated CPU cost of requests.", loads.CostsAsync),
        ];
    }

    private static AdminRoute[] OfRecovery(AdminContext context)
    {
        var backup = new ContinuousBackupEndpoints(context);
        var restore = new RestoreEndpoints(context);
        var recovery = new RecoveryEndpoints(context);
        var standby = new StandbyEndpoints(context);
        return
        [
            View("GET", $"{Api}/backups/continuous", "Get the state of the continuous backup.", backup.GetAsync),
            Operate("PUT", $"{Api}/backups/continuous",
                "Start the continuous backup. This also requires the role backup.", backup.StartAsync),
            Operate("DELETE", $"{Api}/backups/continuous", "Stop the continuous backup.", backup.StopAsync),
            View("GET", $"{Api}/standby", "Get the role of the cluster, and the lag of a standby.", standby.GetAsync),
            Operate("POST", $"{Api}/standby/demote", "Start to demote the primary.", standby.DemoteAsync),
            Operate("POST", $"{Api}/standby/resume", "Start to undo a demotion.", standby.ResumeAsync),
            Operate("POST", $"{Api}/standby/promote", "Start to promote the standby.", standby.PromoteAsync),
            Operate("POST", $"{Api}/standby/reseed",
                "Delete all keys, and follow a repository. This also requires the role backup and +acl|setuser.",
                standby.ReseedAsync),
            Operate("POST", $"{Api}/restores",
                "Start to load a repository into an empty cluster. This also requires the role backup and "
                + "+acl|setuser.", standby.RestoreAsync),
            Operate("DELETE", $"{Api}/restores/{{name}}", "Cancel a restore by its id.", standby.CancelRestoreAsync),
            Backup("GET", $"{Api}/settings", "List the settings that CONFIG SET has stored.", restore.GetSettingsAsync),
            Operate("POST", $"{Api}/settings",
                "Restore settings. This also requires +config|set.", restore.SetSettingsAsync),
            Operate("POST", $"{Api}/versions", "Raise the key versions of some slots.", restore.RaiseVersionsAsync),
            Operate("GET", $"{Api}/recovery", "Plan the recovery from a lost majority: ?lost=NAME,NAME",
                recovery.PlanAsync) with { WorksWithoutMajority = true },
            Operate("POST", $"{Api}/recovery", "Start the next step of that recovery. Repeat it until it is complete.",
                recovery.ApplyAsync) with { WorksWithoutMajority = true },
        ];
    }

    private static AdminRoute[] OfKeys(AdminContext context)
    {
        var keys = new KeyEndpoints(context);
        var changes = new ChangeStreamEndpoints(context);
        var purges = new PurgeEndpoints(context);
        return
        [
            Operate("POST", $"{Api}/purges", "Start to remove deleted data from the files of all nodes.",
                purges.StartAsync),
            Operate("GET", $"{Api}/purges/{{id}}",
                "Continue a purge, and get its progress. Repeat it until it is done.", purges.GetAsync),
            View("GET", $"{Api}/changes", "List the change streams with their lag.", changes.AllAsync),
            Operate("PUT", $"{Api}/changes/{{name}}", "Create a change stream. This also requires the role backup.",
                changes.CreateAsync),
            Operate("DELETE", $"{Api}/changes/{{name}}", "Stop capturing changes. The stream's keys remain.",
                changes.DeleteAsync),
            View("GET", $"{Api}/keys/hot", "List the most requested keys: ?limit=COUNT", keys.HotAsync)
                with { WorksWithoutMajority = false },
            View("GET", $"{Api}/keys/big", "Scan the shards and list the biggest keys: ?limit=COUNT", keys.BigAsync)
                with { WorksWithoutMajority = false },
            View("GET", $"{Api}/slowlog",
                "List the slow commands of all nodes. This also requires +slowlog|get: ?limit=COUNT",
                new SlowLogEndpoints(context).GetAsync) with { WorksWithoutMajority = false },
            View("GET", $"{Api}/commands", "Get the calls, errors and latency of each command, summed over all nodes.",
                new CommandEndpoints(context).GetAsync),
        ];
    }

    private static AdminRoute[] OfPlacement(AdminContext context)
    {
        var maintenance = new MaintenanceEndpoints(context);
        var replicas = new ReplicaCountEndpoints(context);
        var reshards = new ReshardEndpoints(context);
        var replication = new ReplicationEndpoints(context);
        var upgrade = new UpgradeEndpoints(context);
        var members = new MemberEndpoints(context);
        return
        [
            View("GET", $"{Api}/scaling", "Get the schedule of the cluster's size.", members.ScalingAsync),
            View("GET", $"{Api}/removals/{{number}}",
                "Check whether the node with this number was removed.", members.RemovalAsync),
            View("GET", $"{Api}/nodes/{{name}}/can-stop",
                "Check whether every group keeps its quorum if the node stops.",
                maintenance.CanStopAsync),
            Operate("POST", $"{Api}/nodes/{{name}}/maintenance",
                "Start maintenance: transfer the node's leaderships and suspend repair.",
                maintenance.BeginAsync),
            Operate("DELETE", $"{Api}/nodes/{{name}}/maintenance", "End the node's maintenance.", maintenance.EndAsync),
            View("GET", $"{Api}/upgrade",
                "Get each node's release, whether a rollback is possible, and which features wait.", upgrade.GetAsync),
            Operate("POST", $"{Api}/upgrade/finalize",
                "Enable the formats of this release. A rollback is impossible afterward.", upgrade.FinalizeAsync),
            View("GET", $"{Api}/encryption", "Get each node's master key, and how much of its data is not encrypted.",
                new EncryptionEndpoints(context).GetAsync),
            View("GET", $"{Api}/replicas",
                "Get the replica count and the number of shards that differ from it.", replicas.GetAsync),
            Operate("PUT", $"{Api}/replicas", "Change the replica count.", replicas.PutAsync),
            View("GET", $"{Api}/replication", "Get the health of the replicas in each zone.", replication.GetAsync),
            View("GET", $"{Api}/shards/{{shard}}/replicas", "Get the health of the replicas of one shard.",
                replication.ShardAsync),
            View("GET", $"{Api}/reshards", "List running, finished and proposed splits and merges.", reshards.AllAsync),
            Operate("POST", $"{Api}/reshards", "Split a shard, or merge two shards.", reshards.StartAsync),
            View("GET", $"{Api}/reshards/{{id}}", "Get one split or merge.", reshards.OneAsync),
            Operate("POST", $"{Api}/reshards/{{id}}/cancel", "Cancel a split or merge.", reshards.CancelAsync),
        ];
    }

    private static AdminRoute[] OfBalancing(AdminContext context)
    {
        var proposals = new RecommendationEndpoints(context);
        var migrations = new MigrationEndpoints(context);
        var policy = new PolicyEndpoints(context);
        var learning = new LearningEndpoints(context);
        var tenants = new TenantEndpoints(context);
        var models = new ModelEndpoints(context);
        var loads = new LoadEndpoints(context);
        return
        [
            View("GET", $"{Api}/recommendations",
                "List the recommended moves with their reasons and states.", proposals.AllAsync),
            View("GET", $"{Api}/recommendations/history", "List finished recommendations and their outcomes.",
                proposals.HistoryAsync),
            Operate("POST", $"{Api}/recommendations/{{id}}/approve", "Approve a recommendation.",
                proposals.ApproveAsync),
            Operate("POST", $"{Api}/recommendations/{{id}}/veto",
                "Veto a recommendation and keep its shard in place for a while.",
                proposals.VetoAsync),
            View("GET", $"{Api}/gains", "Get what balancing has gained and cost, and the announced events.",
                loads.GainsAsync),
            View("GET", $"{Api}/slots", "Get the load of ranges of slots, and its forecast: ?last=SECONDS&ago=SECONDS",
                loads.SlotsAsync),
            View("GET", $"{Api}/why/{{name}}", "Explain a shard's placement (7) or a migration (m17).",
                proposals.WhyAsync),
            View("GET", $"{Api}/migrations", "List running and finished moves.", migrations.AllAsync),
            Operate("POST", $"{Api}/migrations", "Start a move.", migrations.StartAsync),
            View("GET", $"{Api}/migrations/{{id}}", "Get one move.", migrations.OneAsync),
            Operate("POST", $"{Api}/migrations/{{id}}/cancel", "Cancel a move.", migrations.CancelAsync),
            View("GET", $"{Api}/policy", "Get the balancing policy.", policy.GetAsync),
            Operate("PUT", $"{Api}/policy", "Replace the balancing policy.", policy.PutAsync),
            View("POST", $"{Api}/policy/check", "Preview what a policy would change.", policy.CheckAsync),
            View("GET", $"{Api}/policy/schema", "Get the policy's JSON Schema.", PolicyEndpoints.SchemaAsync),
            View("GET", $"{Api}/policy/versions",
                "List recent policy versions and what each one changed.", policy.VersionsAsync),
            View("GET", $"{Api}/policy/versions/{{version}}", "Get one policy version.", policy.VersionAsync),
            View("GET", $"{Api}/tenants", "List the tenants with their use and quotas.", tenants.AllAsync),
            View("GET", $"{Api}/tenants/{{name}}", "Get one tenant with its forecast.", tenants.OneAsync),
            View("GET", $"{Api}/learning", "Get the state of the tuning agent.", learning.GetAsync),
            View("GET", $"{Api}/model", "Get the active forecast model and the shadow model.", models.GetAsync),
            Operate("PUT", $"{Api}/model", "Load a model as the shadow model.", models.PutAsync),
            Operate("POST", $"{Api}/model/promote", "Make the shadow model active.", models.PromoteAsync),
            Operate("POST", $"{Api}/model/rollback", "Roll back to the previous model.", models.RollBackAsync),
            Operate("DELETE", $"{Api}/model/beside", "Drop the shadow model.", models.DropAsync),
        ];
    }

    private static AdminRoute Open(string method, string path, string help, RequestDelegate answer) =>
        new(method, path, help, AdminRoles.None, answer);

    private static AdminRoute View(string method, string path, string help, RequestDelegate answer) =>
        new(method, path, help, AdminRoles.View, answer) { WorksWithoutMajority = true };

    private static AdminRoute Operate(string method, string path, string help, RequestDelegate answer) =>
        new(method, path, help, AdminRoles.Operate, answer);

    private static AdminRoute Backup(string method, string path, string help, RequestDelegate answer) =>
        new(method, path, help, AdminRoles.Backup, answer);
}

/// <summary>One method of one path.</summary>
/// <param name="Method">Of HTTP.</param>
/// <param name="Path">With its parameters in braces.</param>
/// <param name="Help">For people.</param>
/// <param name="Needs">None: it is for everybody.</param>
/// <param name="Answer">Its endpoint.</param>
internal sealed record AdminRoute(string Method, string Path, string Help, AdminRoles Needs, RequestDelegate Answer)
{
    /// <summary>A node that has restarted alone cannot confirm its users, and accepts those on its own disk. Those
    /// may be outdated, so this is only for monitoring, which shows no keys or values, and for the recovery.</summary>
    public bool WorksWithoutMajority { get; init; }
}
