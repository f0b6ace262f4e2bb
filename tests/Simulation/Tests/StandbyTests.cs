using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Backups;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class StandbyTests
{
    private readonly SimulatedWorld _world = new(5);

    [Fact]
    public void A_promotion_keeps_its_guarantees_through_crashes_splits_and_merges()
    {
        var totals = PlaySeeds(LongTests.Sample(quick: 3, full: 200), Play);

        Assert.True(totals["standby: acknowledged writes found"] > 0 && totals["standby: keys compared"] > 0);
    }

    [Fact]
    public void A_restore_by_the_nodes_is_complete_or_changes_nothing_although_they_crash()
    {
        var totals = PlaySeeds(LongTests.Sample(quick: 2, full: 30), world => new StandbyPlay(world).Restore());

        Assert.True(totals["standby: restores completed"] > 0);
        Assert.True(LongTests.Unasked is not null || totals["standby: restores refused"] > 0);
    }

    [Fact]
    public void A_promoted_node_serves_no_request_with_the_map_of_the_standby()
    {
        var play = new StandbyPlay(_world, withFaults: false);
        var standby = play.Standby;
        play.Demote(play.Primary);
        standby.Operate(
            "begin", StandbyPlay.Promotion(allowsLoss: false), () => standby.Role.Role != ClusterRole.Standby);

        foreach (var node in standby.Cluster.Nodes)
        {
            _world.Events.RunUntil(_world.NowMicros + 30_000_000, () => node.Core!.Roles.ClosedBecause is null);

            Assert.Null(node.Core!.Roles.ClosedBecause);
            Assert.Equal(
                node.Core.Meta.State.Shards.Keys.Order(), node.Core.Routing.Map.Shards.Select(each => each.Id).Order());
        }
    }

    /// <summary>Random promotions rarely meet the moment between the commits of a transaction.</summary>
    [Fact]
    public void A_transaction_that_only_its_home_has_committed_is_completed()
    {
        var play = new StandbyPlay(_world, withFaults: false);
        var (deadline, timeMs) = (_world.NowMicros + 60_000_000, 0L);
        _world.Events.RunUntil(deadline, () => (timeMs = HalfCommittedMs(play.Primary)) > 0);
        play.Run(5_000_000);
        play.Primary.Bucket.FailureShare = 1;
        var late = play.AddStandby("c", withFaults: false, awaitsSeed: false);
        var promotion = new Promotion(AllowsLoss: true, IsDetached: true) { TimeMs = timeMs };
        late.Operate("choose the time", core => StandbyPlay.RoleOf(core) is { IsStandby: true } role
            ? new SetRole(role.Version, role with
            {
                Role = ClusterRole.Promoting,
                Standby = role.Standby! with { Promotion = promotion },
            }) : null, () => late.Role.Role == ClusterRole.Promoting);
        play.Primary.Bucket.FailureShare = 0;

        late.Await("be promoted", () => late.Role.Role == ClusterRole.Primary);

        play.CheckEqualsRestore(late);
        Assert.NotEqual(0, _world.Counters["standby: transactions committed by a promotion"]);
    }

    [Fact]
    public void A_demotion_waits_for_a_node_that_is_down_and_can_be_undone()
    {
        var play = new StandbyPlay(_world, withFaults: false);
        var (primary, down) = (play.Primary, play.Primary.Cluster.Node(3));
        down.Crash(losesPower: true, "killed");
        primary.Operate("begin", StandbyPlay.Demotion, () => primary.Role.Role == ClusterRole.Demoting);
        play.Run(10_000_000);
        Assert.Contains(primary.Cluster.Alive, node => node.Core!.Roles.DemotionAwaits?.StartsWith("n3") == true);
        down.Start();
        play.Demote(primary);

        primary.Operate("resume", StandbyPlay.Undoing, () => primary.Role.Role == ClusterRole.Primary);

        play.Standby.Operate(
            "be refused", StandbyPlay.Promotion(allowsLoss: false), () => play.Standby.Role.Standby!.Refusal != null);
        Assert.Contains("would be lost", play.Standby.Role.Standby!.Refusal);
        play.SwitchOverAndBack();
    }

    [Fact]
    public void A_lost_segment_prevents_a_promotion_until_a_later_snapshot_exists()
    {
        var play = new StandbyPlay(_world, withFaults: false) { Standby = { IsCutOff = true } };
        play.Run(3_000_000);
        using var repository = play.Primary.Bucket.Open(node: null);
        var last = Now(repository.Objects.ListBeforeAsync(Repository.NameOf(Repository.Log, 1 << 30), default));
        foreach (var name in last.TakeLast(6))
            repository.Objects.DeleteAsync(name, default);
        play.Standby.IsCutOff = false;

        play.Standby.Await("report it", () => play.Standby.Progress?.Obstacle?.Contains("is missing") == true);
        Assert.Throws<RoleException>(() => RoleRequests.Promote(
            play.Standby.Role, play.Standby.Progress, new Promotion(AllowsLoss: true, IsDetached: false)));

        play.Primary.StartBackup(retentionMs: 8_000);
        var nowMs = SimulatedClock.TrueMs(_world);
        play.Standby.Await("catch up", () => play.Standby.Progress is { Problem: null } now && now.ReplayedMs > nowMs);
        play.Drill();
    }

    [Fact]
    public void A_different_content_hash_names_the_shard_and_prevents_a_promotion()
    {
        var play = new StandbyPlay(_world, withFaults: false);
        play.Primary.Client.Stop();
        play.Run(5_000_000);
        foreach (var node in play.Primary.Cluster.Nodes)
            node.Retire("the site is lost");
        using var repository = play.Primary.Bucket.Open(node: null);
        var catalog = play.Primary.Catalog;
        var shard = catalog.Shards.MaxBy(each => each.Index)!;
        var other = shard.Bases[^1] with { Index = shard.Index, FromMs = catalog.NewestMs(), ContentHash = 1 };
        var manifest = new ArchiveManifest(0, catalog.Versions) { Snapshots = [new(shard.Range, other, 0, false)] };

        Assert.NotNull(Now(repository.TryAppendAsync(catalog, manifest, notes: null, default)));

        play.Standby.Await("report it", () => play.Standby.Progress?.Obstacle is not null);
        Assert.Contains($"shard {shard.Range.Id}: the content hash", play.Standby.Progress!.Obstacle);
        play.Standby.Ask(StandbyPlay.Promotion(allowsLoss: true));
        play.Run(20_000_000);
        Assert.False(play.Standby.HasOpenGate);
    }

    [Fact]
    public void The_backup_continues_in_the_first_round_of_a_new_controller()
    {
        var primary = new StandbyPlay(_world, withFaults: false).Primary;
        var (before, controller) = (primary.Catalog, primary.Cluster.Alive.First(node => node.Core!.Meta.IsLeader));
        controller.Retire("killed");
        primary.Await("elect a controller", () => primary.Cluster.Alive.Any(node => node.Core!.Meta.IsLeader));
        var electedMicros = _world.NowMicros;

        primary.Await("continue", () => primary.Catalog.Writer != before.Writer);

        Assert.InRange(_world.NowMicros - electedMicros, 0, 1000 * Site.RoundMs);
    }

    [Fact]
    public void A_standby_waits_before_a_gap_and_continues_from_the_snapshots_after_it()
    {
        var play = new StandbyPlay(_world, withFaults: false);
        var (primary, early) = (play.Primary, play.AddStandby("c", withFaults: false));
        primary.Operate("stop the backup", _ => new SetBackup(null), () => primary.Cluster.Alive.All(
            node => node.Core!.Backup.Progress is null));
        play.Run(20_000_000);
        var lastMs = primary.Catalog.NewestMs();
        early.Operate("be promoted", StandbyPlay.Promotion(false, isDetached: true), () => !early.Role.IsStandby);
        Assert.Equal((lastMs, lastMs), (play.Standby.Progress!.ReplayedMs, early.Role.Standby!.Promotion!.TimeMs));

        primary.StartBackup(retentionMs: 3_600_000);

        primary.Await("have a gap", () => primary.Catalog.Windows().Length == 2);
        play.Standby.Await("pass it", () => play.Standby.Progress?.ReplayedMs > lastMs + 20_000);
        play.Drill();
    }

    [Fact]
    public void A_standby_stays_before_a_newer_command_level_and_can_be_promoted_to_that_time()
    {
        var play = new StandbyPlay(_world, withFaults: false) { Standby = { IsCutOff = true } };
        using var repository = play.Primary.Bucket.Open(node: null);
        var before = Now(repository.LoadAsync(default)).Catalog;
        var newer = new ArchiveManifest(0, before.Versions) { Level = CommandLevel.Current + 1 };
        Assert.NotNull(Now(repository.TryAppendAsync(before, newer, notes: null, default)));
        play.Standby.IsCutOff = false;
        play.Standby.Await("report it", () => play.Standby.Progress is { Problem: { } problem } progress
            && problem.Contains("newer release") && progress.ArchivedMs > before.NewestMs() + 3_000);

        play.Standby.Operate(
            "be promoted", StandbyPlay.Promotion(allowsLoss: true), () => !play.Standby.Role.IsStandby);

        Assert.Equal(before.NewestMs(), play.Standby.Role.Standby!.Promotion!.TimeMs);
        play.CheckEqualsRestore(play.Standby);
    }

    [Fact]
    public void A_standby_whose_entries_have_expired_loads_its_shards_again()
    {
        var play = new StandbyPlay(_world, withFaults: false) { Standby = { IsCutOff = true } };
        play.Primary.StartBackup(retentionMs: 4_000);
        play.Run(25_000_000);
        Assert.NotEqual(0, _world.Counters[$"continuous backup: deleted in {Repository.Log}"]);
        play.Standby.IsCutOff = false;

        play.SwitchOverAndBack();
    }

    [Fact]
    public void The_children_of_a_split_are_filled_before_their_parent_is_sealed()
    {
        var play = new StandbyPlay(_world, withFaults: false);
        var (primary, standby) = (play.Primary, play.Standby);
        var parent = standby.Role.Standby!.Shards[0];
        var follower = standby.Cluster.Node(parent.Nodes[0]);
        // The primary's copy waits for a node that is down.
        var holder = primary.Leaders.First(group => (int)group.Id == parent.Source.Id).Raft.Configuration.Voters[^1];
        var down = primary.Cluster.Node(ReplicaHost.NodeOf(holder));
        primary.Operate(
            "split", _ => new StartReshard(ReshardKind.Split, [parent.Source.Id], [1_000], "test") { IsForced = true },
            () => primary.Cluster.Alive.Any(node => node.Core!.Meta.State.Reshards.Active is not null));
        down.Pause(3_000_000);

        standby.Await("fill the children", () => standby.Role.Standby!.Upcoming is [var child, _]
            && follower.Stores!.Exists(ReplicaIdentity.SeedDirectoryOf(child.Id)));

        var ids = standby.Role.Standby!.Upcoming.Select(child => child.Id).ToArray();
        standby.Await(
            "use them", () => standby.Role.Standby!.Shards.Take(2).Select(each => each.Id).SequenceEqual(ids));
        var placedMs = SimulatedClock.TrueMs(_world);
        standby.Await("pass their content hashes", () => standby.Progress is { } progress
            && (progress.Problem is null ? progress.ReplayedMs > placedMs : throw new IOException(progress.Problem)));
        play.Drill();
    }

    [Fact]
    public void A_restore_that_the_nodes_cannot_read_is_abandoned_and_can_be_repeated()
    {
        var play = new StandbyPlay(_world, withFaults: false);
        var (target, timeMs) = (play.AddCluster("c"), play.Primary.Catalog.NewestMs());
        target.IsCutOff = true;
        target.Operate("fail", play.RestoreRequest(timeMs, new("1", 1)), () => target.Role.Standby?.Refusal != null);
        target.Await("serve again", () => target.HasOpenGate);
        target.IsCutOff = false;

        target.Operate(
            "restore", play.RestoreRequest(timeMs, new("2", 1)), () => target.Role.Standby!.Restore!.Result != null);

        target.Client.Start(pauseMicrosMax: 150_000);
        play.CheckEqualsRestore(target);
        Assert.Equal(_world.Counters["standby: keys compared"], target.Role.Standby!.Restore!.Result!.Keys, 2.0);
    }

    private static RunCounters PlaySeeds(int count, Action<SimulatedWorld> play)
    {
        var (failures, totals) = (new List<string>(), new RunCounters());
        foreach (var world in Enumerable.Range(1, count).Select(NewWorld))
        {
            if (Record.Exception(() => play(world)) is { } failure)
                failures.Add($"seed {world.Seed}: {failure}\n{string.Join('\n', world.LastLines.TakeLast(20))}");
            totals.Add(world.Counters);
        }
        Assert.True(failures.Count == 0, string.Join("\n\n", failures));
        return totals;

        static SimulatedWorld NewWorld(int seed) => new(seed);
    }

    private static void Play(SimulatedWorld world)
    {
        var play = new StandbyPlay(world);
        Action[] scenes = [play.Drill, play.SwitchOverAndBack, play.FailOver];
        scenes[world.Seed % scenes.Length]();
    }

    /// <summary>A repository that is opened without a node answers at once.</summary>
    private static T Now<T>(Task<T> request) => request.GetAwaiter().GetResult();

    /// <summary>Returns the time of a decision that a participant will log at a later time, or 0.</summary>
    private long HalfCommittedMs(Site site) => (
        from home in site.Leaders
        from decision in home.Shard!.Commands.Intents.All
        from other in site.Leaders
        where decision.IsDecision && other.Shard!.Commands.Intents.IsHeldBy(decision.Id)
            && other.Raft.LastIndex == other.Raft.AppliedIndex && SimulatedClock.TrueMs(_world) > home.Machine.ClockMs
        select home.Machine.ClockMs).FirstOrDefault();
}
