using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Overloads;
using ShardStore.Node.Tests.Recommendations;

namespace ShardStore.Node.Tests.Admin;

/// <summary>Overloads are counted by what was forecast, what was done and what came.</summary>
public sealed class OverloadTests
{
    private const int MinuteMs = 60_000;

    private readonly TestCluster _cluster = new();
    private readonly OverloadRecorder _recorder;

    public OverloadTests() => _recorder = new OverloadRecorder(_cluster.SourceOf(1));

    [Fact]
    public async Task One_that_nobody_forecast_is_missed()
    {
        await LiveAsync(3, 0.3f);
        await LiveAsync(4, 0.95f);
        Assert.Null(Tally());
        await LiveAsync(8, 0.3f);
        Assert.Equal((0, 0, Nodes, 0), Counts());
    }

    [Fact]
    public async Task One_that_was_forecast_and_comes_all_the_same_was_only_foreseen()
    {
        await LiveAsync(3, 0.3f);
        await CallAsync(node: 2, inMinutes: 2);
        await LiveAsync(4, 0.95f);
        await LiveAsync(8, 0.3f);
        Assert.Equal((0, 1, Nodes - 1, 0), Counts());
    }

    [Fact]
    public async Task One_that_was_forecast_and_never_comes_is_a_false_alarm_even_after_a_move()
    {
        await LiveAsync(3, 0.3f);
        await CallAsync(node: 1, inMinutes: 3);
        await CallAsync(node: 2, inMinutes: 3);
        Transfer();
        await LiveAsync(3, 0.3f);
        Assert.Null(Tally());
        await LiveAsync(6, 0.3f);
        Assert.Equal((0, 0, 0, 2), Counts());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_totals_are_stored_once_the_upgrade_is_finalized(bool isFinalized)
    {
        if (isFinalized)
            Assert.True(_cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3, 4])).Ok);
        await LiveAsync(3, 0.3f);
        Transfer();
        await LiveAsync(4, 0.95f);
        await LiveAsync(8, 0.3f);
        var totals = _recorder.Tally!.Totals!;
        Assert.Equal((1, Nodes * 240.0), (totals.LeaderTransfers, totals.OverLimit.Measured));
        Assert.Equal(isFinalized ? totals : null, Tally()!.Totals);

        var successor = new OverloadRecorder(_cluster.SourceOf(1));
        await LiveAsync(1, 0.3f, successor);
        Assert.Equal(isFinalized, totals == successor.Tally!.Totals);
    }

    [Fact]
    public async Task The_next_controller_counts_on_but_not_what_it_finds()
    {
        await LiveAsync(3, 0.3f);
        await CallAsync(node: 2, inMinutes: 1);
        await LiveAsync(6, 0.3f);
        var since = Tally()!.SinceMs;
        await LiveAsync(2, 0.95f);
        var successor = new OverloadRecorder(_cluster.SourceOf(1));
        await LiveAsync(2, 0.95f, successor);
        await LiveAsync(8, 0.3f, successor);
        Assert.Equal((0, 0, 0, 1), Counts());
        await CallAsync(node: 2, inMinutes: 1, successor);
        await LiveAsync(6, 0.3f, successor);
        Assert.Equal((0, 0, 0, 2), Counts());
        Assert.Equal(since, Tally()!.SinceMs);
    }

    [Fact]
    public async Task The_tally_outlives_the_event_that_it_was_told_with()
    {
        await LiveAsync(3, 0.3f);
        await CallAsync(node: 2, inMinutes: 1);
        await LiveAsync(6, 0.3f);
        for (var round = 0; round < 30; round++)
        {
            for (var i = 0; i < 40; i++)
                _cluster.Apply(new RecordEvent("note", "something else"));
            await LiveAsync(1, 0.3f);
        }
        Assert.Equal((0, 0, 0, 1), Counts());
    }

    private static int Nodes => TestCluster.Nodes;

    private void Transfer()
    {
        var move = _cluster.Apply(
            new StartMigration(MoveKind.LeaderTransfer, 1, 1, 2, "test", 0) { PolicyVersion = 0 });
        Assert.True(move.Ok, move.Error);
        _cluster.End(_cluster.State.Migrations.Keys.Single());
    }

    private async Task LiveAsync(int minutes, float cpuShare, OverloadRecorder? recorder = null)
    {
        for (var minute = 0; minute < minutes; minute++)
        {
            _cluster.Pass(MinuteMs / 1000, cpuShare, 1, 2, 3, 4);
            _cluster.Decide();
            foreach (var node in Enumerable.Range(1, Nodes))
                _cluster.Foresee(node, outlook => outlook with { BreachMsP50 = null, BreachMsAct = null });
            await (recorder ?? _recorder).LookAsync(CancellationToken.None);
        }
    }

    /// <summary>A round that forecasts an overload.</summary>
    private async Task CallAsync(int node, int inMinutes, OverloadRecorder? recorder = null)
    {
        var dueMs = _cluster.WallMs + (inMinutes * MinuteMs);
        _cluster.Foresee(node, outlook => outlook with { BreachMsP50 = dueMs, BreachMsAct = dueMs });
        await (recorder ?? _recorder).LookAsync(CancellationToken.None);
    }

    private OverloadTally? Tally() => OverloadTally.Of(_cluster.State.Events.Values);

    private (int Avoided, int Foreseen, int Missed, int InVain) Counts() =>
        Tally() is { } tally ? (tally.Avoided, tally.Foreseen, tally.Missed, tally.InVain) : default;
}
