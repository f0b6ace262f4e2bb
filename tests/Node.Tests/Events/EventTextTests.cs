using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Tests.Admin;
using static ShardStore.Node.ClusterState.Events.EventTypes;

namespace ShardStore.Node.Tests.Events;

public sealed class EventTextTests
{
    private const string At = "2026-09-21 14:13:20Z";
    private const string Replaced = "n1: shard 3: replaced by a copy from a peer, at index 40";

    /// <summary>Has the fields that many types share.</summary>
    private static readonly EventFields s_any = new("")
    {
        Node = "n1",
        Migration = 9,
        Recommendations = [2],
        AtMs = 1_790_000_000_000,
        Overloads = new OverloadCounts(1_790_000_000_000, 3, 2, 1, 4),
        ActiveModel = new EventModel(2),
        OtherModel = new EventModel(1, "own"),
        Version = 7,
        Count = 5,
        DurationMs = 20_500,
        Replica = new EventReplica(3, 40),
    };

    private static readonly (EventFields Data, string Text)[] s_events =
    [
        (Of(NodeDown), "n1 went down"),
        (Of(NodeUp), "n1 came back"),
        (Of(NodeJoined), "n1 joined the cluster"),
        (Of(NodeRemoved), "n1 was removed from the cluster"),
        (Of(DrainStarted), "Started draining n1"),
        (Of(DrainStopped), "Stopped draining n1"),
        (Of(MigrationStarted, "Node 2 is being drained.") with { Move = new(MoveKind.ReplicaMove, 4, 2, 3) },
            "Migration m9 started to move shard 4 from n2 to n3: n2 is being drained."),
        (Of(MigrationDone), "Migration m9 completed"),
        (Of(MigrationFailed, "node 3 has been away for 60 s"), "Migration m9 failed: n3 has been away for 60 s"),
        (Of(RecommendationApproved) with { Recommendations = [1, 2], Move = new(MoveKind.LeaderTransfer, 1, 1, 2, 6) },
            "Approved recommendations 1 and 2 to transfer the leadership of shard 1 from n1 to n2 in a swap with "
            + "shard 6"),
        (Of(ApprovalExpired) with { Move = new(MoveKind.ReplicaMove, 1, 1, 4, 2) },
            "The approval of recommendation 2 to move shard 1 from n1 to n4 in a swap with shard 2 expired before the "
            + "move started"),
        (Of(RecommendationVetoed, "node 1 is old") with { Move = new(MoveKind.ReplicaMove, 2, 2, 1), Minutes = 60 },
            "Vetoed recommendation 2 to move shard 2 from n2 to n1 for 60 min: node 1 is old"),
        (Of(RecommendationEvaluated) with { Help = MoveHelp.No }, "Evaluated recommendation 2: it did not help"),
        (Of(OverloadAvoided), $"Avoided an overload of n1 at {At}"),
        (Of(OverloadAsForecast), $"n1 was overloaded at {At}, as forecast"),
        (Of(OverloadMissed), $"n1 was overloaded at {At}, which was not forecast"),
        (Of(OverloadFalseAlarm),
            $"False alarm: n1 was not overloaded at {At} as forecast, and would not have been without moves"),
        (Of(OverloadTotals), $"Overloads since {At}: 3 avoided, 2 occurred as forecast, 1 missed, 4 false alarms"),
        (Of(AlertSent) with { Alert = new("nodeDown", "error", null), Migration = null },
            "Notified the webhook that alert nodeDown on n1 is firing"),
        (Of(AlertResolutionSent) with { Alert = new("moveFailed", "warning", 4), Node = null },
            "Notified the webhook that alert moveFailed for shard 4 (migration m9) is resolved"),
        (Of(ModelLoaded) with { ActiveModel = new(0) },
            "Loaded model 1 (own) as the shadow model; the initial model stays active"),
        (Of(ModelPromoted, "better"), "Promoted model 2; model 1 (own) is now the shadow model: better"),
        (Of(ModelRolledBack, "worse") with { OtherModel = new(3) },
            "Rolled back to model 2 and dropped model 3: worse"),
        (Of(ModelDropped, "worse") with { OtherModel = new(3) }, "Dropped model 3; model 2 stays active: worse"),
        (Of(ClusterBootstrapped) with { Cluster = new("cafe", 1, 48) },
            "Bootstrapped cluster cafe with 1 node and 48 shards"),
        (Of(PolicyChanged), "Changed the policy to version 7"),
        (Of(UsersChanged), "Changed the users to version 7, which has 5 users"),
        (Of(ReplicaCountChanged) with { PreviousCount = 3 }, "Changed the replica count from 3 to 5"),
        (Of(MaintenanceStarted) with { Minutes = 30 }, "Started maintenance of n1 for 30 min"),
        (Of(MaintenanceEnded), "Ended the maintenance of n1"),
        (Of(NodeRestarted) with { Release = "1.2.0" }, "n1 restarted with version 1.2.0"),
        (Of(LeadersElected) with { Elections = new([new("n1", 11), new("n4", 1)], [new("n2", 12)]) },
            "12 shards elected a new leader; they were led by n1 (11), n4 (1) and are now led by n2 (12)"),
        (Of(ProcessPaused), "n1: the process was paused or starved of CPU for 20.5 s"),
        (Of(RequestsSlow), "n1: requests took up to 20.5 s"),
        (Of(EventLoopStalled, "tick"), "n1: an event loop iteration (tick) took 20.5 s"),
        (Of(LogWriteStalled), "n1: a write to the log took 20.5 s"),
        (Of(ReplicaCorrupt, "a page"), "n1: shard 3: a page; fetching the replica again from a peer"),
        (Of(ReplicaUnrepairable) with { Replica = new(0) },
            "n1: the metadata group has no other replica and cannot be repaired; restore it from a backup"),
        (Of(LogCorrupt, "batch 4"), "n1: the log: batch 4; repairing it"),
        (Of(ReplicaRepaired), Replaced),
        (Of(ReplicaRepaired) with { Replica = new(3, 40, true) }, $"{Replaced}, with identical content"),
        (Of(ReplicaRepaired) with { Replica = new(3, 40, false) },
            $"{Replaced}; its content differed, so reads from this replica may have been wrong while it was corrupt"),
        (Of(LogRepaired, "/d/log/2.log"), "n1: the log: /d/log/2.log was discarded; no live data was lost"),
    ];

    [Fact]
    public void The_stored_fields_of_an_event_are_enough_for_its_sentence()
    {
        var cluster = new TestCluster();
        var names = new ClusterReading(cluster.SourceOf(1), cluster.ViewOf(1)).Names;
        Assert.All(s_events, each =>
        {
            cluster.Apply(RecordEvent.Of(each.Data));
            Assert.Equal(each.Text, EventText.Of(MetaState.Load(cluster.Store).Events.Values.Last(), names));
        });
    }

    private static EventFields Of(string type, string? detail = null) => s_any with { Type = type, Detail = detail };
}
