using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Records in the metadata which slot boundaries this node's clients cross, once a day for each. On the first
/// loop.</summary>
public sealed class CrossingReporter(IClock clock, MetaGroup meta, SlotCrossings crossings)
{
    private const long PeriodMicros = 1_000_000;
    private long _nextMicros;
    private bool _isProposing;

    public void Tick(long nowMicros)
    {
        // A small shard is split in less than a period, and its cuts are checked once more when the copy ends.
        var isDue = nowMicros >= _nextMicros || meta.State.Reshards.Active is { Stage: ReshardStage.Copying };
        if (_isProposing || !isDue || meta.State.Cluster is null)
            return;
        _nextMicros = nowMicros + PeriodMicros;
        if (crossings.Take() is not [_, ..] slots || Unrecorded(slots) is not [_, ..] ranges)
            return;
        _isProposing = true;
        meta.Propose(new NoteCrossings(ranges), result =>
        {
            (_isProposing, _nextMicros) = (false, clock.MonotonicMicros + PeriodMicros);
            foreach (var (first, last) in result.Ok ? [] : ranges)
                crossings.Add(first - 1, last);
        });
    }

    private ImmutableArray<CrossedSlots> Unrecorded(List<int> slots)
    {
        var (known, nowMs) = (meta.State.Reshards.Crossings, clock.WallMs);
        var ranges = ImmutableArray.CreateBuilder<CrossedSlots>();
        foreach (var slot in slots.Where(slot => !known.WasCrossedToday(slot, nowMs)))
        {
            if (ranges.Count > 0 && ranges[^1].Last == slot - 1)
                ranges[^1] = ranges[^1] with { Last = slot };
            else
                ranges.Add(new CrossedSlots(slot, slot));
        }
        return ranges.ToImmutable();
    }
}
