using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer;

/// <summary>Fits a <see cref="CostModel"/> online: least squares of node CPU on reads, writes, what a leader pays for a
/// write beyond what a follower does, a constant, and the three kinds of work in an <see cref="EntryLoad"/>.
/// All are ≥ 0, and a ridge pulls them towards the prior, so that a direction no sample has shown keeps its prior.
/// A leader does what a follower does, and more: by samples alone leading could look cheaper than following where few
/// nodes stand still for hours, and leaderships went to full nodes.
/// Old samples fade, so a new build or machine is learnt; those of the first minutes fade soonest, since a
/// process that starts compiles, which no demand explains. For the same reason a node that serves next to nothing has
/// little say: where all others are asked for the same, it alone would tell idle work from the price of an op. Holds an
/// 8×8 matrix, whatever the number of samples.
/// Solved by coordinate descent, which keeps coefficients from going negative. Errors are those of ridge regression
/// with the residual's variance (Hoerl and Kennard 1970, sec. 4).</summary>
/// <param name="halfLifeSamples">Samples after which one counts half. While there were fewer than four times as many it
/// is a quarter of them.</param>
public sealed class CostModelFit(double halfLifeSamples = 2000)
{
    private const int Terms = 7;

    /// <summary>The rate of log entries follows that of the writes closely, and would make their prices uncertain. It
    /// is therefore part only of a second solution, from which only its own price is taken.</summary>
    private const int LogEntryTerm = Terms;
    private const int AllTerms = Terms + 1;

    private const int SweepsMax = 1000;

    private const double HalfLifeParts = 4;

    /// <summary>A shorter memory tells prices from noise no more.</summary>
    private const double HalfLifeMin = 50;

    /// <summary>Of the mean of all samples: who serves less than that counts in proportion.</summary>
    private const double FullSayShare = 0.25;

    /// <summary>Of a sample without any load, which still tells what a node takes by itself.</summary>
    private const double SayMin = 0.05;

    /// <summary>Pull of the prior on the costs of an op and on the idle cores, in samples of unit load. So weak that
    /// it decides only where the samples leave a direction open (no reads seen yet, reads and writes always in the same
    /// ratio): a few seconds at a hundred ops a second outweigh it, so that ops of a millisecond are learnt too.
    /// </summary>
    private static readonly double[] s_priorPull = [3e-6, 3e-6, 3e-6, 3e-3, 3e-6, 3e-6, 3e-6];

    /// <summary>Ops/s that bring a coefficient's feature to about one, so that the ridge treats all terms alike.
    /// </summary>
    private const double OpsScale = 10_000;

    private readonly double[,] _products = new double[AllTerms, AllTerms];
    private readonly double[] _targets = new double[AllTerms];
    private FadingSum _writesPerLogEntry;
    private double _targetSquares;
    private (double Load, double Samples) _served;
    private double _weight;
    private double _squaredWeights;
    private long _samples;

    /// <summary>Ignores a sample that is not finite or negative: a counter that was reset must not bend the model.
    /// </summary>
    public void Add(CostSample sample)
    {
        double[] features =
        [
            sample.ReadsPerSecond / OpsScale, sample.LeaderWritesPerSecond / OpsScale,
            (sample.LeaderWritesPerSecond + sample.FollowerWritesPerSecond) / OpsScale, 1,
            sample.Entry.ForwardedPerSecond / OpsScale, sample.Entry.FollowerReadsPerSecond / OpsScale,
            sample.Entry.TransactionsPerSecond / OpsScale, sample.LogEntriesPerSecond / OpsScale,
        ];
        if (!double.IsFinite(sample.CpuCores) || sample.CpuCores < 0 || sample.FollowerWritesPerSecond < 0
            || Array.Exists(features, value => !double.IsFinite(value) || value < 0))
        {
            return;
        }
        _samples++;
        var fade = Math.Pow(0.5, 1 / Math.Min(halfLifeSamples, Math.Max(HalfLifeMin, _samples / HalfLifeParts)));
        var load = features[0] + features[2] + features[4] + features[5];
        _served = ((_served.Load * fade) + load, (_served.Samples * fade) + 1);
        var say = SayOf(load);
        _weight = (_weight * fade) + say;
        _squaredWeights = (_squaredWeights * fade * fade) + (say * say);
        _targetSquares = (_targetSquares * fade) + (say * sample.CpuCores * sample.CpuCores);
        if (features[2] > 0 && features[LogEntryTerm] > 0)
            _writesPerLogEntry.Add(features[2], features[LogEntryTerm]);
        for (var row = 0; row < AllTerms; row++)
        {
            _targets[row] = (_targets[row] * fade) + (say * features[row] * sample.CpuCores);
            for (var column = 0; column < AllTerms; column++)
                _products[row, column] = (_products[row, column] * fade) + (say * features[row] * features[column]);
        }
    }

    public CostModel Solve()
    {
        var prior = CostModel.Prior;
        double[] start =
        [
            prior.ReadCpuSeconds * OpsScale, (prior.WriteCpuSeconds - prior.FollowerWriteCpuSeconds) * OpsScale,
            prior.FollowerWriteCpuSeconds * OpsScale, prior.IdleCores, prior.ForwardCpuSeconds * OpsScale,
            prior.FollowerReadCpuSeconds * OpsScale, prior.TransactionCpuSeconds * OpsScale,
        ];
        var solved = Descend(start, s_priorPull);
        var errors = ErrorsOf(solved);
        return new CostModel
        {
            ReadCpuSeconds = solved[0] / OpsScale,
            WriteCpuSeconds = (solved[1] + solved[2]) / OpsScale,
            FollowerWriteCpuSeconds = solved[2] / OpsScale,
            IdleCores = solved[3],
            ForwardCpuSeconds = solved[4] / OpsScale,
            FollowerReadCpuSeconds = solved[5] / OpsScale,
            TransactionCpuSeconds = solved[6] / OpsScale,
            LogEntryCpuSeconds = LogEntryPrice(start, errors),
            WritesPerLogEntry = _writesPerLogEntry.Ratio,
            SampleWeight = _weight,
            Errors = errors,
        };
    }

    /// <summary>The prior counts as a measurement whose standard error is its own value.</summary>
    private double LogEntryPrice(double[] start, CostErrors? errors)
    {
        var prior = CostModel.Prior.LogEntryCpuSeconds;
        if (errors is null || _writesPerLogEntry.Ratio is null)
            return prior;
        var pull = Math.Max(s_priorPull[0], Math.Pow(errors.Residual / (prior * OpsScale), 2));
        return Descend([.. start, prior * OpsScale], [.. s_priorPull, pull])[LogEntryTerm] / OpsScale;
    }

    private double SayOf(double load)
    {
        var full = FullSayShare * _served.Load / _served.Samples;
        return full > 0 ? SayMin + ((1 - SayMin) * Math.Min(1, load / full)) : SayMin;
    }

    private CostErrors? ErrorsOf(double[] solved)
    {
        if (_weight <= 2 * Terms)
            return null;
        var variance = SquaresLeft(solved) / (_weight - Terms);
        // Samples that count less add less noise, too: with all alike this is 1.
        var ofMeans = variance * _squaredWeights / _weight;
        Span<double> factor = stackalloc double[Terms * Terms];
        for (var row = 0; row < Terms; row++)
        {
            for (var column = 0; column < Terms; column++)
                factor[(row * Terms) + column] = _products[row, column] + (row == column ? s_priorPull[row] : 0);
        }
        if (!SmallCholesky.TryFactor(factor, Terms))
            return null;
        var inverse = new double[Terms, Terms];
        Span<double> side = stackalloc double[Terms];
        for (var column = 0; column < Terms; column++)
        {
            side.Clear();
            side[column] = 1;
            SmallCholesky.Substitute(factor, side);
            for (var row = 0; row < Terms; row++)
                inverse[row, column] = ofMeans * side[row];
        }
        // A leader's write is the sum of two terms.
        var write = inverse[1, 1] + inverse[2, 2] + (2 * inverse[1, 2]);
        return new CostErrors(
            Math.Sqrt(inverse[0, 0]) / OpsScale, Math.Sqrt(write) / OpsScale, Math.Sqrt(inverse[2, 2]) / OpsScale,
            Math.Sqrt(inverse[3, 3]), Math.Sqrt(variance))
        {
            ReadWriteCovariance = (inverse[0, 1] + inverse[0, 2]) / (OpsScale * OpsScale),
            Forward = Math.Sqrt(inverse[4, 4]) / OpsScale,
            FollowerRead = Math.Sqrt(inverse[5, 5]) / OpsScale,
            Transaction = Math.Sqrt(inverse[6, 6]) / OpsScale,
        };
    }

    /// <summary>Sum of the squares that the coefficients leave of the samples, older ones faded.</summary>
    private double SquaresLeft(double[] solved)
    {
        var left = _targetSquares;
        for (var row = 0; row < Terms; row++)
        {
            left -= 2 * solved[row] * _targets[row];
            for (var column = 0; column < Terms; column++)
                left += solved[row] * _products[row, column] * solved[column];
        }
        return Math.Max(0, left);
    }

    private double[] Descend(double[] prior, double[] pull)
    {
        var x = (double[])prior.Clone();
        for (var sweep = 0; sweep < SweepsMax; sweep++)
        {
            var moved = 0.0;
            for (var i = 0; i < x.Length; i++)
            {
                var rest = _targets[i] + (pull[i] * prior[i]);
                for (var j = 0; j < x.Length; j++)
                    rest -= j == i ? 0 : _products[i, j] * x[j];
                var next = Math.Max(0, rest / (_products[i, i] + pull[i]));
                moved = Math.Max(moved, Math.Abs(next - x[i]));
                x[i] = next;
            }
            if (moved < 1e-9)
                break;
        }
        return x;
    }
}
