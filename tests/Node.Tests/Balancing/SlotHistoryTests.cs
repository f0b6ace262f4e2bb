using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Balancing;

/// <summary>Two customers of shard 1 have neighboring slots, and take turns minute by minute.</summary>
public sealed class SlotHistoryTests
{
    private const int Early = 1000, Late = 1001, Minutes = 6;

    private readonly TestCluster _cluster = new();
    private readonly SlotHistory _node = new(seasonMs: 86_400_000);
    private readonly List<byte[]> _batches = [];

    public SlotHistoryTests() => _cluster.WallMs += 60_000 - (_cluster.WallMs % 60_000);

    [Fact]
    public void After_a_split_and_a_restart_each_child_has_the_peaks_of_its_own_slots()
    {
        for (var minute = 0; minute < Minutes; minute++)
            PassMinute(minute % 2 == 0 ? [Early] : [Late]);
        Assert.True(_cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3, 4])).Ok);
        Assert.True(_cluster.Apply(new StartReshard(ReshardKind.Split, [1], [Late], "test")).Ok);
        var half = new ChildMeasures(Bytes: 0, LoadShares: [0.5f]);
        for (var stage = ReshardStage.Copying; stage < ReshardStage.Retiring; stage++)
            Assert.True(_cluster.Apply(new AdvanceReshard(1, stage, stage + 1) { Children = [half, half] }).Ok);

        var view = _cluster.ViewOf(1);
        var restarted = new LoadKeeper(60) { Origins = view.Reshards.Origins, Map = view.Map };
        Assert.All(_batches, batch => Assert.True(restarted.TryMerge(batch, out _)));

        Assert.Equal([500, 0, 500, 0, 500, 0], OpsOf(Early));
        Assert.Equal([0, 500, 0, 500, 0, 500], OpsOf(Late));

        IEnumerable<int> OpsOf(int slot) => restarted
            .Series(new MeasureKey(SeriesKind.Shard, view.Map.ShardOfSlot(slot)!.Id, LoadMeasure.Ops), 60).Values
            .Take(Minutes).Select(ops => (int)Math.Round(ops));
    }

    [Fact]
    public void The_planner_knows_the_peak_of_a_slot_that_is_quiet_now()
    {
        PassMinute([Early]);
        PassMinute([Late]);
        _cluster.Decide();
        var peaks = _cluster.Round!.Snapshot.Shards.Single(shard => shard.Id.Value == 1).Layout!.SlotPeaks;
        Assert.Equal([0, 500, 500], peaks[(Early - 1)..(Late + 1)].Select(ops => (int)Math.Round(ops)));
    }

    [Fact]
    public void The_number_of_series_is_bounded_however_the_hot_slots_change()
    {
        for (var minute = 0; minute < 12; minute++)
            PassMinute([.. Enumerable.Range(100 * minute, 100)]);
        var count = _cluster.Loads.Keys().Count(key => key.Kind == SeriesKind.Slots);
        Assert.Equal(SlotIds.Ranges + SlotIds.HotKeptMax, count);
    }

    private void PassMinute(int[] slots)
    {
        var requests = new float[ShardMap.SlotCount];
        foreach (var slot in slots)
            requests[slot] = 500;
        _node.Add(_cluster.WallMs, requests);
        SlotSeries.Record(_cluster.Loads, _node.TakeRecent(), _cluster.WallMs);
        _cluster.Loads.Add(new(SeriesKind.Shard, 1, LoadMetric.OpsPerSecond), _cluster.WallMs, 500 * slots.Length);
        _cluster.WallMs += 60_000;
        _batches.AddRange(_cluster.Loads.TakeBatches(_cluster.WallMs));
    }
}
