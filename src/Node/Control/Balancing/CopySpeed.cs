using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Learns how fast shards are copied from the migrations in the metadata, so a new controller knows it too.
/// </summary>
internal sealed class CopySpeed(Func<int, ShardDemand?> demandOf)
{
    /// <summary>The time of a smaller move is mostly that of its other stages.</summary>
    private const long BytesMin = 256L << 20;

    private const int MovesMax = 5;

    private readonly Queue<double> _rates = new();
    private long _seenMs;
    private double? _limit;

    /// <summary>The median of the last moves under the policy's present limit, or null. A shard's size and writes are
    /// those at the first call after its move.</summary>
    public double? Observe(IEnumerable<MigrationRecord> migrations, double bytesPerSecondMax, long policySetMs)
    {
        if (bytesPerSecondMax != _limit)
            _rates.Clear();
        _limit = bytesPerSecondMax;
        var moves = migrations.Where(move => move is { Stage: MigrationStage.Done, Bytes: >= BytesMin }
            && move.StartedMs >= policySetMs && move.EndedMs > Math.Max(_seenMs, move.StartedMs));
        foreach (var move in moves.OrderBy(move => move.EndedMs).ToArray())
        {
            // The planner knows only the live size of a shard, although its files also hold dead records.
            var demand = demandOf(move.Shard).GetValueOrDefault();
            var bytes = demand.SizeBytes > 0 ? Math.Clamp(demand.SizeBytes, move.Bytes / 4, move.Bytes) : move.Bytes;
            var written = demand.WritesPerSecond > 0 ? demand.BytesInPerSecond : 0;
            _rates.Enqueue((1000.0 * bytes / (move.EndedMs - move.StartedMs)) + written);
            if (_rates.Count > MovesMax)
                _rates.Dequeue();
            _seenMs = move.EndedMs;
        }
        return _rates.Count == 0 ? null : _rates.Order().ElementAt((_rates.Count - 1) / 2);
    }
}
