using System.Text.Json;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Overloads;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Tests.Admin;
using ShardStore.Node.Tests.Recommendations;

namespace ShardStore.Node.Tests.Events;

public sealed class EventTests
{
    private const string At = "2026-09-21 14:13:20Z";
    private const string Counts =
        "; since 2026-09-20 08:00:00Z: 3 avoided, 2 came as forecast, 1 came unforeseen, 4 forecast in vain";

    private readonly TestCluster _cluster = new();

    /// <summary>Every sentence that is stored without fields, and how it is shown now.</summary>
    public static TheoryData<string, string, string> Stored => new()
    {
        { "node", "n2 went down", "n2 went down" },
        { "node", "n2 came back", "n2 came back" },
        { "node", "db-5 entered as node 5", "db-5 joined the cluster" },
        { "node", "db-5 (node 5) was removed", "db-5 was removed from the cluster" },
        { "drain", "node n3 is drained", "Started draining n3" },
        { "drain", "node n3 takes shards again", "Stopped draining n3" },
        {
            "migration", "#9 ReplicaMove of shard 4 from node 2 to node 3: Node 2 is being drained.",
            "Migration m9 started to move shard 4 from n2 to n3: n2 is being drained."
        },
        { "migration", "#9 Done", "Migration m9 completed" },
        { "migration", "#9 Failed: node 3 has been away for 60 s", "Migration m9 failed: n3 has been away for 60 s" },
        {
            "recommendation", "#1 and #2 approved: leadership of shard 1 from node 1 to node 2 for that of shard 6",
            "Approved recommendations 1 and 2 to transfer the leadership of shard 1 from n1 to n2 "
                + "in a swap with shard 6"
        },
        {
            "recommendation", "#3 ran out although it was approved: it was not due, or not proposed any more "
                + "(shard 1 from node 1 to node 4 for leadership of shard 2)",
            "The approval of recommendation 3 to move shard 1 from n1 to n4 in a swap with shard 2 expired before the "
                + "move started"
        },
        {
            "recommendation", "#2 vetoed: shard 2 from node 2 to node 1; the shard stays for 60 min: node 1 is old",
            "Vetoed recommendation 2 to move shard 2 from n2 to n1 for 60 min: node 1 is old"
        },
        { "recommendation", "#2 judged: it did not help", "Evaluated recommendation 2: it did not help" },
        {
            "overload", $"n1: the overload that was forecast for {At} was avoided{Counts}",
            $"Avoided the overload of n1 that was forecast for {At}"
        },
        { "overload", $"n1: an overload came at {At} as forecast{Counts}", $"n1 was overloaded at {At}, as forecast" },
        {
            "overload", $"n1: an overload came at {At} that was not forecast{Counts}",
            $"n1 was overloaded at {At}, which was not forecast"
        },
        {
            "overload", $"n1: the overload that was forecast for {At} did not come, and nothing was moved{Counts}",
            $"False alarm: n1 was not overloaded at {At} as forecast, although nothing was moved"
        },
        {
            "overload", $"overloads{Counts}",
            "Overloads since 2026-09-20 08:00:00Z: 3 avoided, 2 occurred as forecast, 1 missed, 4 false alarms"
        },
        {
            "notice", "told of error nodeDown node n2 since 2026-09-21T14:13:20.125Z",
            "Notified the webhook that alert nodeDown on n2 is firing"
        },
        {
            "notice", "told the end of warning moveFailed shard 4 move m9 since 2026-09-21T14:13:20.125Z",
            "Notified the webhook that alert moveFailed for shard 4 (migration m9) is resolved"
        },
        {
            "model", "model 1 (v2 (final)) runs along beside the model of the start",
            "Loaded model 1 (v2 (final)) as the shadow model; the initial model stays active"
        },
        {
            "model", "model 2 acts, model 1 (own) runs along: asked for by the operator",
            "Promoted model 2; model 1 (own) is now the shadow model: asked for by the operator"
        },
        { "model", "back to model 1: model 2 is gone: worse", "Rolled back to model 1 and dropped model 2: worse" },
        { "model", "model 2 is gone, model 1 stays: worse", "Dropped model 2; model 1 stays active: worse" },
        { "founded", "cluster cafe: 1 nodes, 48 shards", "Bootstrapped cluster cafe with 1 node and 48 shards" },
        { "policy", "version 7 set", "Changed the policy to version 7" },
        { "users", "version 2 set: 3 users", "Changed the users to version 2, which has 3 users" },
        { "replicas", "the replica count was changed from 3 to 5", "Changed the replica count from 3 to 5" },
        { "maintenance", "n2 is in maintenance for 30 min", "Started maintenance of n2 for 30 min" },
        { "maintenance", "the maintenance of n2 was ended", "Ended the maintenance of n2" },
        { "restart", "n2 restarted with version 1.2.0", "n2 restarted with version 1.2.0" },
        {
            "election", "12 shards elected a new leader; they were led by n1 (11), n4 (1) and are now led by n2 (12)",
            "12 shards elected a new leader; they were led by n1 (11), n4 (1) and are now led by n2 (12)"
        },
        {
            "stall", "n1: the process stood still for 20.5 s, or got no core",
            "n1: the process was paused or starved of CPU for 20.5 s"
        },
        { "stall", "n1: requests took up to 3.0 s", "n1: requests took up to 3.0 s" },
        { "stall", "n1: a turn of the loop (tick) took 2.1 s", "n1: an event loop iteration (tick) took 2.1 s" },
        { "stall", "n1: a write to the log's disk took 4.0 s", "n1: a write to the log took 4.0 s" },
        {
            "damage", "n1: shard 3: f: damaged at offset 12: a page; the replica is fetched anew from a peer",
            "n1: shard 3: f: damaged at offset 12: a page; fetching the replica again from a peer"
        },
        {
            "damage", "node 1: the meta group has no other copy and cannot be repaired; restore it from a backup",
            "node 1: the metadata group has no other replica and cannot be repaired; restore it from a backup"
        },
        {
            "damage", "n1: the log: f: damaged at offset 0: batch 4; what is live is moved away from it",
            "n1: the log: f: damaged at offset 0: batch 4; repairing it"
        },
        {
            "repair", "n1: shard 3: replaced by a copy from a peer, at index 40",
            "n1: shard 3: replaced by a copy from a peer, at index 40"
        },
        {
            "repair", "n1: shard 3: replaced by a copy from a peer, at index 40, with equal content",
            "n1: shard 3: replaced by a copy from a peer, at index 40, with identical content"
        },
        {
            "repair", "n1: shard 3: replaced by a copy from a peer, at index 40; its content is another: reads at "
                + "this replica may have been wrong while it was damaged",
            "n1: shard 3: replaced by a copy from a peer, at index 40; its content differed, so reads from this "
                + "replica may have been wrong while it was corrupt"
        },
        {
            "repair", "n1: the log: /d/log/2.log is given up, nothing that was live is lost",
            "n1: the log: /d/log/2.log was discarded; no live data was lost"
        },
    };

    [Theory]
    [MemberData(nameof(Stored))]
    public void Events_of_earlier_releases_are_read_and_written_back_unchanged(string kind, string text, string shown)
    {
        _cluster.Apply(new RecordEvent(kind, text));
        Assert.Equal((kind, shown), (Views()[^1].Kind, Views()[^1].Text));
        var command = RecordEvent.Of(LegacyEventReader.Parse(kind, text)!);
        Assert.Equal((kind, text), (command.Kind, command.Text));
    }

    [Theory]
    [MemberData(nameof(Stored))]
    public void Stored_fields_are_used_instead_of_the_text(string kind, string text, string shown)
    {
        Upgrade(TestCluster.Nodes);
        _cluster.Apply(new RecordEvent(kind, "any wording") { Data = LegacyEventReader.Parse(kind, text) });
        var reloaded = MetaState.Load(_cluster.Store).Events.Values.Last();
        Assert.Equal(shown, EventText.Of(reloaded.Fields()!, Reading().Names));
    }

    [Fact]
    public void Every_type_has_a_stored_form_that_is_read_back()
    {
        // These kinds occur only once all nodes run 1.2.0 or later, so they are always stored with their fields.
        var types = typeof(EventTypes).GetFields().Select(field => (string?)field.GetRawConstantValue())
            .Where(type => EventTypes.KindOf(type!)
                is not (EventKinds.Reshard or EventKinds.Reads or EventKinds.Upgrade or EventKinds.Backup
                    or EventKinds.Recovery or EventKinds.Scaling or EventKinds.Audit));
        var read = Stored.Select(row => LegacyEventReader.Parse((string)row[0], (string)row[1])?.Type);
        Assert.Equal(types.Order(), read.Distinct().Order());
    }

    [Fact]
    public void Audit_events_do_not_displace_the_others()
    {
        Upgrade(TestCluster.Nodes);
        var audit = new EventAudit("alice", "10.0.0.7:51234", "FLUSHDB", "2", "ok");
        for (var i = 0; i < MetaState.EventsKept; i++)
            _cluster.Apply(RecordEvent.Of(new EventFields(EventTypes.UserAction) { Node = "n1", Audit = audit }));
        Assert.Equal("User \"alice\" at 10.0.0.7:51234 ran FLUSHDB for \"2\" on n1: ok", Views()[^1].Text);
        var stored = MetaState.Load(_cluster.Store).Events.Values;
        Assert.Equal(EventKinds.Bootstrap, stored.First().Kind);
        Assert.Equal(MetaState.AuditEventsKept, stored.Count(each => each.Data?.Audit == audit));
    }

    [Fact]
    public void The_api_serves_versions_counts_durations_and_shards_as_fields()
    {
        Upgrade(TestCluster.Nodes);
        _cluster.Apply(new SetReplicaCount(2));
        Assert.Equal((EventTypes.ReplicaCountChanged, 2), (Views()[^1].Type, Views()[^1].ReplicaCount));
        _cluster.Apply(new SetMaintenance(2, 120_000));
        Assert.Equal(("n2", 120_000), (Views()[^1].Node, Views()[^1].DurationMs));
        _cluster.Apply(new RecordEvent("policy", "version 7 set"));
        Assert.Equal(7, Views()[^1].Version);
        _cluster.Apply(new RecordEvent("stall", "n1: requests took up to 3.5 s"));
        Assert.Equal(("warning", "n1", 3_500), (Views()[^1].Severity, Views()[^1].Node, Views()[^1].DurationMs));
        _cluster.Apply(new RecordEvent("repair", "n1: shard 3: replaced by a copy from a peer, at index 40"));
        Assert.Equal(("n1", 3), (Views()[^1].Node, Views()[^1].Shard));
    }

    [Fact]
    public void A_tally_and_a_node_state_of_an_earlier_release_are_continued()
    {
        _cluster.Apply(new RecordEvent("overload", $"n1: an overload came at {At} as forecast{Counts}"));
        _cluster.Apply(new RecordEvent("node", "n2 went down"));
        var since = new DateTimeOffset(2026, 9, 20, 8, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        Assert.Equal(new OverloadCounts(since, 3, 2, 1, 4), OverloadTally.Of(_cluster.State.Events.Values)!.Counts);
        var next = Assert.Single(NodeEvents.Of(_cluster.ViewOf(1), _ => false)).Data!;
        Assert.Equal((EventTypes.NodeUp, "n2"), (next.Type, next.Node));
    }

    [Fact]
    public void Until_the_last_node_is_upgraded_an_event_is_stored_as_earlier_releases_store_it()
    {
        Upgrade(TestCluster.Nodes - 1);
        _cluster.Apply(new SetDraining(3, true));
        var stored = JsonSerializer.Serialize(_cluster.State.Events.Values.Last(), MetaJson.Default.EventRecord);
        Assert.Equal($$"""{"Id":2,"AtMs":{{_cluster.WallMs}},"Kind":"drain","Text":"node n3 is drained"}""", stored);
        Upgrade(TestCluster.Nodes);
        _cluster.Apply(new SetDraining(3, true));
        var expected = new EventFields(EventTypes.DrainStarted) { Node = "n3" };
        Assert.Equal(expected, _cluster.State.Events.Values.Last().Data);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(TestCluster.Nodes)]
    public void The_end_of_a_migration_says_what_was_moved(int upgradedNodes)
    {
        Upgrade(upgradedNodes);
        var id = _cluster.Apply(new StartMigration(MoveKind.LeaderTransfer, 1, 1, 2, "test", 0)).Id;
        _cluster.End(id);
        var ended = Views()[^1];
        Assert.Equal("Migration m1 transferred the leadership of shard 1 from n1 to n2", ended.Text);
        Assert.Equal(
            (EventTypes.MigrationDone, id, 1, "n1", "n2"),
            (ended.Type, ended.MigrationId, ended.Shard, ended.From, ended.To));
    }

    [Theory]
    [InlineData("Node 2 is full; move to node 3.", "n2 is full; move to n3.")]
    [InlineData("node 5 was drained", "old was drained")]
    [InlineData("node 9, node 2a, node 10.0.0.1 and n2 (node 2)", "node 9, node 2a, node 10.0.0.1 and n2 (node 2)")]
    public void Node_numbers_in_stored_texts_are_shown_as_names(string stored, string shown)
    {
        _cluster.Apply(new RecordEvent("node", "old (node 5) was removed"));
        Assert.Equal(shown, Reading().Names.In(stored));
    }

    [Theory]
    [InlineData("damage", "n1: shard 3: damaged at offset 12")]
    [InlineData("migration", "#99999999999999999999 Done")]
    [InlineData("migration", "#٣ Done")]
    public void Other_text_is_shown_as_it_is(string kind, string text)
    {
        _cluster.Apply(new RecordEvent(kind, text));
        Assert.Equal((null, text), (Views()[^1].Type, Views()[^1].Text));
    }

    private void Upgrade(int nodes)
    {
        foreach (var node in _cluster.State.Nodes.Values.Take(nodes).ToList())
            _cluster.Apply(new ReportNode(node with { Level = CommandLevel.Release12 }));
    }

    private ClusterReading Reading() => new(_cluster.SourceOf(1), _cluster.ViewOf(1));

    private IReadOnlyList<EventView> Views() => EventViews.After(Reading(), 0, int.MaxValue);
}
