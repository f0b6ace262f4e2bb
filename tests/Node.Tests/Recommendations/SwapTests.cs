using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Tests.Admin;
using static ShardStore.Node.Tests.Recommendations.Rows;

namespace ShardStore.Node.Tests.Recommendations;

/// <summary>The two halves of a swap on record: whatever is said of one is said of both, and neither moves alone.
/// </summary>
public sealed class SwapTests
{
    private static readonly int[] s_all = [1, 2, 3, 4];
    private readonly TestCluster _cluster = new();

    [Fact]
    public void Both_halves_are_numbered_started_and_forgotten_together()
    {
        Round(Automatic, Swap(_cluster, waitMs: MinuteMs));
        Assert.Equal(
            [(1, 3), (3, 1)],
            _cluster.State.Recommendations.Values.Select(row => (row.Move.Shard, row.Move.SwappedFor)));
        Assert.True(_cluster.Apply(new NoteProposals([], [2])).Ok);
        Assert.Empty(_cluster.State.Recommendations);

        Round(Automatic, Swap(_cluster));
        Assert.Equal(
            [(1, 1, 3), (3, 3, 1)],
            _cluster.State.Migrations.Values.Select(move => (move.Shard, move.From, move.To)));
        Assert.All(States(), state => Assert.Equal(RecommendationState.Executing, state));
        Assert.Equal([3L, 4L], _cluster.State.Migrations.Values.Select(move => move.Recommendation!.Value));
    }

    [Fact]
    public void No_half_starts_without_the_other()
    {
        Round(Advise, Swap(_cluster));
        Assert.Empty(_cluster.State.Migrations);
        var (away, back) = (Start(1, 1, 3), Start(3, 3, 1));
        const string refusal = "is half of a swap: the other half must start with it";
        Assert.Equal(
            $"leadership of shard 1 from node 1 to node 3 for that of shard 3 {refusal}", _cluster.Refusal(away));
        Assert.Contains(refusal, _cluster.Refusal(back));
        Assert.Contains(refusal, _cluster.Refusal(away with { Return = Start(5, 1, 3) }));
        // What one half may not, neither may.
        Assert.True(_cluster.Apply(new StartMigration(MoveKind.LeaderTransfer, 3, 3, 4, "by hand", 0)).Ok);
        Assert.Equal("shard 3 is already being moved", _cluster.Refusal(away with { Return = back }));
        Assert.Single(_cluster.State.Migrations);
        _cluster.End(1);
        Assert.True(_cluster.Apply(away with { Return = back }).Ok);
        Assert.Equal([1, 2, 3], _cluster.State.Migrations.Keys.Select(id => (int)id));
    }

    [Fact]
    public void A_shard_that_comes_with_its_bytes_is_the_other_half_all_the_same()
    {
        var away = Row(_cluster);
        away = away with
        {
            SwappedFor = new ShardId(2),
            Expected = away.Expected with { Return = new ReturnExpectation(new ShardId(2), 0.001, 0.001) },
        };
        var back = away with
        {
            Shard = new ShardId(2),
            From = away.To,
            To = away.From,
            SwappedFor = away.Shard,
            Kind = MoveKind.ReplicaMove,
        };

        Round(Automatic, away, back);

        Assert.Equal(
            [(MoveKind.LeaderTransfer, 1, 1, 2), (MoveKind.ReplicaMove, 2, 2, 1)],
            _cluster.State.Migrations.Values.Select(move => (move.Kind, move.Shard, move.From, move.To)));
        var records = _cluster.State.Recommendations.Values.ToArray();
        Assert.Equal(records.Reverse(), records.Select(record => RecommendationRules.OtherHalf(records, record)));
        Assert.Equal(
            "shard 2 from node 2 to node 1 for leadership of shard 1", RecommendationRules.Deed(records[1].Move));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void One_approval_is_for_both_and_outlives_the_controller(long named)
    {
        Round(Approve, Swap(_cluster, waitMs: MinuteMs));
        var approval = new ApproveRecommendation(
            named, _cluster.WallMs + (2 * MinuteMs), _cluster.WallMs + (60 * MinuteMs));
        Assert.True(_cluster.Apply(approval).Ok);
        Assert.All(States(), state => Assert.Equal(RecommendationState.Approved, state));
        Assert.Contains("is already approved", _cluster.Refusal(approval with { Id = 3 - named }));
        _cluster.ChangeController();
        _cluster.Decide();
        Assert.Equal([3, 1], _cluster.Round!.Snapshot.Kept.Select(kept => kept.SwappedFor!.Value.Value));
        _cluster.WallMs += MinuteMs;
        Round(Approve, Swap(_cluster));
        Assert.All(States(), state => Assert.Equal(RecommendationState.Executing, state));
        Assert.Equal(2, _cluster.State.Migrations.Count);
    }

    [Fact]
    public void An_approval_of_the_swap_is_none_for_a_shard_alone()
    {
        Round(Approve, Swap(_cluster, waitMs: MinuteMs));
        Assert.True(_cluster.Apply(new ApproveRecommendation(
            1, _cluster.WallMs + (2 * MinuteMs), _cluster.WallMs + (60 * MinuteMs))).Ok);
        Round(Approve, Row(_cluster, to: 3));
        Assert.Empty(_cluster.State.Migrations);
        Assert.Equal(RecommendationState.Proposed, _cluster.State.Recommendations[3].State);
        // Nobody proposes the swap again: both halves run out.
        _cluster.WallMs += 3 * MinuteMs;
        Round(Approve);
        Assert.Equal([RecommendationState.Expired, RecommendationState.Expired], States().Take(2));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void One_veto_keeps_both_shards(long named)
    {
        Round(Approve, Swap(_cluster, waitMs: MinuteMs));
        Assert.True(_cluster.Apply(new VetoRecommendation(named, 60)).Ok);
        Assert.All(States(), state => Assert.Equal(RecommendationState.Vetoed, state));
        _cluster.Decide();
        Assert.Equal([1, 3], _cluster.Round!.Snapshot.VetoedShards.Select(shard => shard.Value).Order());
        Assert.True(_cluster.State.Events.Values.Last().Data is { Recommendations.Count: 2, Minutes: 60 });
        // A round that has not heard of it numbers no half, and starts none.
        Round(Automatic, Swap(_cluster));
        Assert.Equal([1L, 2L], _cluster.State.Recommendations.Keys);
        Assert.Empty(_cluster.State.Migrations);
    }

    [Fact]
    public void Both_halves_have_the_verdict_on_what_they_did_together()
    {
        Begin();
        _cluster.End(1);
        _cluster.End(2);
        _cluster.Pass(16 * 60, 0.65f, s_all);
        Round(Automatic);
        var outcomes = _cluster.State.Recommendations.Values.Select(record => record.Outcome!).ToArray();
        // Shard 1 took 0.3 along, shard 3 brought 0.1.
        Assert.Equal(0.85, outcomes[0].SourcePeakWithout, 0.001);
        Assert.Equal(0.45, outcomes[0].TargetPeakWithout, 0.06);
        Assert.Equal(MoveHelp.Yes, outcomes[0].Help);
        Assert.Equal(outcomes[0], outcomes[1]);
    }

    [Fact]
    public void Where_one_half_failed_the_other_is_judged_alone()
    {
        Begin();
        _cluster.End(1, "n3 is away");
        _cluster.End(2);
        _cluster.Pass(16 * 60, 0.65f, s_all);
        Round(Automatic);
        Assert.Equal(
            [null, MoveHelp.No], _cluster.State.Recommendations.Values.Select(record => record.Outcome?.Help));
    }

    private void Begin()
    {
        // To the minute, so that the steps of the history are those of the row's times.
        _cluster.WallMs += (2 * MinuteMs) - (_cluster.WallMs % MinuteMs);
        _cluster.Decide(Automatic, Swap(_cluster));
        _cluster.Act();
    }

    private void Round(BalancingPolicy policy, params Recommendation[] rows)
    {
        _cluster.Decide(policy, rows);
        _cluster.Act();
    }

    private IEnumerable<RecommendationState> States() =>
        _cluster.State.Recommendations.Values.Select(record => record.State);

    /// <summary>Shards 1 and 3 name each other.</summary>
    private StartMigration Start(int shard, int from, int to) =>
        new(MoveKind.LeaderTransfer, shard, from, to, "why", 50)
        {
            PolicyVersion = 3,
            Recommended = new RecommendedStart(
                MoveCause.Overload, "predictive", "", Swap(_cluster)[0].Expected, [], NeedsApproval: false)
            {
                SwappedFor = 4 - shard,
            },
        };
}
