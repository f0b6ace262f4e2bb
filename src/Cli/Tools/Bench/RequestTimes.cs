namespace ShardStore.Cli.Tools.Bench;

/// <summary>When a connection's requests are due under a rate that changes. The next one is due once the rate since the
/// last one adds up to a whole request, so a connection with almost no load does not sleep through its rise.</summary>
/// <param name="rateAt">The connection's requests per second at a time.</param>
/// <param name="endS">Nothing is due from then on.</param>
/// <param name="phase">The part of a request that is missing at the start, so that connections take turns.</param>
internal sealed class RequestTimes(Func<double, double> rateAt, double endS, double phase)
{
    /// <summary>The rate is taken as constant for so long.</summary>
    private const double PieceSeconds = 0.05;

    private double _at;
    private double _missing = phase;

    /// <summary>Returns the end if there is no further request.</summary>
    public double Next()
    {
        while (_at < endS)
        {
            var rate = rateAt(_at);
            if (rate > 0 && rate * PieceSeconds >= _missing)
            {
                _at += _missing / rate;
                _missing = 1;
                return _at;
            }
            _missing -= rate * PieceSeconds;
            _at += PieceSeconds;
        }
        return endS;
    }
}
