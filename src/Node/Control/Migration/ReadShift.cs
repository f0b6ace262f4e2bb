using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Control.Migration;

/// <summary>When the reads of a moving shard turn to the destination. A destination that answers well takes all of them
/// at once, a busy one takes growing shares. Each share is watched for a step, and who suffers gives the reads back.
/// </summary>
public sealed class ReadShift(MigrationTiming pace)
{
    /// <summary>Fewer reads than this would show nothing about the destination within a step.</summary>
    private const double ReadsPerSecondMin = 10;

    private int _shares;
    private long? _sinceMicros;

    /// <summary>The destination has all reads and answers, or the shard is hardly read.</summary>
    public bool IsDone { get; private set; }

    /// <summary>The share to give now, in percent, or null to wait.</summary>
    /// <param name="nowMicros">The loop's time.</param>
    /// <param name="msP99">The destination's request p99; null = not known.</param>
    /// <param name="readsPerSecond">What clients read of the shard; null = not known.</param>
    /// <param name="roundTripMs">The destination's longest link, which a healthy request may have to wait for.</param>
    public int? Look(long nowMicros, double? msP99, double? readsPerSecond, double roundTripMs = 0)
    {
        msP99 -= roundTripMs;
        if (_sinceMicros is null && readsPerSecond < ReadsPerSecondMin)
            IsDone = true;
        if (IsDone || nowMicros - _sinceMicros < pace.ReadStepMs * 1000L)
            return null;
        if (_shares > 0 && msP99 > pace.LatencyGateMsP99)
            return Give(0, nowMicros);
        if (_shares == pace.ReadPercents.Count)
        {
            IsDone = true;
            return null;
        }
        return Give(msP99 <= pace.LatencyGoodMsP99 ? pace.ReadPercents.Count : _shares + 1, nowMicros);
    }

    private int Give(int shares, long nowMicros)
    {
        _shares = shares;
        _sinceMicros = nowMicros;
        return shares == 0 ? 0 : pace.ReadPercents[shares - 1];
    }
}
