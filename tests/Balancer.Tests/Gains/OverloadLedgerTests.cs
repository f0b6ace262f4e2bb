using ShardStore.Balancer.Gains;
using Xunit;

namespace ShardStore.Balancer.Tests.Gains;

/// <summary>Node 1 leads shard 1, and has led shard 2 too until it was moved to node 2.</summary>
public sealed class OverloadLedgerTests
{
    private const long RoundMs = 10_000;
    private const double Low = 0.1, High = 0.6;

    private readonly OverloadLedger _ledger = new(stepMs: 60_000);
    private readonly List<OverloadEnd?> _ends = [];
    private readonly List<FinishedMove> _moves = [];
    private long _nowMs = TestCluster.NowMs;

    [Theory]
    [InlineData(MoveCause.ForecastOverload)]
    [InlineData(MoveCause.EvenLeaders)]
    public void A_peak_that_only_the_move_has_made_harmless_is_avoided(MoveCause cause)
    {
        Move(cause);
        Live(minutes: 1, Low);
        Live(minutes: 3, High);
        Live(minutes: 6, Low);
        Assert.Equal([OverloadEnd.Avoided], _ends);
        Assert.Equal(new OverloadSeconds(0, 180), _ledger.OverCapacity);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(MoveCause.Drain)]
    [InlineData(MoveCause.Repair)]
    public void A_move_that_would_have_been_made_anyway_is_not_credited(MoveCause? cause)
    {
        Move(cause);
        Live(minutes: 1, Low);
        Live(minutes: 3, High);
        Live(minutes: 6, Low);
        Assert.Equal((0, default), (_ends.Count, _ledger.OverLimit));
    }

    [Fact]
    public void An_overload_that_a_move_has_cut_short_was_not_avoided()
    {
        Live(minutes: 1, Low);
        Round(High);
        Move(MoveCause.Overload);
        Live(minutes: 3, High);
        Live(minutes: 6, Low);
        Assert.Equal([OverloadEnd.Missed], _ends);
        Assert.Equal(new OverloadSeconds(10, 190), _ledger.OverCapacity);
    }

    [Fact]
    public void A_permanent_rise_is_counted_once()
    {
        Move(MoveCause.ForecastOverload);
        Live(minutes: 1, Low);
        Live(minutes: 200, High);
        Assert.Equal([OverloadEnd.Avoided], _ends);
    }

    private void Move(MoveCause? cause) =>
        _moves.Add(new(new(2), new(1), new(2), MoveKind.LeaderTransfer, _nowMs) { Cause = cause });

    private void Live(int minutes, double cores)
    {
        for (var round = 0; round < minutes * 60_000 / RoundMs; round++)
            Round(cores);
    }

    private void Round(double cores)
    {
        _nowMs += RoundMs;
        var cluster = new TestCluster().AddNodes(3).AddShard(cores, [1, 2, 3])
            .AddShard(cores, _moves.Count > 0 ? [2, 1, 3] : [1, 2, 3]);
        _ledger.Observe(cluster.Snapshot(), [], _moves, _nowMs);
        foreach (var ended in _ledger.Ended(_nowMs))
        {
            _ends.Add(ended.End);
            _ledger.Forget(ended.Node);
        }
    }
}
