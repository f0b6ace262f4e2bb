using System.Numerics.Tensors;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The requests that this node has served for each slot, by hour of the forecast season. A split that is made
/// at night must divide the load of the day. It is kept in memory only; the controller collects a coarser form
/// for the cluster's load history. Thread-safe.</summary>
public sealed class SlotHistory(long seasonMs)
{
    public const int Hours = 24;

    /// <summary>Each earlier season counts this much of the one after it.</summary>
    private const float Fading = 0.5f;

    /// <summary>Requests that nobody has collected for this long are too old to count as recent.</summary>
    private const int RecentSecondsMax = 120;

    private readonly Lock _gate = new();
    private readonly float[]?[] _requests = new float[Hours][];
    private readonly float[] _seconds = new float[Hours];
    private readonly float[] _recent = new float[ShardMap.SlotCount];
    private int _recentSeconds;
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
            if (_recentSeconds == RecentSecondsMax)
                ClearRecent();
            _recentSeconds++;
            if (requests.IsEmpty)
                return;
            TensorPrimitives.Add(_recent, requests, _recent);
            var sums = _requests[hour] ??= new float[ShardMap.SlotCount];
            TensorPrimitives.Add(sums, requests, sums);
        }
    }

    /// <summary>The rates since the last call, of the ranges that had requests and of the busiest slots.</summary>
    public SlotRate[] TakeRecent()
    {
        lock (_gate)
        {
            List<SlotRate> rates = [];
            var busiest = new PriorityQueue<int, float>(SlotIds.HotMax);
            for (var range = 0; range < SlotIds.Ranges; range++)
            {
                if (TensorPrimitives.Sum<float>(_recent.AsSpan(range * SlotIds.RangeSlots, SlotIds.RangeSlots))
                    is > 0 and var sum)
                    rates.Add(new SlotRate(range, sum / _recentSeconds));
            }
            for (var slot = 0; rates.Count > 0 && slot < _recent.Length; slot++)
            {
                if (busiest.Count < SlotIds.HotMax)
                    busiest.Enqueue(slot, _recent[slot]);
                else
                    busiest.EnqueueDequeue(slot, _recent[slot]);
            }
            foreach (var (slot, requests) in busiest.UnorderedItems.Where(each => each.Priority > 0))
                rates.Add(new SlotRate(SlotIds.OfSlot(slot), requests / _recentSeconds));
            ClearRecent();
            return [.. rates];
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

    private void ClearRecent()
    {
        Array.Clear(_recent);
        _recentSeconds = 0;
    }

    private float Rate(int hour, ShardRange range) =>
        _requests[hour] is null ? 0 : TensorPrimitives.Sum(Slots(hour, range)) / _seconds[hour];

    private ReadOnlySpan<float> Slots(int hour, ShardRange range) =>
        _requests[hour].AsSpan(range.FirstSlot..(range.LastSlot + 1));
}
