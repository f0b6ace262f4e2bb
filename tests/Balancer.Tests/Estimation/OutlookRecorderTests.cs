using Xunit;

namespace ShardStore.Balancer.Tests.Estimation;

public sealed class OutlookRecorderTests
{
    private const long StepMs = 300_000;

    private readonly OutlookRecorder _recorder = new();

    [Fact]
    public void An_outlook_is_compared_with_what_follows_and_with_the_use_at_its_time()
    {
        var record = Enumerable.Range(0, 20).Select(step => Observe(step, [])).ToArray()[^1];

        var (lead, comparisons, error, presentError, coverage) = record.Accuracy!;
        Assert.Equal((900, 17, 1), (lead, comparisons, coverage));
        Assert.Equal((0, 0.03), (Math.Round(error, 6), Math.Round(presentError, 6)));
        Assert.Equal((12, TestCluster.NowMs + (8 * StepMs)), (record.Used.Length, record.StartMs));
    }

    [Fact]
    public void An_outlook_that_a_move_has_overtaken_is_not_scored()
    {
        var move = new FinishedMove(new(9), new(1), new(2), MoveKind.ReplicaMove, TestCluster.NowMs + StepMs);

        Assert.All(Enumerable.Range(0, 5), step => Assert.Null(Observe(step, step > 0 ? [move] : []).Accuracy));
    }

    /// <summary>The disk fills by a hundredth in each step.</summary>
    private OutlookRecord Observe(int step, FinishedMove[] moves)
    {
        var cluster = new TestCluster().AddNodes(2).AddShard(0.1, [1], TestCluster.Flat(0.1))
            .ChangeNode(1, node => node with
            {
                Capacity = new(0, 0, 1e9, 0),
                Used = new(0, 0, 1e8 + (1e7 * step), 0),
                Growth = new(0, 0, 1e7 / 300, 0),
            });
        var (snapshot, nowMs) = (cluster.Snapshot(), TestCluster.NowMs + (step * StepMs));
        var outlooks = Planner.Decide(snapshot, nowMs, seed: 1).Outlooks;
        return _recorder.Observe(snapshot with { RecentMoves = [.. moves] }, outlooks, nowMs)[
            (new NodeId(1), Resource.DiskSpace)];
    }
}
