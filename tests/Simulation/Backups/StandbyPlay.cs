using System.Text;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Storage;

namespace ShardStore.Simulation.Backups;

/// <summary>A primary with transactions, splits and merges, and a standby of another size. Nodes crash at both sites
/// and the object store fails, also while the roles change.</summary>
internal sealed class StandbyPlay
{
    private readonly SimulatedWorld _world;
    private readonly Dictionary<string, SimulatedBucket> _buckets = [];
    private readonly ReshardPlan _reshards;

    public StandbyPlay(SimulatedWorld world, bool withFaults = true)
    {
        // A test runner's context would move the steps of the backup to other threads.
        SynchronizationContext.SetSynchronizationContext(null);
        (_world, Primary) = (world, new Site(world, "a", _buckets, standbyOf: null));
        Primary.StartBackup(retentionMs: withFaults && world.Chance(0.3) ? 8_000 : 3_600_000);
        Primary.Client.Start(pauseMicrosMax: 150_000);
        _reshards = new ReshardPlan(Primary.Cluster);
        if (withFaults)
        {
            _reshards.Start();
            Primary.StartCrashes();
        }
        Run(world.Between(0, 3_000_000));
        Standby = AddStandby("b", withFaults);
        Primary.Bucket.FailureShare = withFaults && world.Chance(0.4) ? 0.01 : 0;
        Run(world.Between(2_000_000, 10_000_000));
    }

    public Site Primary { get; }

    public Site Standby { get; }

    public static RoleRecord RoleOf(NodeCore core) => RoleRecord.Of(core.Meta.State.Cluster);

    public static MetaCommand? Demotion(NodeCore core) =>
        RoleRequests.Demote(RoleOf(core), core.Backup.Progress, core.Hosts.First.Clock.WallMs);

    public static MetaCommand? Undoing(NodeCore core) => RoleRequests.Resume(RoleOf(core), isForced: false);

    public static Func<NodeCore, MetaCommand?> Promotion(bool allowsLoss, bool isDetached = false) => core =>
        RoleRequests.Promote(RoleOf(core), progress: null, new(allowsLoss, isDetached));

    public void Run(long micros) => _world.Events.RunUntil(_world.NowMicros + micros);

    public Site AddCluster(string name) => new(_world, name, _buckets, standbyOf: null);

    public Site AddStandby(string name, bool withFaults = true, bool awaitsSeed = true)
    {
        var site = new Site(_world, name, _buckets, Primary.Name);
        site.Await("bootstrap", () => site.Role.IsStandby);
        site.Client.Start(pauseMicrosMax: 300_000);
        if (withFaults)
            site.StartCrashes();
        site.Await("seed", () => !awaitsSeed || site.Role.Standby?.IsSeeded == true);
        return site;
    }

    /// <summary>Nothing that either site has acknowledged may be lost, and both never accept writes at the same time.
    /// </summary>
    public void SwitchOverAndBack()
    {
        if (_world.Chance(0.5))
            RaceUndo();
        if (Standby.Role.Role != ClusterRole.Primary)
            SwitchOver(Primary, Standby);
        CheckLossless(Primary, Standby);
        Standby.StartBackup(retentionMs: 3_600_000);
        var source = new BackupSettings(Standby.Name, 0, null, 0);
        Primary.Operate(
            "reseed", core => RoleRequests.Reseed(RoleOf(core), source, Standby.Name), () => Primary.Role.IsStandby);
        Standby.StartCrashes();
        Primary.Await("seed", () => Primary.Role.Standby?.IsSeeded == true);
        SwitchOver(Standby, Primary);
        CheckLossless(Standby, Primary);
    }

    /// <summary>Two standbys are promoted at once while the primary runs, and exactly one cluster remains.</summary>
    public void FailOver()
    {
        Site[] standbys = [Standby, AddStandby("c")];
        var isKilled = _world.Chance(0.5);
        var versions = Primary.Leaders.Select(VersionOf).DefaultIfEmpty().Max();
        foreach (var node in isKilled ? Primary.Cluster.Nodes : [])
            node.Retire("the site is lost");
        Standby.Operate("be promoted, or its rival", core =>
        {
            standbys[1].Ask(Promotion(allowsLoss: true));
            return Promotion(allowsLoss: true)(core);
        }, () => standbys.Any(IsPromoted));
        var (winner, loser) = IsPromoted(Standby) ? (Standby, standbys[1]) : (standbys[1], Standby);
        loser.Operate("be refused", Promotion(allowsLoss: true), () => loser.Role.Standby?.Refusal is not null);
        foreach (var node in Primary.Cluster.Nodes)
        {
            node.IsAbsent = false;
            node.Start();
        }
        Primary.Await("be fenced", () => Primary.Role.Role == ClusterRole.Fenced && !Primary.HasOpenGate);
        CheckEqualsRestore(winner);
        Require(!loser.Client.Receipts.Any(IsAcknowledged), "both standbys have accepted writes");
        Require(
            winner.Leaders.All(group => VersionOf(group) > versions),
            "the versions of the promoted cluster do not exceed those of the primary");
    }

    /// <summary>The primary and its backup continue after a detached promotion.</summary>
    public void Drill()
    {
        Standby.Operate("be detached", Promotion(allowsLoss: false, isDetached: true), () => IsPromoted(Standby));
        var (promotedMs, repository) = (SimulatedClock.TrueMs(_world), Primary.Bucket.Copy());
        CheckEqualsRestore(Standby, repository);
        Primary.Await("continue its backup", () => Primary.Cluster.Alive.Any(
            node => node.Core!.Backup.Progress?.Windows is [.., var last] && last.ToUnixMs > promotedMs));
        Require(Primary.Role.Role == ClusterRole.Primary, "a drill has changed the role of the primary");
    }

    /// <summary>The nodes of a new cluster load an earlier time, while they crash and a client may race the restore.
    /// Either the cluster has that time, or it is unchanged. Its own backup continues.</summary>
    public void Restore()
    {
        var target = AddCluster("c");
        target.StartBackup(retentionMs: 3_600_000);
        Primary.StartBackup(retentionMs: 3_600_000);
        var window = Primary.Catalog.Windows()[^1];
        var timeMs = _world.Random.NextInt64(window.FromUnixMs, window.ToUnixMs + 1);
        var (repository, attempt) = (Primary.Bucket.Copy(), 0);
        target.StartCrashes();
        if (_world.Seed % 2 == 0)
            _world.Events.After(_world.Random.Next(30_000), () => target.Client.Start(pauseMicrosMax: 20_000));
        do
        {
            var restore = new RestoreRecord($"{++attempt}", Databases: 1);
            target.Operate("restore", RestoreRequest(timeMs, restore), () =>
                target.Role is { Role: ClusterRole.Primary, Standby.Restore.Id: var id } && id == restore.Id);
        }
        while (target.Role.Standby!.Refusal is not (null or "this cluster contains keys"));
        target.Client.Start(pauseMicrosMax: 150_000);
        if (target.Role.Standby.Refusal is null)
            CheckEqualsRestore(target, repository);
        _world.Counters.Count($"standby: restores {(target.Role.Standby.Refusal is null ? "completed" : "refused")}");
        target.Client.Start(pauseMicrosMax: 150_000);
        var (keys, restMs) = (KeysAtRest(target), SimulatedClock.TrueMs(_world));
        var lost = target.Client.Receipts.Find(each => IsAcknowledged(each) && !keys.IsSupersetOf(each.Keys));
        Require(lost is null, $"the restore has deleted {lost}");
        target.Await("continue its backup", () => target.Catalog.Contains(restMs));
        Require(keys.SetEquals(KeysOf(RestoreChecker.Restore(target.Bucket, restMs))), "the new backup differs");
    }

    public Func<NodeCore, MetaCommand?> RestoreRequest(long timeMs, RestoreRecord restore) => core =>
        RoleRequests.Restore(
            core.Meta.View(core.Routing.Map), new(Primary.Name, 0, null, core.Hosts.First.Clock.WallMs),
            Primary.Catalog, timeMs, restore);

    public void Demote(Site site)
    {
        site.Operate("be demoted", Demotion, () => site.Role.Role == ClusterRole.Demoted);
        _world.Counters.Count("standby: demotions");
    }

    /// <summary>The promoted cluster has the keys of a restore, besides its own, and no transaction in part.</summary>
    public void CheckEqualsRestore(Site promoted, SimulatedBucket? repository = null)
    {
        var keys = KeysAtRest(promoted);
        var timeMs = promoted.Role.Standby!.Promotion!.TimeMs;
        var restored = KeysOf(RestoreChecker.Restore(repository ?? Primary.Bucket, timeMs));
        keys.ExceptWith(promoted.Client.Receipts.SelectMany(receipt => receipt.Keys));
        keys.SymmetricExceptWith(restored);
        Require(keys.Count == 0, $"the promoted cluster and a restore differ in {string.Join(", ", keys)}");
        _world.Counters.Count("standby: keys compared", restored.Count);
    }

    private static bool IsPromoted(Site site) => site.Role is { Role: ClusterRole.Primary, Standby: not null };

    private static ulong VersionOf(ReplicaGroup group) => group.Shard!.Commands.VersionAt(group.Raft.LastIndex.Value);

    private static bool IsAcknowledged(Receipt receipt) => receipt.AcknowledgedMs is not null;

    private static void Require(bool condition, string violation)
    {
        if (!condition)
            SimulatedWorld.Fail(violation);
    }

    private static HashSet<string> KeysOf(IEnumerable<IKeyValueStore> stores) => [.. stores
        .SelectMany(store => FoundRecords.In(store, KeySpace.User)).Select(each => Encoding.UTF8.GetString(each.Key))];

    /// <summary>The undoing of a demotion and a promotion exclude each other.</summary>
    private void RaceUndo()
    {
        Demote(Primary);
        _world.Events.After(_world.Random.Next(1_500_000), () => Standby.Ask(Promotion(allowsLoss: false)));
        Primary.Operate(
            "resume or be fenced", Undoing, () => Primary.Role.Role is ClusterRole.Fenced or ClusterRole.Primary);
        var isFenced = Primary.Role.Role == ClusterRole.Fenced;
        Standby.Operate("finish its promotion", Promotion(allowsLoss: false), () => IsPromoted(Standby)
            || (!isFenced && Standby.Role is { Role: ClusterRole.Standby, Standby.Refusal: not null }));
        Require(IsPromoted(Standby) == isFenced, "both the undoing and the promotion have succeeded");
        _world.Counters.Count(isFenced ? "standby: undone too late" : "standby: demotions undone");
        Run(1_000_000);
    }

    private void SwitchOver(Site from, Site to)
    {
        Demote(from);
        to.Operate("be promoted", Promotion(allowsLoss: false), () => IsPromoted(to));
    }

    private void CheckLossless(Site from, Site to)
    {
        from.Await("be fenced", () => from.Role.Role == ClusterRole.Fenced);
        _reshards.Stop();
        var (promotion, keys) = (to.Role.Standby!.Promotion!, KeysAtRest(to));
        Require(promotion.VersionFloor == 0, "a planned switchover counts as one with loss");
        foreach (var receipt in from.Client.Receipts.Concat(to.Client.Receipts))
        {
            var count = receipt.Keys.Count(keys.Contains);
            Require(count == receipt.Keys.Length || (count == 0 && !IsAcknowledged(receipt)), $"{receipt} is lost");
            _world.Counters.Count("standby: acknowledged writes found", IsAcknowledged(receipt) ? 1 : 0);
        }
        to.Client.Start(pauseMicrosMax: 150_000);
    }

    private HashSet<string> KeysAtRest(Site site)
    {
        site.Await("accept a write", () => site.Client.Receipts.Any(
            receipt => receipt.AcknowledgedMs > (site.Role.Standby?.Promotion?.TimeMs ?? 0)));
        site.Client.Stop();
        Run(4_000_000);
        site.ComeToRest();
        // While nodes crash, a shard without a leader would hide its unfinished transactions.
        site.Await("finish its transactions", () => site.Leaders.All(each => each.Shard!.Commands.Intents.All is []));
        site.ComeToRest();
        var keys = KeysOf(site.Leaders.Select(group => group.Machine.Store));
        var half = Primary.Client.Receipts.Find(each => each.Keys.Count(keys.Contains) is 1 && each.Keys.Length == 2);
        Require(half is null, $"the promoted cluster has half of {half}");
        foreach (var shard in site.Cluster.Nodes[0].Core!.Meta.State.Shards.Values)
            _world.Counters.Count("standby: transactions committed by a promotion", shard.Seed?.Committed.Length ?? 0);
        return keys;
    }
}
