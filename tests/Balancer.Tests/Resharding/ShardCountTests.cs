using Xunit;

namespace ShardStore.Balancer.Tests;

public class ShardCountTests
{
    private const int Slots = 16_384;

    [Theory]
    [InlineData(3, 3, 3)]
    [InlineData(3, 4, 12)]
    [InlineData(3, 5, 15)]
    [InlineData(3, 6, 6)]
    [InlineData(3, 9, 9)]
    [InlineData(1, 3, 3)]
    [InlineData(12, 6, 12)]
    [InlineData(48, 24, 48)]
    public void Shards_are_split_only_until_every_node_can_lead_an_even_share(int shards, int nodes, int expected)
    {
        var bounds = Settle(EvenBounds(shards), nodes, each => Cluster(each, nodes, cores: 0.15 * nodes));
        Assert.Equal(expected, bounds.Count - 1);
        var widths = bounds.Zip(bounds.Skip(1), (first, next) => next - first).ToList();
        Assert.InRange(widths.Max() - widths.Min(), 0, 3);
    }

    [Fact]
    public void Noise_in_the_measured_load_does_not_change_the_pieces()
    {
        var random = new Random(1);
        var bounds = Settle(EvenBounds(3), 9, each => Enumerable.Range(1, each.Count - 1).Aggregate(
            Cluster(each, nodes: 9, cores: 1.5),
            (cluster, id) => cluster.ChangeShard(id, shard => shard with
            {
                AttributedCpuCores = TestCluster.Costs.LeaderCores(shard.Demand) * (0.9 + (0.2 * random.NextDouble())),
            })));
        Assert.Equal(9, bounds.Count - 1);
    }

    [Theory]
    [InlineData(1.7, false)]
    [InlineData(4, true)]
    public void A_shard_with_an_even_share_of_the_requests_is_split_if_they_cost_much_more(double cost, bool splits)
    {
        var cluster = Cluster(EvenBounds(9), nodes: 9, cores: 1)
            .ChangeShard(4, shard => shard with { AttributedCpuCores = cost / 9 })
            .ChangeNode(4, node => node with
            {
                Used = node.Used with { CpuCores = cost / 9 },
                Utilization = node.Utilization with { Cpu = cost / 9 },
            });
        Assert.Equal(splits, cluster.Decide().Reshards.Length > 0);
    }

    [Theory]
    [InlineData(24e6, 4)]
    [InlineData(24e9, 3)]
    public void Little_data_is_split_for_a_new_node_if_the_nodes_are_small(double maxMemory, int shards)
    {
        var bounds = Settle(EvenBounds(3), 4, each => Enumerable.Range(1, 4).Aggregate(
            Cluster(each, nodes: 4, cores: 0.03, bytes: 24e6),
            (cluster, id) => cluster.ChangeNode(
                id, node => node with { Capacity = node.Capacity with { MaxMemoryBytes = maxMemory } })));
        Assert.Equal(shards, bounds.Count - 1);
    }

    [Fact]
    public void An_idle_cluster_is_not_split_for_new_nodes_unless_it_has_much_data()
    {
        Assert.Empty(Cluster(EvenBounds(3), nodes: 4, cores: 0.03).Decide().Reshards);
        var bounds = Settle(EvenBounds(3), 4, each => Cluster(each, nodes: 4, cores: 0.03, bytes: 6e9));
        Assert.Equal(4, bounds.Count - 1);
    }

    [Theory]
    [InlineData(0.4, 3)]
    [InlineData(0.6, 6)]
    [InlineData(0.7, 3)]
    public void Shards_are_halved_if_only_halves_fit_on_the_survivors_of_a_failure(double nodeLoad, int expected) =>
        Assert.Equal(expected, Settle(EvenBounds(3), 3, each => Cluster(each, nodes: 3, 3 * nodeLoad)).Count - 1);

    /// <summary>Each node uses 70% of its CPU, and half of that as a follower. A survivor then needs 88%.</summary>
    [Fact]
    public void A_survivor_does_not_pay_again_for_the_writes_that_it_has_followed() =>
        Assert.Empty(Cluster(EvenBounds(3), nodes: 3, cores: 1.05, isWritten: true).Decide().Reshards);

    [Theory]
    [InlineData(4500, 0)]
    [InlineData(3000, 3)]
    public void Shards_are_not_split_for_their_load_if_their_leaders_gather_on_one_node(double entryRate, int splits)
    {
        var cluster = Cluster(EvenBounds(3), nodes: 9, cores: 0.5)
            .ChangeNode(1, node => node with { Entry = new EntryLoad(entryRate) });
        Assert.Equal(splits, cluster.Decide().Reshards.Length);
    }

    [Fact]
    public void No_shard_is_split_for_its_load_while_a_node_is_starting() => Assert.Empty(
        Cluster(EvenBounds(3), nodes: 9, cores: 1).ChangeNode(9, node => node with { IsStarting = true }).Decide()
            .Reshards);

    [Fact]
    public void A_piece_is_measured_before_the_next_split()
    {
        var cluster = Cluster(EvenBounds(3), nodes: 9, cores: 1)
            .ChangeShard(1, shard => shard with { Layout = shard.Layout! with { AgeSeconds = 2 } });
        Assert.Empty(cluster.Decide().Reshards);
    }

    [Theory]
    [InlineData(8, 1)]
    [InlineData(1, 0)]
    public void A_shard_is_split_before_it_outgrows_its_event_loop_if_the_node_has_others(int loops, int splits)
    {
        var cluster = Cluster(EvenBounds(24), nodes: 3, cores: 2.4)
            .ChangeShard(5, shard => shard with { Forecast = TestCluster.Ramp(0.1, 1.5) });
        for (var id = 1; id <= 3; id++)
            cluster.ChangeNode(id, node => node with { CapacityCores = 8, Loops = loops });
        Assert.Equal(
            Enumerable.Repeat((ReshardCause.Overload, 5, 2), splits),
            cluster.Decide().Reshards.Select(split => (split.Cause, split.Shards[0].Value, split.Cuts.Length)));
    }

    [Theory]
    [InlineData(12, 0.4, 1e8, 0)]
    [InlineData(12, 0.55, 1e8, 2)]
    [InlineData(12, 1.5, 1e8, 4)]
    [InlineData(12, 1.5, 15e9, 0)]
    [InlineData(3, 1.5, 1e8, 0)]
    [InlineData(48, 1.5, 1e8, 0)]
    public void A_shard_is_split_after_a_burst_if_that_is_cheaper_than_the_next_one(
        int shards, double burstCores, double bytes, int pieces)
    {
        var cluster = Cluster(EvenBounds(shards), nodes: 3, cores: 0.3, shards * bytes);
        cluster = cluster.ChangeShard(2, shard => shard with
        {
            Forecast = TestCluster.Ramp(0.3 / shards, 0.3 / shards),
            Layout = shard.Layout! with
            {
                SlotLoads = [.. Enumerable.Repeat(1f, shard.Layout.Slots)],
                PeakOpsPerSecond = shard.Demand.OpsPerSecond * burstCores / (0.3 / shards),
            },
        });
        var splits = cluster.Decide().Reshards.Where(split => split.Explanation.Contains("burst")).ToList();
        Assert.Equal(pieces, splits.Sum(split => split.Cuts.Length + 1));
        Assert.All(splits, split => Assert.Equal(2, split.Shards[0].Value));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(1.0, true)]
    [InlineData(0.05, false)]
    public void A_burst_of_cheaper_requests_counts_for_less(double? relativeCost, bool isSplit)
    {
        const double secondsPerRequest = 1e-4;
        var cluster = Cluster(EvenBounds(12), nodes: 3, cores: 0.3, bytes: 12e8).ChangeShard(2, shard => shard with
        {
            Forecast = TestCluster.Ramp(0.025, 0.025),
            ExecutionCpuSeconds = secondsPerRequest,
            Layout = shard.Layout! with
            {
                SlotLoads = [.. Enumerable.Repeat(1f, shard.Layout.Slots)],
                PeakOpsPerSecond = 60 * shard.Demand.OpsPerSecond,
                PeakExecutionCores = 60 * shard.Demand.OpsPerSecond * secondsPerRequest * relativeCost,
            },
        });
        Assert.Equal(isSplit, cluster.Decide().Reshards.Any(split => split.Explanation.Contains("burst")));
    }

    [Fact]
    public void A_shard_that_is_slow_to_copy_is_split_while_the_cluster_has_few()
    {
        var splits = Cluster(EvenBounds(3), nodes: 3, cores: 0.03, bytes: 12e9).Decide().Reshards;
        Assert.Equal([ReshardCause.Size, ReshardCause.Size, ReshardCause.Size], splits.Select(split => split.Cause));
        Assert.Empty(Cluster(EvenBounds(12), nodes: 3, cores: 0.03, bytes: 48e9).Decide().Reshards);
    }

    [Fact]
    public void A_cluster_with_many_shards_and_writes_is_advised_to_merge_them()
    {
        var merges = Cluster(EvenBounds(48), nodes: 3, cores: 0.6, isWritten: true).Decide().Reshards;
        Assert.NotEmpty(merges);
        Assert.All(merges, merge => Assert.Equal((ReshardCause.Surplus, true), (merge.Cause, merge.NeedsApproval)));
        Assert.Equal(
            "The cluster has 48 shards, and 12 would be enough. With that many, its writes would need an estimated "
            + "0.19 cores less. Shards 1 and 2 are adjacent and small enough to merge.",
            merges.Single(merge => merge.Shards[0].Value == 1).Explanation);
        Assert.Empty(Cluster(EvenBounds(48), nodes: 3, cores: 0.6).Decide().Reshards);
        Assert.Empty(Cluster(EvenBounds(48), nodes: 3, cores: 0.05, isWritten: true).Decide().Reshards);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1.0)]
    [InlineData(1.01)]
    public void Merges_save_nothing_if_writes_are_too_far_apart_to_share_an_entry(double? writesPerLogEntry)
    {
        var cluster = Cluster(EvenBounds(48), nodes: 3, cores: 0.6, isWritten: true);
        cluster.WritesPerLogEntry = writesPerLogEntry;
        Assert.Empty(cluster.Decide().Reshards);
    }

    [Fact]
    public void The_entries_of_a_few_shards_are_predicted_from_those_of_many()
    {
        var (many, few) = (Entries(shards: 48), Entries(shards: 3));
        var snapshot = Cluster(EvenBounds(48), nodes: 3, cores: 0.6, isWritten: true).Snapshot();

        var batching = new WriteBatching(
            snapshot.Shards, new CostModel { LogEntryCpuSeconds = 1, WritesPerLogEntry = 6000 / many });

        Assert.Equal(1, 48 * batching.Cores(6000 / 48.0) / many, 0.001);
        Assert.Equal(1, 3 * batching.Cores(6000 / 3.0) / few, 0.05);

        // 6,000 writes per second for ten seconds, on a loop that makes 250 iterations per second.
        static double Entries(int shards)
        {
            var random = new Random(1);
            return Enumerable.Range(0, 60_000).Select(_ => (random.Next(shards), random.Next(2500))).Distinct().Count()
                / 10.0;
        }
    }

    [Fact]
    public void The_pieces_of_a_shard_with_large_entries_cost_more_than_the_whole()
    {
        var snapshot = Cluster(EvenBounds(1), nodes: 3, cores: 0.6, isWritten: true).Snapshot();
        var parent = snapshot.Shards[0] with { AttributedCpuCores = 0.6 };
        var batching = new WriteBatching([parent], TestCluster.Costs with { WritesPerLogEntry = 20 });

        var pieces = ShardPieces.OfBytes(parent.Layout!, 2).Children(parent, firstId: 2);

        // Each half still has an entry in each of the 300 iterations per second.
        Assert.Equal(0.609, pieces.Sum(piece => batching.Charge(piece, parent).AttributedCpuCores!.Value), 3);
    }

    [Fact]
    public void Approved_merges_come_to_rest_without_a_split()
    {
        var bounds = Settle(EvenBounds(48), 3, each => Cluster(each, nodes: 3, cores: 0.6, isWritten: true));
        Assert.InRange(bounds.Count - 1, 12, 24);
    }

    [Fact]
    public void A_merge_that_needs_approval_does_not_start_by_itself()
    {
        var snapshot = Cluster(EvenBounds(48), nodes: 3, cores: 0.6, isWritten: true).Snapshot();
        Assert.Null(Planner.DueWithReshard(snapshot, TestCluster.NowMs, 1, PredictiveParts.All).Reshard);
    }

    [Fact]
    public void The_advice_names_the_commands_that_keep_an_overloaded_shard_whole()
    {
        var decision = Cluster(EvenBounds(1), nodes: 3, cores: 1.5).ChangeShard(1, shard => shard with
        {
            Layout = shard.Layout! with { CrossedCuts = [.. Enumerable.Range(0, Slots).Select(slot => slot > 9)] },
        }).Decide();
        Assert.Empty(decision.Reshards);
        Assert.Contains(
            decision.Advice, advice => advice.Text.EndsWith("`ctl split 1 --force`.", StringComparison.Ordinal));
    }

    private static List<int> EvenBounds(int shards) =>
        [.. Enumerable.Range(0, shards + 1).Select(shard => shard * Slots / shards)];

    /// <summary>Carries out the first proposal until there is none. All of them must be of one kind.</summary>
    private static List<int> Settle(List<int> bounds, int nodes, Func<List<int>, TestCluster> clusterOf)
    {
        var kinds = new HashSet<ReshardKind>();
        for (var step = 0; clusterOf(bounds).Decide().Reshards is [var first, ..]; step++)
        {
            Assert.InRange(step, 0, 16 * nodes);
            kinds.Add(first.Kind);
            bounds = first.Kind == ReshardKind.Split
                ? [.. bounds.Concat(first.Cuts).Order()]
                : [.. bounds.Where((_, index) => index != first.Shards[0].Value)];
        }
        Assert.InRange(kinds.Count, 0, 1);
        return bounds;
    }

    /// <summary>Load and data are even over the slots, and leaders take turns.</summary>
    private static TestCluster Cluster(
        List<int> bounds, int nodes, double cores, double bytes = 1e7, bool isWritten = false)
    {
        var cluster = new TestCluster { Policy = new() { Splits = SplitMode.Automatic } }.AddNodes(nodes);
        cluster.WritesPerLogEntry = 1.25;
        for (var i = 0; i < bounds.Count - 1; i++)
        {
            var layout = new ShardLayout(bounds[i], bounds[i + 1] - 1) { Root = i + 1 };
            var share = (double)(bounds[i + 1] - bounds[i]) / Slots;
            cluster.AddShard(
                share * cores, [1 + (i % nodes), 1 + ((i + 1) % nodes), 1 + ((i + 2) % nodes)],
                TestCluster.Flat(share * cores));
            cluster.ChangeShard(i + 1, shard => shard with
            {
                Layout = layout,
                SizeBytes = (long)(share * bytes),
                Demand = isWritten ? new ShardDemand(0, shard.Demand.ReadsPerSecond, 0) : shard.Demand,
            });
        }
        return cluster;
    }
}
