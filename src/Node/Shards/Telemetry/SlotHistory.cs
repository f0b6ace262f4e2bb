using System.Numerics.Tensors;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The requests that this node has served for each slot, by hour of the forecast season. A split that is made
/// at night must divide the load of the day. It is kept in memory only. Thread-safe.</summary>
public sealed class SlotHistory(long seasonMs)
{
    public const int Hours = 24;

    /// <summary>Each earlier season counts this much of the one after it.</summary>
    private const float Fading = 0.5f;
    private readonly Lock _gate = new();
    private readonly float[]?[] _requests = new float[Hours][];
    private readonly float[] _seconds = new float[Hours];
    private int _hour = -1;

    public static int HourOf(long unixMs, long seasonMs) => (int)(unixMs % seasonMs * Hours / seasonMs);

    /// <summary>Adds one second.</summary>
    /// <param name="unixMs">When it ended.</param>
    /// <param name="requests">By slot; empty if there were none.</param>
    public void Add(long unixMs, ReadOnlySpan<float> requests)
    {
        var hour = HourOf(unixMs, seasonMs);
        lock (_gate)
        {
            if (hour != _hour)
            {
                TensorPrimitives.Multiply(_requests[hour], Fading, _requests[hour]);
                (_seconds[hour], _hour) = (Fading * _seconds[hour], hour);
            }
            _seconds[hour]++;
            if (requests.IsEmpty)
                return;
            var sums = _requests[hour] ??= new float[ShardMap.SlotCount];
            TensorPrimitives.Add(sums, requests, sums);
        }
    }

    /// <summary>Requests per second for a range of slots, in each hour.</summary>
    public float[] ByHour(ShardRange range)
    {
        lock (_gate)
            return [.. Enumerable.Range(0, Hours).Select(hour => Rate(hour, range))];
    }

    /// <summary>The relative load of each slot of a range. An hour counts by the square of its load, so that the peaks
    /// decide.</summary>
    public float[] BySlot(ShardRange range)
    {
        var loads = new float[range.LastSlot - range.FirstSlot + 1];
        lock (_gate)
        {
            for (var hour = 0; hour < Hours; hour++)
            {
                if (Rate(hour, range) is > 0 and var rate)
                    TensorPrimitives.MultiplyAdd(Slots(hour, range), rate / _seconds[hour], loads, loads);
            }
        }
        return loads;
    }

    private float Rate(int hour, ShardRange range) =>
        _requests[hour] is null ? 0 : TensorPrimitives.Sum(Slots(hour, range)) / _seconds[hour];

    private ReadOnlySpan<float> Slots(int hour, ShardRange range) =>
        _requests[hour].AsSpan(range.FirstSlot..(range.LastSlot + 1));
}
