using System.Text.Json;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Tests.Fakes;

namespace ShardStore.Node.Tests.Telemetry;

public sealed class HistoryLoaderTests
{
    private const int Step = 60;
    private const int Steps = 40;
    private static readonly SeriesKey s_key = new(SeriesKind.Shard, 1, LoadMetric.ReadsPerSecond);
    private readonly LoadRollups _controller = new(Step);
    private long _nowMs = 1_800_000_000_000;
    private ulong _index;

    [Fact]
    public void The_history_of_a_snapshot_is_merged_over_many_ticks_while_new_steps_arrive()
    {
        var leader = new MetaStateMachine(new DictionaryStore(), 0);
        Apply(leader, new FoundCluster("cafe", 1, 1, 1));
        for (var step = 0; step < Steps; step++)
            AddStep(leader);
        var (machine, loads) = (new MetaStateMachine(new DictionaryStore(), 0), new LoadKeeper(Step));
        var intake = new HistoryLoader(machine, loads, new HastyClock());
        machine.Changed += intake.OnChanged;

        machine.OnStoreReplaced(leader.Store, _nowMs);
        intake.Tick();
        Assert.True(loads.IsCatchingUp);
        Assert.InRange(loads.Series(s_key, Step).Values.Length, 1, 5);

        for (var tick = 0; tick < Steps; tick++)
        {
            AddStep(machine);
            intake.Tick();
        }
        Assert.False(loads.IsCatchingUp);
        Assert.Equal(2 * Steps, loads.Series(s_key, Step).Values.Count(float.IsFinite));
        Assert.Equal(_controller.Series(s_key, Step).Values, loads.Series(s_key, Step).Values);
    }

    private void AddStep(MetaStateMachine machine)
    {
        _controller.Add(s_key, _nowMs, _index);
        _nowMs += Step * 1000;
        Apply(machine, new AppendHistory(Assert.Single(_controller.TakeBatches(_nowMs))));
    }

    private void Apply(MetaStateMachine machine, MetaCommand command) => machine.Apply(
        ++_index, JsonSerializer.SerializeToUtf8Bytes(new MetaEnvelope(_nowMs, command), MetaJson.Default.MetaEnvelope),
        null);

    /// <summary>Whatever is done between two looks takes a millisecond.</summary>
    private sealed class HastyClock : IClock
    {
        public long MonotonicMicros => field += 1_000;

        public long WallMs => 0;
    }
}
