using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Integrations;
using ShardStore.Node.Tests.Admin;
using ShardStore.Node.Tests.Recommendations;
using static ShardStore.Node.Tests.Recommendations.Rows;

namespace ShardStore.Node.Tests.Surroundings;

/// <summary>Moves that went wrong, and what was done about them.</summary>
public sealed class MoveNoticeTests
{
    private readonly TestCluster _cluster = new();

    [Fact]
    public void A_move_that_failed_is_told_with_what_became_of_its_shard()
    {
        Begin(shard: 1, to: 2);
        _cluster.End(1, "node 2 has been away for 30 s");
        var notice = Assert.Single(Read());
        Assert.Equal(new NoticeKey("moveFailed", null, 1, 1), notice.Key);
        Assert.Equal(
            "move m1 of leadership of shard 1 from n1 to n2 failed: n2 has been away for 30 s", notice.Text);
        Assert.Equal("The move was rolled back; n1 serves shard 1. No other move off n1 is planned; `ctl why m1` has "
            + "the details.", notice.Done);
        Begin(shard: 1, to: 3);
        Assert.EndsWith("Move m2 of shard 1 to n3 has been started since (Planned).", Assert.Single(Read()).Done);
        _cluster.WallMs += 16 * MinuteMs;
        Assert.Empty(Read());
    }

    [Fact]
    public void What_an_operator_cancels_is_no_failure()
    {
        Begin(shard: 1, to: 2);
        _cluster.End(1, "cancelled");
        Assert.Empty(Read());
    }

    [Fact]
    public void A_move_that_did_not_help_is_told_and_one_that_did_is_not()
    {
        _cluster.Decide(Automatic, Row(_cluster));
        _cluster.Act();
        _cluster.End(1);
        Assert.Empty(Read());
        _cluster.Apply(new JudgeRecommendation(1, new MoveOutcome(MoveHelp.No)
        {
            FromMs = _cluster.WallMs,
            ToMs = _cluster.WallMs,
            MeasuredShare = 1,
            SourcePeak = 0.93,
            TargetPeak = 0.4,
        }));
        var notice = Assert.Single(Read());
        Assert.Equal(new NoticeKey("moveDidNotHelp", null, 1, 1), notice.Key);
        Assert.EndsWith("did not help: n1 still peaked at 93 % of its CPU, n2 at 40 %", notice.Text);
        Assert.StartsWith("The shard was left where it is; ", notice.Done);
    }

    [Fact]
    public void Of_a_move_that_stands_still_it_is_told_who_serves_meanwhile()
    {
        Begin(shard: 1, to: 2);
        Assert.StartsWith("The shard stays where it was until the copy is complete; n1 serves shard 1.",
            MoveNotices.OfStall(new ClusterReading(_cluster.SourceOf(1), _cluster.ViewOf(1)), 1));
    }

    private void Begin(int shard, int to) => Assert.True(
        _cluster.Apply(new StartMigration(MoveKind.LeaderTransfer, shard, 1, to, "test", 1)).Ok);

    private List<Notice> Read() => [.. MoveNotices.Of(new ClusterReading(_cluster.SourceOf(1), _cluster.ViewOf(1)))];
}
