using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Interfaces.Integrations;

namespace ShardStore.Node.Tests.Surroundings;

/// <summary>Each condition is told once when it begins and once when it has ended.</summary>
public sealed class NoticeLedgerTests
{
    private static readonly Notice s_down = new(new NoticeKey("nodeDown", "n4", null), "error", 5, "n4 is away");
    private static readonly Notice s_failed = new(new NoticeKey("moveFailed", null, 3, 17), "warning", 7, "m17 failed");

    [Fact]
    public void Once_each()
    {
        var ledger = new NoticeLedger();
        ledger.Update([s_failed, s_down, s_down], 10);
        Assert.Equal([s_down, s_failed], ledger.Due(10).Select(due => due.Notice));
        ledger.Told(ledger.Due(10));
        ledger.Update([s_failed, s_down with { SinceMs = 9 }], 1_000);
        Assert.Empty(ledger.Due(1_000));
        ledger.Update([s_failed], 2_000);
        Assert.Empty(ledger.Due(11_999));
        var ended = Assert.Single(ledger.Due(12_000));
        Assert.Equal((5, 2_000), (ended.Notice.SinceMs, ended.EndedMs));
        ledger.Told([ended]);
        Assert.Empty(ledger.Due(100_000));
    }

    [Fact]
    public void What_is_gone_for_a_moment_only_has_not_ended()
    {
        var ledger = new NoticeLedger();
        ledger.Update([s_down], 0);
        ledger.Told(ledger.Due(0));
        ledger.Update([], 1_000);
        ledger.Update([s_down], 10_999);
        ledger.Update([], 12_000);
        Assert.Empty(ledger.Due(21_999));
        Assert.Single(ledger.Due(22_000));
    }

    [Fact]
    public void What_ended_before_anybody_listened_is_told_all_the_same()
    {
        var ledger = new NoticeLedger();
        ledger.Update([s_down], 0);
        ledger.Update([], 1_000);
        var began = Assert.Single(ledger.Due(60_000));
        Assert.Null(began.EndedMs);
        ledger.Told([began]);
        Assert.Equal(1_000, Assert.Single(ledger.Due(60_000)).EndedMs);
    }

    [Fact]
    public void The_next_controller_goes_on_where_the_last_one_ended()
    {
        var events = new[] { s_down.ToEvent(false), s_failed.ToEvent(false), s_failed.ToEvent(true) }
            .Select((data, place) => new EventRecord(place, 0, EventKinds.Notice, "any wording") { Data = data })
            .Append(new EventRecord(3, 0, EventKinds.Notice, "something else"));
        var ledger = NoticeLedger.After(events);
        ledger.Update([s_down, s_failed], 100_000);
        Assert.Equal(s_failed, Assert.Single(ledger.Due(100_000)).Notice);
        ledger.Update([], 100_001);
        var ended = ledger.Due(200_000).Single(due => due.EndedMs is not null);
        Assert.Equal((s_down.Key, "error", 5), (ended.Notice.Key, ended.Notice.Severity, ended.Notice.SinceMs));
    }

    [Fact]
    public void A_message_and_the_memory_have_an_end()
    {
        var ledger = new NoticeLedger();
        ledger.Update(Enumerable.Range(1, 4096).Select(
            shard => new Notice(new NoticeKey("shardWithoutLeader", null, shard), "error", 0, "x")), 1);
        Assert.Equal(NoticeLedger.DueMax, ledger.Due(1).Count);
        Assert.Equal(4096 - NoticeLedger.NoticesMax, ledger.LeftOut);
    }
}
