using Xunit;

namespace ShardStore.Balancer.Tests;

public class CostModelTests
{
    [Fact]
    public void Without_samples_the_fit_is_the_prior()
    {
        var model = new CostModelFit().Solve();
        Assert.Equal(CostModel.Prior.ReadCpuSeconds, model.ReadCpuSeconds, 9);
        Assert.Equal(CostModel.Prior.WriteCpuSeconds, model.WriteCpuSeconds, 9);
        Assert.Equal(0, model.SampleWeight);
    }

    [Fact]
    public void Noisy_samples_of_a_known_machine_are_learnt_within_five_percent()
    {
        var random = new Random(11);
        var fit = new CostModelFit();
        for (var i = 0; i < 2000; i++)
        {
            var (reads, writes, followed) = (random.Next(40_000), random.Next(10_000), random.Next(20_000));
            var cores = (reads * 8e-6) + (writes * 30e-6) + (followed * 12e-6) + 0.05;
            fit.Add(new CostSample(reads, writes, followed, cores * (1 + (0.05 * (random.NextDouble() - 0.5)))));
        }
        var model = fit.Solve();
        Assert.InRange(model.ReadCpuSeconds, 8e-6 * 0.95, 8e-6 * 1.05);
        Assert.InRange(model.WriteCpuSeconds, 30e-6 * 0.95, 30e-6 * 1.05);
        Assert.InRange(model.FollowerWriteCpuSeconds, 12e-6 * 0.95, 12e-6 * 1.05);
        Assert.InRange(model.IdleCores, 0.04, 0.06);
    }

    [Theory]
    [InlineData(3e-6)]
    [InlineData(25e-6)]
    public void The_cost_of_a_log_entry_is_learned_without_changing_the_prices_of_requests(double entrySeconds)
    {
        var (random, fit, withoutEntries) = (new Random(11), new CostModelFit(), new CostModelFit());
        for (var i = 0; i < 2000; i++)
        {
            var (writes, followed) = (random.Next(10_000), random.Next(20_000));
            var entries = (writes + followed) / (1 + (3 * random.NextDouble()));
            var cores = (writes * 30e-6) + (followed * 12e-6) + (entries * entrySeconds) + (0.02 * random.NextDouble());
            withoutEntries.Add(new CostSample(0, writes, followed, cores));
            fit.Add(new CostSample(0, writes, followed, cores) { LogEntriesPerSecond = entries });
        }
        var (model, plain) = (fit.Solve(), withoutEntries.Solve());
        Assert.Equal(1, model.LogEntryCpuSeconds / entrySeconds, 0.05);
        Assert.InRange(model.WritesPerLogEntry!.Value, 1.9, 2.5);
        Assert.Equal(plain, model with { LogEntryCpuSeconds = plain.LogEntryCpuSeconds, WritesPerLogEntry = null });
    }

    [Fact]
    public void Entries_that_always_hold_equally_many_writes_keep_the_assumed_cost()
    {
        var (random, fit) = (new Random(11), new CostModelFit());
        for (var i = 0; i < 500; i++)
        {
            var writes = random.Next(10_000);
            fit.Add(new CostSample(0, 0, writes, (writes * 40e-6) + (0.05 * random.NextDouble()))
            {
                LogEntriesPerSecond = writes / 2.0,
            });
        }
        Assert.Equal(CostModel.Prior.LogEntryCpuSeconds, fit.Solve().LogEntryCpuSeconds, 2e-6);
    }

    /// <summary>Over many machines whose true prices are known: the errors are neither too small nor far too large.
    /// </summary>
    [Fact]
    public void Two_standard_errors_hold_the_true_price_nineteen_times_in_twenty()
    {
        var (held, asked) = (0, 0);
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var fit = new CostModelFit();
            for (var i = 0; i < 300; i++)
            {
                var (reads, writes, followed) = (random.Next(40_000), random.Next(10_000), random.Next(20_000));
                var noise = 0.1 * Gauss.Sigmas(Math.Clamp(random.NextDouble(), 1e-9, 1 - 1e-9));
                fit.Add(new CostSample(
                    reads, writes, followed, (reads * 8e-6) + (writes * 30e-6) + (followed * 12e-6) + 0.5 + noise));
            }
            var model = fit.Solve();
            var errors = model.Errors!;
            foreach (var (value, truth, error) in new[]
            {
                (model.ReadCpuSeconds, 8e-6, errors.Read), (model.WriteCpuSeconds, 30e-6, errors.Write),
                (model.FollowerWriteCpuSeconds, 12e-6, errors.FollowerWrite), (model.IdleCores, 0.5, errors.Idle),
            })
            {
                asked++;
                held += Math.Abs(value - truth) <= 2 * error ? 1 : 0;
            }
            Assert.InRange(errors.Residual, 0.08, 0.12);
        }
        Assert.InRange((double)held / asked, 0.93, 0.975);
    }

    [Fact]
    public void What_was_never_seen_apart_has_an_error_larger_than_its_figure()
    {
        var random = new Random(4);
        var fit = new CostModelFit();
        for (var i = 0; i < 300; i++)
        {
            // Reads and writes always in the same ratio: only their sum can be known.
            var ops = random.Next(40_000);
            fit.Add(new CostSample(ops, ops, 0, (ops * 40e-6) + (0.05 * random.NextDouble())));
        }
        var model = fit.Solve();
        Assert.InRange(model.ReadCpuSeconds + model.WriteCpuSeconds, 39e-6, 41e-6);
        Assert.True(model.Errors!.Read > model.ReadCpuSeconds, $"{model.Errors}");
        Assert.True(model.Errors.FollowerWrite > model.FollowerWriteCpuSeconds, $"{model.Errors}");
        // The price of both together is another matter.
        var mixed = new ShardDemand(10_000, 10_000, 0);
        Assert.InRange(model.Errors.LeaderCores(mixed), 0.0001, 0.01 * model.LeaderCores(mixed));
    }

    /// <summary>Three nodes that stand still, and something else that runs where most writes are followed: taken as it
    /// comes, that would make a leadership relieve the node that it goes to.</summary>
    [Fact]
    public void Leading_is_never_taken_to_cost_less_than_following()
    {
        var fit = new CostModelFit();
        for (var i = 0; i < 300; i++)
        {
            fit.Add(new CostSample(20_000, 9000, 3000, 1.0));
            fit.Add(new CostSample(20_000, 6000, 6000, 1.2));
            fit.Add(new CostSample(20_000, 3000, 9000, 1.4));
        }
        var model = fit.Solve();
        Assert.True(model.WriteCpuSeconds >= model.FollowerWriteCpuSeconds, $"{model}");
        Assert.InRange(model.LeaderCores(new ShardDemand(20_000, 6000, 0)) + model.FollowerCores(new(0, 6000, 0))
            + model.IdleCores, 1.15, 1.25);
    }

    [Fact]
    public void A_handful_of_samples_has_no_errors_yet()
    {
        var fit = new CostModelFit();
        for (var i = 0; i < 8; i++)
            fit.Add(new CostSample(1000, 0, 0, 0.1));
        Assert.Null(fit.Solve().Errors);
    }

    [Fact]
    public void Ops_of_a_millisecond_are_learnt_from_a_hundred_a_second_within_a_minute()
    {
        var random = new Random(3);
        var fit = new CostModelFit();
        for (var i = 0; i < 5 * 60; i++)
        {
            var reads = 35 + (40 * random.NextDouble());
            fit.Add(new CostSample(reads, 0, 0, 0.02 + (reads * 1e-3) + (0.01 * (random.NextDouble() - 0.5))));
        }
        Assert.InRange(fit.Solve().ReadCpuSeconds, 0.9e-3, 1.1e-3);
    }

    /// <summary>Five nodes that start at once: for half a minute they compile and serve nothing.</summary>
    [Fact]
    public void What_a_node_takes_as_it_starts_is_soon_forgotten()
    {
        var random = new Random(5);
        var fit = new CostModelFit();
        for (var i = 0; i < 5 * 30; i++)
            fit.Add(new CostSample(0, 0, 0, i < 5 * 10 ? 0.3 : 0.05));
        for (var i = 0; i < 5 * 60; i++)
        {
            var reads = 10 + (40 * random.NextDouble());
            fit.Add(new CostSample(reads, 0, 0, 0.05 + (reads * 2e-3) + (0.02 * (random.NextDouble() - 0.5))));
        }
        Assert.InRange(fit.Solve().ReadCpuSeconds, 1.8e-3, 2.2e-3);
        Assert.InRange(fit.Solve().IdleCores, 0.04, 0.06);
    }

    /// <summary>As before, but all nodes are asked for the same: only chance and one node's last seconds tell what
    /// an op costs, and what the nodes took as they started would outweigh that.</summary>
    [Fact]
    public void What_a_node_takes_as_it_starts_does_not_make_ops_look_cheap_where_all_nodes_are_alike()
    {
        var random = new Random(6);
        var fit = new CostModelFit();
        for (var second = 0; second < 80; second++)
        {
            for (var node = 0; node < 3; node++)
            {
                var reads = second < 12 ? 0 : 70 + random.Next(20) + (node == 0 ? Math.Max(0, 6 * (second - 68)) : 0);
                var cores = second < 12 ? 0.3 : 0.06 + (reads * 1.5e-3) + (0.02 * (random.NextDouble() - 0.5));
                fit.Add(new CostSample(reads, 0, 0, cores));
            }
        }
        Assert.InRange(fit.Solve().ReadCpuSeconds, 1.3e-3, 1.7e-3);
    }

    [Fact]
    public void What_samples_never_show_stays_at_the_prior_and_nothing_goes_negative()
    {
        var fit = new CostModelFit();
        for (var i = 1; i <= 500; i++)
            fit.Add(new CostSample(i * 50, 0, 0, i * 50 * 5e-6));
        var model = fit.Solve();
        Assert.Equal(CostModel.Prior.WriteCpuSeconds, model.WriteCpuSeconds, 9);
        Assert.InRange(model.ReadCpuSeconds, 4.5e-6, 5.5e-6);
        Assert.True(model.IdleCores >= 0);
    }

    [Fact]
    public void Damaged_samples_are_ignored()
    {
        var fit = new CostModelFit();
        fit.Add(new CostSample(double.NaN, 0, 0, 1));
        fit.Add(new CostSample(1, -1, 0, 1));
        fit.Add(new CostSample(1, 1, 1, double.PositiveInfinity));
        Assert.Equal(0, fit.Solve().SampleWeight);
    }

    [Fact]
    public void A_new_price_is_learnt_as_old_samples_fade()
    {
        var fit = new CostModelFit(halfLifeSamples: 50);
        for (var i = 0; i < 1000; i++)
            fit.Add(new CostSample(1000 + (i % 20 * 500), 0, 0, (1000 + (i % 20 * 500)) * (i < 500 ? 5e-6 : 9e-6)));
        Assert.InRange(fit.Solve().ReadCpuSeconds, 8.5e-6, 9.5e-6);
    }
}
