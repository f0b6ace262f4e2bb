using System.Numerics.Tensors;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Finds the steps whose load has no precedent in the history and is already over, such as that of a bulk
/// load. A forecaster would take the newest of them for a new level, and the balancer would prepare for an overload
/// that never comes. The history keeps them, so a spike that recurs has a precedent.</summary>
/// <param name="loads">The history.</param>
/// <param name="key">The series.</param>
/// <param name="fresh">Its newest steps.</param>
internal sealed class EndedSpikes(LoadKeeper loads, MeasureKey key, LoadSeries fresh)
{
    /// <summary>A spike is this many times as high as all earlier steps, and as the load after it.</summary>
    private const double FactorMin = 1.5;

    private const int PresentSeconds = 10;

    private float? _highest;
    private int _counted;

    /// <param name="at">The position in the fresh steps, which must not fall from one call to the next.</param>
    /// <param name="previous">The step before it.</param>
    public bool Contains(int at, double previous)
    {
        var value = fresh.Values[at];
        if (!(value > FactorMin * previous))
            return false;
        var (precedent, after) = (HighestBefore(at), at + 1 < fresh.Values.Length ? fresh.Values[at + 1] : Present());
        return value > FactorMin * Math.Max(precedent, after) && after <= FactorMin * precedent;
    }

    private static float Highest(ReadOnlySpan<float> values) =>
        values.IsEmpty ? 0 : float.MaxNumber(0, TensorPrimitives.MaxNumber(values));

    private float HighestBefore(int at)
    {
        if (_highest is null)
        {
            var all = loads.Series(key, fresh.StepSeconds);
            var earlier = (fresh.StartUnixMs - all.StartUnixMs) / (1000L * fresh.StepSeconds);
            _highest = Highest(all.Values.AsSpan(0, (int)Math.Clamp(earlier, 0, all.Values.Length)));
        }
        (_highest, _counted) = (Math.Max(_highest.Value, Highest(fresh.Values.AsSpan(_counted..at))), at);
        return _highest.Value;
    }

    /// <summary>It is NaN on a node that is not the controller.</summary>
    private float Present() =>
        loads.Series(key, 1, PresentSeconds).Values.Where(float.IsFinite).DefaultIfEmpty(float.NaN).Average();
}
