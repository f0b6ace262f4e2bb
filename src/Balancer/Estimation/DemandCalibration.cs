using System.Runtime.InteropServices;

namespace ShardStore.Balancer;

/// <summary>Forecasts know steps of minutes, and decisions are about the next seconds. This holds what was expected of
/// each shard against what came, from one decision ahead to a quarter of the horizon, and so learns how far to believe
/// the forecast, the last measurements and the spread. Told the snapshot of every decision; not thread-safe.</summary>
public sealed class DemandCalibration
{
    /// <summary>Each distance that is learnt is so many times the one before.</summary>
    private const double Stride = 4;

    /// <summary>Weight of the newest measurement in the mean of the last few.</summary>
    private const double Newest = 0.25;

    private readonly ShardTable<Past> _past = new();
    private readonly List<CorrectionFit> _fits = [];
    private (double Decision, double Horizon) _seconds;
    private long _lastMs;

    /// <summary>Learns from a snapshot, and returns it with all that has been learnt.</summary>
    public ClusterSnapshot Refine(ClusterSnapshot seen, long nowMs)
    {
        if (_seconds != (seen.DecisionSeconds, seen.Policy.Triggers.HorizonMinutes * 60))
            Begin(seen);
        // After a pause, or a step of the clock, a change tells nothing of a pace.
        var follows = nowMs > _lastMs && nowMs - _lastMs < 3000 * seen.DecisionSeconds;
        _lastMs = nowMs;
        var pasts = _past.Follow(seen.Shards);
        var shards = new ShardLoad[pasts.Length];
        for (var i = 0; i < shards.Length; i++)
        {
            var now = seen.Shards[i].PresentOps;
            var past = follows && pasts[i].IsKnown ? pasts[i] : new Past(now, now, IsKnown: true);
            shards[i] = seen.Shards[i] with { Drift = new DemandDrift(now - past.Last, now - past.Mean) };
            pasts[i] = past with { Last = now, Mean = double.Lerp(past.Mean, now, Newest) };
        }
        var drifting = ImmutableCollectionsMarshal.AsImmutableArray(shards);
        foreach (var fit in _fits)
            fit.Observe(drifting, nowMs);
        return seen with { Shards = drifting, Corrections = [.. _fits.Select(fit => fit.Correction)] };
    }

    private void Begin(ClusterSnapshot seen)
    {
        _seconds = (seen.DecisionSeconds, seen.Policy.Triggers.HorizonMinutes * 60);
        _fits.Clear();
        for (var ahead = _seconds.Decision; _fits.Count == 0 || ahead < 0.3 * _seconds.Horizon; ahead *= Stride)
            _fits.Add(new CorrectionFit(ahead, _seconds.Decision));
    }

    private readonly record struct Past(double Last, double Mean, bool IsKnown);
}
