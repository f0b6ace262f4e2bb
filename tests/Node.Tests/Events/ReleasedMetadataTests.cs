using System.Text;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Overloads;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Tests.Fakes;

namespace ShardStore.Node.Tests.Events;

/// <summary>Replays the metadata log of a real three-node cluster of release 1.1.0, with moves, vetoes, a drain, policy
/// changes, alerts and overloads. Only its first load history entries are kept. The expected values are what that
/// release computes from the same entries.</summary>
public sealed class ReleasedMetadataTests
{
    private readonly MetaStateMachine _meta = new(new DictionaryStore(), 0);

    public ReleasedMetadataTests()
    {
        var index = 0UL;
        foreach (var entry in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Events", "metadata-1.1.0.ndjson")))
            _meta.Apply(++index, Encoding.UTF8.GetBytes(entry), null);
    }

    [Fact]
    public void Every_event_is_kept_with_its_fields_or_its_sentence()
    {
        var events = MetaState.Load(_meta.Store).Events.Values.ToList();
        Assert.Equal(76, events.Count);
        Assert.All(events, record => Assert.True(record.Data is not null || record.Text.Contains(' ')));
    }

    [Fact]
    public void The_overload_tally_is_the_same() => Assert.Equal(
        new OverloadCounts(1_798_271_434_000, Avoided: 0, Foreseen: 0, Missed: 2, InVain: 0),
        OverloadTally.Of(_meta.State.Events.Values)!.Counts);

    [Fact]
    public void The_load_history_is_the_same()
    {
        var history = new LoadRollups(stepSeconds: 2);
        Assert.All(_meta.ReadHistory(), batch => Assert.True(history.TryMerge(batch, out var error), error));
        Assert.Equal(35, history.Keys.Count());
        var cpu = history.Series(new SeriesKey(SeriesKind.Node, 2, LoadMetric.CpuShare), widthSeconds: 2);
        Assert.Equal((1_798_271_434_000, 12), (cpu.StartUnixMs, cpu.Values.Length));
        Assert.Equal([0.84264f, 0.49094f, 1.2748f, 0.37115f], cpu.Values[..4]);
    }
}
