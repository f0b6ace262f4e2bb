using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Balancing;

/// <summary>A new cluster without any history, whose first node is asked for ever more: real telemetry, forecasts and
/// planner, second by second.</summary>
[Trait("Category", Categories.Slow)]
public class FirstMinutesTests
{
    private const double CoresPerOp = 0.005;
    private const double IdleCores = 0.2;
    private const double NodeCores = 2;

    /// <summary>Seconds before the load changes.</summary>
    private const int QuietSeconds = 30;
    private const int RoundSeconds = 2;

    [Theory]
    [InlineData(10, 1)]
    [InlineData(10, 2)]
    [InlineData(10, 3)]
    [InlineData(300, 1)]
    [InlineData(300, 2)]
    public void Load_that_triples_in_three_minutes_moves_before_the_node_is_full(int stepSeconds, int seed)
    {
        var first = FirstMove(stepSeconds, seed, noise: 0.05, second => 0.3 + (0.6 * Math.Min(1, second / 180.0)));
        Assert.InRange(first, 30, 140);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(300)]
    public void Where_the_clock_stands_in_a_step_does_not_change_when_a_climb_moves(int stepSeconds)
    {
        int[] firsts = [.. Enumerable.Range(0, 6).Select(sixth => FirstMove(
            stepSeconds, seed: 1, noise: 0.01, second => 0.3 + (0.6 * Math.Min(1, second / 180.0)), 50 * sixth))];
        Assert.True(firsts.Max() - firsts.Min() <= RoundSeconds && firsts.Max() <= 140, string.Join(' ', firsts));
    }

    [Fact]
    public void Load_that_triples_in_a_minute_does_too() =>
        Assert.InRange(FirstMove(10, 1, noise: 0.05, second => 0.3 + (0.6 * Math.Min(1, second / 60.0))), 20, 48);

    [Theory]
    [InlineData(0.02)]
    [InlineData(0.2)]
    public void Noise_moves_nothing(double noise) =>
        Assert.Equal(int.MaxValue, FirstMove(10, 1, noise, _ => 0.55));

    [Fact]
    public void A_jump_that_leaves_room_moves_nothing() =>
        Assert.Equal(int.MaxValue, FirstMove(10, 1, noise: 0.05, second => second < 60 ? 0.2 : 0.6));

    [Fact]
    public void A_short_spike_moves_nothing() =>
        Assert.Equal(int.MaxValue, FirstMove(10, 1, noise: 0.05, second => second is >= 60 and < 64 ? 0.95 : 0.3));

    [Fact]
    public void A_climb_that_stays_far_from_full_moves_nothing() =>
        Assert.Equal(int.MaxValue, FirstMove(10, 1, noise: 0.05, second => 0.15 + (0.2 * Math.Min(1, second / 180.0))));

    [Fact]
    public void Whoever_asks_for_a_forecast_gets_it_before_the_first_step_is_over()
    {
        var cluster = new FirstMinutes(stepSeconds: 300, seed: 1, noise: 0.05);
        for (var second = 0; second < 90; second++)
            cluster.Live(0.3 + (0.003 * second));
        var round = cluster.Decide();
        Assert.Equal(TestCluster.Shards, round.Forecasts.Series.Count);
        var climbing = round.ForecastOf(cluster.HotShards[0])!;
        Assert.Equal((EarlyForecast.MethodName, ForecastState.Ok), (climbing.Method, climbing.State));
        // The planner was given the same numbers, and so is who asks for the node's.
        var planned = round.Snapshot.Shards.Single(shard => shard.Id.Value == cluster.HotShards[0]).Forecast!;
        Assert.Equal(climbing.Values, planned.Values);
        Assert.InRange(planned.AgeSeconds, 0, 300);
        Assert.InRange(round.Decision.Outlooks.Single(outlook => outlook.Node.Value == 1).Probability, 0.1, 1);
    }

    /// <summary>Real loads fall back about as often as they climb on, however long one looks ahead.</summary>
    [Fact]
    public void A_climb_that_may_end_below_the_limit_is_no_certain_overload()
    {
        var cluster = new FirstMinutes(stepSeconds: 300, seed: 1, noise: 0.02);
        for (var second = 0; second < 90; second++)
            cluster.Live(0.3 + (0.0035 * second));
        var outlook = cluster.Decide().Decision.Outlooks.Single(outlook => outlook.Node.Value == 1);
        Assert.InRange(outlook.Probability, 0.1, 0.5);
        Assert.InRange(outlook.PeakFraction, 0.6, outlook.Threshold);
        Assert.Null(outlook.BreachMsAct);
    }

    [Theory]
    [InlineData(4, 10)]
    [InlineData(1, 1)]
    public void An_announced_sale_is_prepared_shortly_before_it_begins(int shards, int minutes)
    {
        var cluster = new FirstMinutes(stepSeconds: 300, seed: 1, noise: 0.05);
        var factor = 1 + (3.0 * cluster.HotShards.Length / shards);
        var startMs = cluster.Announce(cluster.HotShards[..shards], inSeconds: 200, minutes, factor);
        var second = 0;
        do
        {
            cluster.Live(0.3);
        }
        while (++second < 200 && !(second % 10 == 0 && cluster.Moves(cluster.Decide())));
        Assert.InRange(second, 140, 170);
        var outlook = cluster.Decide().Decision.Outlooks.Single(outlook => outlook.Node.Value == 1);
        Assert.InRange(outlook.BreachMsP50!.Value, startMs - 1, startMs + 1);
        Assert.InRange(outlook.Median[^1], 0.25, 0.35);
    }

    [Fact]
    public void A_sale_in_progress_is_not_multiplied_again_and_ends_as_announced()
    {
        var cluster = new FirstMinutes(stepSeconds: 300, seed: 1, noise: 0.05);
        cluster.Announce(cluster.HotShards, inSeconds: 60, minutes: 5, factor: 3);
        for (var second = 0; second < 90; second++)
            cluster.Live(second < 60 ? 0.3 : 0.7);
        var outlook = cluster.Decide().Decision.Outlooks.Single(outlook => outlook.Node.Value == 1);
        Assert.InRange(outlook.Median[0], 0.65, 0.75);
        Assert.InRange(outlook.Median[3], 0.25, 0.35);
    }

    /// <summary>Seconds after the quiet ones at which a move begins; the largest number if none does within the minutes
    /// in which there is no history.</summary>
    private static int FirstMove(int stepSeconds, int seed, double noise, Func<int, double> share, int lateSeconds = 0)
    {
        var cluster = new FirstMinutes(stepSeconds, seed, noise, lateSeconds);
        for (var second = -QuietSeconds; second < 400; second++)
        {
            cluster.Live(share(Math.Max(0, second)));
            if (second % RoundSeconds == 0 && cluster.Moves(cluster.Decide()))
                return second;
        }
        return int.MaxValue;
    }

    private sealed class FirstMinutes
    {
        private readonly TestCluster _cluster = new();
        private readonly BalancerService _balancer;
        private readonly Random _random;
        private readonly double _noise;

        public FirstMinutes(int stepSeconds, int seed, double noise, int lateSeconds = 0)
        {
            _cluster.WallMs += lateSeconds * 1_000;
            (_random, _noise) = (new Random(seed), noise);
            var loads = new LoadKeeper(stepSeconds);
            var snapshots = new SnapshotBuilder(_cluster.Telemetry, loads);
            _balancer = new BalancerService(
                loads, new DemandSeries(loads, seasonSteps: 1), TestCluster.ModelsOf(new DemandForecaster([])),
                snapshots, _cluster.Telemetry);
            // So many that each alone is light enough to go.
            _cluster.Apply(new ReportLeaders([.. _cluster.State.Shards.Values
                .Where(shard => shard.Replicas.Any(replica => replica.Node == 1))
                .Select(shard => new LeaderReport(shard.Id, Node: 1, Term: 4))]));
        }

        public int[] HotShards => [.. LedBy(1)];

        public long Announce(int[] shards, int inSeconds, int minutes, double factor)
        {
            var start = DateTimeOffset.FromUnixTimeSeconds((_cluster.WallMs / 1000) + inSeconds);
            var sale = new UsageEvent { Name = "sale", Start = $"{start:s}Z", Minutes = minutes, Factor = factor };
            _balancer.DefaultPolicy = BalancingPolicy.Default with
            {
                Profiles = [new UsageProfile { Shards = [.. shards], Events = [sale] }],
            };
            return start.ToUnixTimeMilliseconds();
        }

        public ControllerRound Decide() =>
            _balancer.Decide(_cluster.ViewOf(1), _cluster.MonotonicMicros / 1000, _cluster.WallMs);

        /// <summary>The first node leads more than its share, so there are always moves for evenness.</summary>
        public bool Moves(ControllerRound round) => _balancer.Due(_cluster.ViewOf(1), round).OfType<StartMigration>()
            .Any(start => !start.Recommended!.Cause.IsForEvenness());

        /// <summary>A second in which the first node is that full; the others are at a fifth.</summary>
        public void Live(double share)
        {
            _cluster.MonotonicMicros += 1_000_000;
            _cluster.WallMs += 1_000;
            for (var node = 1; node <= TestCluster.Nodes; node++)
                Hear(node, node == 1 ? share : 0.2);
            _balancer.AddSamples(_cluster.ViewOf(1), _cluster.MonotonicMicros / 1000, _cluster.WallMs);
        }

        private IEnumerable<int> LedBy(int node) =>
            _cluster.State.Shards.Values.Where(shard => shard.LeaderNode == node).Select(shard => shard.Id);

        private void Hear(int node, double share)
        {
            var led = LedBy(node).ToArray();
            var ops = ((share * NodeCores) - IdleCores) / CoresPerOp / led.Length;
            var demands = led.Select(shard =>
            {
                var asked = ops * (1 + (_noise * ((2 * _random.NextDouble()) - 1)));
                return new ShardStore.Node.Shards.Telemetry.ShardDemand(shard, (float)asked, 0)
                {
                    CpuMicrosPerSecond = (float)(asked * CoresPerOp * 1e6),
                };
            }).ToArray();
            var cores = IdleCores + (CoresPerOp * demands.Sum(demand => demand.ReadsPerSecond));
            var used = new NodeUtilization(node, (uint)(_cluster.MonotonicMicros / 1_000_000))
            {
                CpuShare = (float)(cores / NodeCores),
            };
            _cluster.Telemetry.Accept(
                new UtilizationBlock(used, 0, demands), direct: true, _cluster.MonotonicMicros / 1000);
        }
    }
}
