using ShardStore.Balancer.Forecasting;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Forecasting;

/// <summary>What is taken for a climb, over many seeds.</summary>
[Trait("Category", Categories.Slow)]
public class LoadClimbTests
{
    private const int Seeds = 500;

    [Theory]
    [InlineData(0)]
    [InlineData(0.03)]
    [InlineData(0.1)]
    [InlineData(0.3)]
    public void Noise_does_not_climb(double noise)
        => Assert.InRange(ShareFound(random => FirstMinutes.Steady(random, noise)), 0, 0.005);

    [Fact]
    public void A_jump_is_no_climb_whenever_it_comes()
    {
        for (var at = 1; at < FirstMinutes.Count; at++)
            Assert.InRange(ShareFound(random => FirstMinutes.Jump(random, 0.05, at)), 0, 0.01);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(8)]
    public void A_spike_is_no_climb_whenever_it_comes(int length)
    {
        for (var at = 0; at < FirstMinutes.Count; at++)
            Assert.InRange(ShareFound(random => FirstMinutes.Spike(random, 0.05, at, length)), 0, 0.01);
    }

    [Theory]
    [InlineData(60, 30)]
    [InlineData(60, 50)]
    [InlineData(180, 60)]
    [InlineData(180, 150)]
    public void A_climb_is_found_long_before_it_is_over(double lasts, double since)
        => Assert.InRange(ShareFound(random => FirstMinutes.Climb(random, 0.03, lasts, since)), 0.9, 1);

    /// <summary>Clients begin, and then ask for ever more.</summary>
    [Fact]
    public void A_climb_is_found_behind_a_jump()
        => Assert.InRange(
            ShareFound(random =>
            {
                var load = FirstMinutes.Climb(random, 0.03, lasts: 180, since: 60);
                load.AsSpan(0, 8).Clear();
                return load;
            }), 0.8, 1);

    [Theory]
    [InlineData(30)]
    [InlineData(60)]
    [InlineData(180)]
    public void A_climb_that_is_over_is_known_to_be_within_a_minute(double lasts)
        => Assert.InRange(ShareFound(random => FirstMinutes.Climb(random, 0.05, lasts, lasts + 50)), 0, 0.03);

    [Fact]
    public void A_climb_is_as_steep_and_as_old_as_it_was_made()
    {
        var climb = LoadClimb.Find(FirstMinutes.Climb(new Random(1), 0, lasts: 100, since: 60))!.Value;
        // Twice a hundred in twenty samples.
        Assert.Equal(10, climb.PerSample, 0.5);
        Assert.InRange(climb.Samples, 11, 12);
        Assert.InRange(climb.Level, 210, 220);
        Assert.InRange(climb.Noise, 0, 2);
    }

    [Fact]
    public void A_fall_is_no_climb()
        => Assert.Null(LoadClimb.Find([.. ClimbTimes(-1).Select(load => 400 + load)]));

    [Theory]
    [InlineData(1e-30)]
    [InlineData(1e30)]
    public void The_unit_of_a_load_does_not_matter(double unit) => Assert.NotNull(LoadClimb.Find(ClimbTimes(unit)));

    [Fact]
    public void Under_a_minute_nothing_is_said()
    {
        for (var count = 0; count < LoadClimb.SamplesMin; count++)
            Assert.Null(LoadClimb.Find([.. Enumerable.Range(0, count).Select(i => (double)i)]));
    }

    private static double[] ClimbTimes(double unit)
        => [.. FirstMinutes.Climb(new Random(1), 0.02, lasts: 100, since: 60).Select(load => load * unit)];

    private static double ShareFound(Func<Random, double[]> load)
        => Enumerable.Range(0, Seeds).Count(seed => LoadClimb.Find(load(new Random(seed))) is not null)
            / (double)Seeds;
}
