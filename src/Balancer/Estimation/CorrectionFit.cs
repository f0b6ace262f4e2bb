using System.Collections.Immutable;
using System.Numerics.Tensors;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer;

/// <summary>
/// Learns the <see cref="DemandCorrection"/> of one distance over all shards: its weights by ridge regression towards
/// the defaults, its spread from the errors e that these weights had made beforehand. With expected sigmas σ, Σe² ÷ Σσ²
/// tells how large errors are, and (Σe)² ÷ Σe² how much they go together: it is that of ρ (Σσ)² + (1 − ρ) Σσ² and Σσ².
/// </summary>
internal sealed class CorrectionFit(double aheadSeconds, double decisionSeconds)
{
    private const int Terms = 4;

    /// <summary>Of what was known, at each comparison: about the last 500 count.</summary>
    private const double Kept = 0.998;

    /// <summary>So many are believed to have gone as forecasts promise; and the same for the weights.</summary>
    private const double PriorComparisons = 3;
    private const double Ridge = 0.5;

    /// <summary>A comparison with larger errors counts as one with these.</summary>
    private const double SigmasMax = 5;

    private static readonly DemandCorrection s_prior = new(0);

    private readonly ShardTable<Expected> _expected = new();
    private readonly ForecastReader _reader = new([-0.5 * decisionSeconds, aheadSeconds - (0.5 * decisionSeconds)]);
    private readonly double[] _products = new double[Terms * Terms];
    private readonly double[] _targets = new double[Terms];
    private (double Each, double Together) _errors;
    private (double Each, double Together) _doubts;
    private double _comparisons;
    private long _expectedMs;

    public DemandCorrection Correction { get; private set; } = new(aheadSeconds);

    public void Observe(ImmutableArray<ShardLoad> shards, long nowMs)
    {
        var seconds = (nowMs - _expectedMs) / 1000.0;
        if (seconds >= 0 && seconds < aheadSeconds - (0.5 * decisionSeconds))
            return;
        var expected = _expected.Follow(shards);
        if (seconds > 0 && seconds < 2 * aheadSeconds && TryCompare(shards, expected))
            Solve();
        _expectedMs = nowMs;
        Span<DemandSigns> signs = stackalloc DemandSigns[2];
        for (var i = 0; i < expected.Length; i++)
            expected[i] = _reader.TryRead(shards[i], signs) ? new Expected(signs[1], shards[i].Drift) : default;
    }

    private bool TryCompare(ImmutableArray<ShardLoad> shards, ReadOnlySpan<Expected> expected)
    {
        double errors = 0, error = 0, doubts = 0, doubt = 0;
        for (var i = 0; i < expected.Length; i++)
        {
            var (signs, drift) = expected[i];
            var off = signs.Doubt > 0 ? shards[i].PresentOps - Correction.Median(signs, drift) : 0;
            (errors, error) = (errors + (off * off), error + off);
            (doubts, doubt) = (doubts + (signs.Doubt * signs.Doubt), doubt + signs.Doubt);
        }
        if (doubts <= 0)
            return false;
        // A busy hour counts no more than a calm one, and the jump with which clients begin no more than a few.
        var unit = 1 / Math.Max(doubts, errors / (SigmasMax * SigmasMax));
        _comparisons = (Kept * _comparisons) + 1;
        _errors = ((Kept * _errors.Each) + (unit * errors), (Kept * _errors.Together) + (unit * error * error));
        _doubts = ((Kept * _doubts.Each) + (unit * doubts), (Kept * _doubts.Together) + (unit * doubt * doubt));
        TensorPrimitives.Multiply(_products, Kept, _products);
        TensorPrimitives.Multiply(_targets, Kept, _targets);
        for (var i = 0; i < expected.Length; i++)
        {
            if (expected[i].Signs.Doubt > 0)
                Add(expected[i], shards[i].PresentOps, unit);
        }
        return true;
    }

    private void Add(Expected was, double came, double weight)
    {
        ReadOnlySpan<double> terms = [was.Signs.Course, was.Signs.Return, was.Drift.SinceLast, was.Drift.SinceMean];
        var off = came - s_prior.Median(was.Signs, default);
        for (var row = 0; row < Terms; row++)
        {
            _targets[row] += weight * terms[row] * off;
            for (var column = 0; column < Terms; column++)
                _products[(row * Terms) + column] += weight * terms[row] * terms[column];
        }
    }

    private void Solve()
    {
        Span<double> factor = [.. _products];
        Span<double> weights = [.. _targets];
        for (var i = 0; i < Terms; i++)
            factor[(i * Terms) + i] += Ridge;
        if (!SmallCholesky.TryFactor(factor, Terms))
            return;
        SmallCholesky.Substitute(factor, weights);
        var known = _comparisons / (_comparisons + PriorComparisons);
        var correlation = _errors.Each > 0 && _doubts.Together > _doubts.Each
            ? ((_errors.Together / _errors.Each) - 1) / ((_doubts.Together / _doubts.Each) - 1)
            : 0;
        Correction = new DemandCorrection(aheadSeconds)
        {
            Course = s_prior.Course + weights[0],
            Return = s_prior.Return + weights[1],
            Drift = new DemandDrift(weights[2], weights[3]),
            Spread = Math.Sqrt((_errors.Each + PriorComparisons) / (_doubts.Each + PriorComparisons)),
            Correlation = double.Lerp(s_prior.Correlation, Math.Clamp(correlation, 0, 1), known),
        };
    }

    private readonly record struct Expected(DemandSigns Signs, DemandDrift Drift);
}
