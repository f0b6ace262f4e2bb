using ShardStore.Balancer;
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

    [Theory]
    [InlineData("node", "db-5 entered as node 5")]
    [InlineData("damage", "n1: shard 3: damaged at offset 12")]
    public void An_event_without_fields_is_shown_as_its_text(string kind, string text)
    {
        _cluster.Apply(new RecordEvent(kind, text));
        Assert.Equal((kind, null, text), (Views()[^1].Kind, Views()[^1].Type, Views()[^1].Text));
    }

    [Fact]
    public void Audit_events_do_not_displace_the_others()
    {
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
        _cluster.Apply(new SetReplicaCount(2));
        Assert.Equal((EventTypes.ReplicaCountChanged, 2), (Views()[^1].Type, Views()[^1].ReplicaCount));
        _cluster.Apply(new SetMaintenance(2, 120_000));
        Assert.Equal(("n2", 120_000), (Views()[^1].Node, Views()[^1].DurationMs));
        _cluster.Apply(RecordEvent.Of(new(EventTypes.PolicyChanged) { Version = 7 }));
        Assert.Equal(7, Views()[^1].Version);
        _cluster.Apply(RecordEvent.Of(new(EventTypes.RequestsSlow) { Node = "n1", DurationMs = 3_500 }));
        Assert.Equal(("warning", "n1", 3_500), (Views()[^1].Severity, Views()[^1].Node, Views()[^1].DurationMs));
        _cluster.Apply(RecordEvent.Of(new(EventTypes.ReplicaRepaired) { Node = "n1", Replica = new(3, 40) }));
        Assert.Equal(("n1", 3), (Views()[^1].Node, Views()[^1].Shard));
    }

    [Fact]
    public void A_tally_without_fields_and_a_node_state_are_continued()
    {
        _cluster.Apply(new RecordEvent("overload", $"n1: an overload came at {At} as forecast{Counts}"));
        _cluster.Apply(RecordEvent.Of(new(EventTypes.NodeDown) { Node = "n2" }));
        var since = new DateTimeOffset(2026, 9, 20, 8, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        Assert.Equal(new OverloadCounts(since, 3, 2, 1, 4), OverloadTally.Of(_cluster.State.Events.Values)!.Counts);
        var next = Assert.Single(NodeEvents.Of(_cluster.ViewOf(1), _ => false)).Data!;
        Assert.Equal((EventTypes.NodeUp, "n2"), (next.Type, next.Node));
    }

    [Fact]
    public void The_end_of_a_migration_says_what_was_moved()
    {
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
        _cluster.Apply(RecordEvent.Of(new(EventTypes.NodeRemoved) { Node = "old", NodeNumber = 5 }));
        Assert.Equal(shown, Reading().Names.In(stored));
    }

    private ClusterReading Reading() => new(_cluster.SourceOf(1), _cluster.ViewOf(1));

    private IReadOnlyList<EventView> Views() => EventViews.After(Reading(), 0, int.MaxValue);
}
