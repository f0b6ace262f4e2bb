using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Tests.Moves;

public sealed class TransferPaceTests
{
    private const double Link = 100e6;
    private readonly TransferPace _pace = new();

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 12)]
    [InlineData(50, 70)]
    public void A_copy_runs_at_full_speed_while_clients_notice_nothing(int normMs, int duringMs) =>
        Assert.All(Run(normMs, (_, _) => duringMs), rate => Assert.Equal(Link, rate));

    [Fact]
    public void Single_slow_seconds_are_noise() =>
        Assert.All(Run(normMs: 5, (second, _) => second % 2 == 0 ? 200 : 5), rate => Assert.Equal(Link, rate));

    [Fact]
    public void A_copy_that_harms_clients_stays_near_the_rate_that_they_tolerate()
    {
        var rates = Run(normMs: 5, (_, rate) => rate > 30e6 ? 80 : 5)[10..];
        Assert.InRange(rates.Average(), 20e6, 30e6);
        Assert.InRange(rates.Max(), 30e6, 38e6);
    }

    [Fact]
    public void A_copy_speeds_up_again_if_slowing_down_did_not_help()
    {
        var rates = Run(normMs: 5, (_, _) => 80);
        Assert.Equal(TransferPace.BytesPerSecondMin, rates.Min());
        Assert.All(rates[10..], rate => Assert.Equal(Link, rate));
    }

    private double[] Run(int normMs, Func<int, double, int> latencyMs)
    {
        _pace.Learn([new(1, 0), new(2, 1000 * normMs)]);
        var rates = new double[60];
        for (var second = 0; second < rates.Length; second++)
        {
            var rate = rates[second] = Math.Min(Link, _pace.BytesPerSecond);
            _pace.Adapt([new(1, 0), new(2, 1000 * latencyMs(second, rate))], rate);
        }
        return rates;
    }
}
