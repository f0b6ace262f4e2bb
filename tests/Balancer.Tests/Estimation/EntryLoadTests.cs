using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>Work that belongs to a node and not to its shards: that for its own clients, and that of its start.
/// </summary>
public class EntryLoadTests
{
    [Fact]
    public void Forwarding_follower_reads_and_transactions_are_priced_separately()
    {
        var (random, fit) = (new Random(1), new CostModelFit());
        for (var i = 0; i < 2000; i++)
        {
            var entry = new EntryLoad(30_000)
            {
                ForwardedPerSecond = random.Next(20_000),
                FollowerReadsPerSecond = random.Next(10_000),
                TransactionsPerSecond = random.Next(2000),
            };
            var reads = random.Next(40_000);
            var cores = (reads * 8e-6) + (entry.ForwardedPerSecond * 11e-6) + (entry.FollowerReadsPerSecond * 14e-6)
                + (entry.TransactionsPerSecond * 90e-6) + (0.05 * random.NextDouble());
            fit.Add(new CostSample(reads, 0, 0, cores) { Entry = entry });
        }
        var model = fit.Solve();
        Assert.Equal(8e-6, model.ReadCpuSeconds, 4e-7);
        Assert.Equal(11e-6, model.ForwardCpuSeconds, 5e-7);
        Assert.Equal(14e-6, model.FollowerReadCpuSeconds, 7e-7);
        Assert.Equal(90e-6, model.TransactionCpuSeconds, 4e-6);
    }

    [Fact]
    public void Reads_that_followers_serve_are_not_charged_to_the_leader()
    {
        var snapshot = new TestCluster().AddNodes(3).AddShard(0.4, [1, 2, 3])
            .ChangeShard(1, shard => shard with { Demand = shard.Demand with { FollowerReadShare = 0.75 } }).Snapshot();
        Assert.Equal(1000, CostSample.Of(snapshot).First().ReadsPerSecond, 6);
        Assert.Equal(0.1, Planner.Decide(snapshot, TestCluster.NowMs, 1).Outlooks[0].CurrentFraction, 6);
    }

    [Fact]
    public void A_peak_of_one_nodes_clients_is_forecast_although_the_shards_are_steady()
    {
        var cluster = Steady(TestCluster.Ramp(0.2, 0.9), node => node == 1);

        var decision = cluster.Decide();

        Assert.Equal(0.3, decision.Outlooks[0].CurrentFraction, 6);
        Assert.Equal(0.1, decision.Outlooks[1].Median[^1], 6);
        Assert.InRange(decision.Outlooks[0].Median[^1], 0.9, 1);
        Assert.Equal(decision.Outlooks[0].Median[^1] - 0.1, decision.Outlooks[0].Entry[^1], 6);
        var advice = Assert.Single(decision.Advice);
        Assert.Equal((AdviceKind.SpreadClients, new NodeId(1)), (advice.Kind, advice.Node));
        Assert.InRange(advice.ExcessOpsPerSecond, 1000, 2000);
    }

    [Fact]
    public void A_node_that_batches_is_expected_to_use_what_it_used_at_that_rate_before()
    {
        var learning = new CostLearning(new NodeSpeeds(), latelySamples: 7);
        for (var second = 0; second < 300; second++)
            learning.Observe(Second(second < 280 ? 8000 - (25 * second) : 1000));

        var outlook = Planner.Decide(learning.Refine(Second(1000)), TestCluster.NowMs, 1).Outlooks[0];

        Assert.Equal(CoresAt(7000), outlook.Median[^1], 0.05);

        static double CoresAt(double rate) => 0.1 + (0.008 * Math.Sqrt(rate));

        static ClusterSnapshot Second(double rate)
        {
            var peak = TestCluster.Curve(step => step < 3 ? 0.1 : 0.7);
            var cluster = new TestCluster().AddNodes(3).ChangeNode(1, node => node with
            {
                Entry = new EntryLoad(rate) { ForwardedPerSecond = rate, Forecast = peak },
                Utilization = node.Utilization with { Cpu = CoresAt(rate) },
                Used = node.Used with { CpuCores = CoresAt(rate) },
            });
            for (var id = 1; id <= 3; id++)
                cluster.AddShard(0.1, [id], TestCluster.Flat(0.1));
            return cluster.Snapshot();
        }
    }

    [Fact]
    public void Clients_that_are_already_spread_need_capacity()
    {
        var advice = Steady(TestCluster.Ramp(0.2, 0.9), _ => true).Decide().Advice;
        Assert.NotEmpty(advice);
        Assert.All(advice, each => Assert.Equal(AdviceKind.AddCapacity, each.Kind));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(TestCluster.CoresPerOp, false)]
    public void A_leadership_stays_if_its_node_would_forward_at_the_same_cost(double followerReadSeconds, bool moves)
    {
        var cluster = new TestCluster().AddNodes(3).ChangeNode(1, node => node with { Entry = new EntryLoad(9000) });
        for (var shard = 0; shard < 3; shard++)
            cluster.AddShard(0.3, [1, 2, 3], TestCluster.Flat(0.3));
        var costs = TestCluster.Costs with { FollowerReadCpuSeconds = followerReadSeconds };

        var decision = Planner.Decide(cluster.Snapshot() with { Costs = costs }, TestCluster.NowMs, 1);

        Assert.Equal(moves, decision.Recommendations.Length > 0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_starts_or_receives_a_copy_does_not_make_requests_look_free(bool isStarting)
    {
        var cluster = Busy(new TestCluster().AddNodes(4), 4, isStarting);
        for (var node = 1; node <= 3; node++)
            cluster.AddShard(0.4, [node]);
        if (!isStarting)
            cluster.InFlight.Add(new(new ShardId(1), new NodeId(1), new NodeId(4), MoveKind.AddReplica, 0));

        var costs = Learned(cluster.Snapshot()).Costs;

        Assert.True(costs.ReadCpuSeconds >= CostModel.Prior.ReadCpuSeconds, $"{costs}");
    }

    [Theory]
    [InlineData(BalancerMode.Predictive, true)]
    [InlineData(BalancerMode.Reactive, true)]
    [InlineData(BalancerMode.Reactive, false)]
    public void A_start_is_not_an_overload(BalancerMode mode, bool isStarting)
    {
        var cluster = Busy(new TestCluster { Policy = new() { Mode = mode } }.AddNodes(3), 1, isStarting)
            .AddShard(0.2, [1, 2, 3], TestCluster.Flat(0.2)).AddShard(0.1, [2, 3, 1]).AddShard(0.3, [3, 1, 2]);

        foreach (var snapshot in new[] { cluster.Snapshot(), Learned(cluster.Snapshot()) })
        {
            var decision = Planner.Decide(snapshot, TestCluster.NowMs, 1);
            Assert.Equal(isStarting, decision.Outlooks[0].BreachMsAct is null);
            Assert.True(!isStarting || decision.Recommendations.IsEmpty);
        }
    }

    [Theory]
    [InlineData(BalancerMode.Predictive, "move")]
    [InlineData(BalancerMode.Predictive, "split")]
    [InlineData(BalancerMode.Reactive, "move")]
    [InlineData(BalancerMode.Reactive, "split")]
    [InlineData(BalancerMode.Reactive, "nothing")]
    public void A_copy_is_not_an_overload(BalancerMode mode, string running)
    {
        var cluster = new TestCluster { Policy = new() { Mode = mode } }.AddNodes(4)
            .AddShard(0.2, [1, 2, 3], TestCluster.Flat(0.2)).AddShard(0.1, [2, 3, 1]).AddShard(0.3, [3, 1, 2]);
        var before = cluster.Snapshot();
        var move = new MoveInFlight(new ShardId(1), new NodeId(2), new NodeId(4), MoveKind.ReplicaMove, 0);
        var during = Busy(cluster, 1, isStarting: false).Snapshot() with
        {
            InFlight = running == "move" ? [move] : [],
            Resharding = running == "split" ? [new ShardId(2)] : [],
        };

        var decision = Planner.Decide(Learned(before, during), TestCluster.NowMs, 1);

        Assert.Equal(running != "nothing", decision.Outlooks[0].BreachMsAct is null);
    }

    private static ClusterSnapshot Learned(params ClusterSnapshot[] phases)
    {
        var learning = new CostLearning(new NodeSpeeds(), latelySamples: 7);
        foreach (var second in phases.SelectMany(phase => Enumerable.Repeat(phase, 20)))
            learning.Observe(second);
        return learning.Refine(phases[^1]);
    }

    private static TestCluster Busy(TestCluster cluster, int id, bool isStarting) =>
        cluster.ChangeNode(id, node => node with
        {
            IsStarting = isStarting,
            Utilization = node.Utilization with { Cpu = 1 },
            Used = node.Used with { CpuCores = 1 },
            RecentCpu = [.. Enumerable.Repeat(1.0, 10)],
        });

    /// <summary>Each node leads a tenth of a core, and some spend two more tenths on their clients.</summary>
    private static TestCluster Steady(QuantileForecast entryRate, Func<int, bool> hasClients)
    {
        var cluster = new TestCluster().AddNodes(3);
        for (var id = 1; id <= 3; id++)
            cluster.AddShard(0.1, [id], TestCluster.Flat(0.1));
        cluster.Policy = new BalancingPolicy { PinnedShards = [1, 2, 3] };
        foreach (var id in Enumerable.Range(1, 3).Where(hasClients))
        {
            cluster.ChangeNode(id, node => node with
            {
                Entry = new EntryLoad(2000) { CoresPerRequest = TestCluster.CoresPerOp, Forecast = entryRate },
                Utilization = node.Utilization with { Cpu = 0.3 },
                Used = node.Used with { CpuCores = 0.3 },
            });
        }
        return cluster;
    }
}
