using System.Globalization;
using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>Overloads that no single move relieves. "70/35:124" is a shard that takes 70% of a core as leader and 35%
/// as follower, on nodes 1, 2 and 4, with the leader first.</summary>
public class ReliefChainTests
{
    private const double Limit = 0.8;
    private const string NeedsRoom = "70/14:123 50/10:412 60/12:321";

    [Theory]
    [InlineData("abcC", "250/0:123 10/0:214 10/0:412 10/0:412 10/0:412")]
    [InlineData("abcc", "70/35:124 60/30:142 10/5:321")]
    [InlineData("abcc", "60/30:142 10/5:312 60/30:214")]
    [InlineData("abcc", NeedsRoom)]
    [InlineData("abbcc", "60/12:421 50/10:134 60/12:315 40/8:215 30/6:531")]
    [InlineData("aaaa", "30/15:421 40/20:341 70/35:213")]
    public void A_chain_relieves_the_node_without_a_higher_peak_or_advice(string zones, string shards)
    {
        var cluster = Cluster(zones, shards);
        var before = cluster.Peak;

        Assert.True(cluster.Settle());

        Assert.InRange(cluster.Peak, 0, Limit);
        Assert.InRange(cluster.HighestCaused, 0, before);
        Assert.Empty(cluster.Advice);
    }

    [Theory]
    [InlineData(true, 400)]
    [InlineData(false, 100)]
    public void Planted_solutions_are_found(bool hasFewShards, int clusters)
    {
        var (unsolved, overshot) = (new List<int>(), new List<int>());
        foreach (var seed in Enumerable.Range(5000, clusters))
        {
            var cluster = PlantedRelief.Draw(seed, hasFewShards, SplitMode.Off);
            var before = cluster.Peak;
            Assert.True(cluster.Settle(), $"seed {seed} does not come to rest");
            unsolved.AddRange(cluster.Peak > Limit ? [seed] : []);
            overshot.AddRange(cluster.HighestCaused > before + 1e-9 ? [seed] : []);
        }
        Assert.True(unsolved.Count <= clusters / 100, $"unsolved seeds: {string.Join(' ', unsolved)}");
        Assert.Empty(overshot);
    }

    [Fact]
    public void Splits_cause_few_copies_where_moves_would_do()
    {
        var (whole, split) = (Copies(SplitMode.Off), Copies(SplitMode.Automatic));

        Assert.InRange(split, 0, 1.25 * whole);

        static int Copies(SplitMode splits) => Enumerable.Range(0, 20).Sum(seed =>
        {
            var cluster = PlantedRelief.Draw(seed, hasFewShards: true, splits);
            Assert.True(cluster.Settle());
            Assert.InRange(cluster.Peak, 0, Limit);
            return cluster.Moves.Count(row => row.Kind == MoveKind.ReplicaMove);
        });
    }

    [Fact]
    public void A_step_that_makes_room_is_explained_by_the_node_that_it_relieves()
    {
        var first = Cluster("abcc", NeedsRoom).Decide().Recommendations[0];

        Assert.Equal((MoveCause.Overload, 4), (first.Cause, first.From.Value));
        Assert.Matches(
            @"^n1 is over its CPU limit of 80 %\. Transferring the leadership of shard 2 to n2 makes room on n4 for "
            + @"shard \d\. This chain of \d moves relieves n1, and lowers its expected peak from \d+ % to \d+ %\.$",
            first.Explanation);
    }

    [Fact]
    public void A_chain_ends_before_a_forecast_overload_begins()
    {
        var cluster = Cluster("abcc", NeedsRoom);
        var peaks = cluster.Snapshot.Shards.Select(shard => TestCluster.Costs.LeaderCores(shard.Demand)).ToArray();
        cluster.Snapshot = Placements.Remeasure(cluster.Snapshot with
        {
            Shards = [.. cluster.Snapshot.Shards.Zip(peaks, (shard, peak) => shard with
            {
                Demand = new(shard.Demand.ReadsPerSecond / 2, shard.Demand.WritesPerSecond / 2, 0),
                Forecast = TestCluster.Curve(step => step < 4 ? peak / 2 : peak),
            })],
        });

        var decision = cluster.Decide();

        var first = decision.Recommendations.Single(row => row.Cause.IsForLoad());
        Assert.Equal(MoveCause.ForecastOverload, first.Cause);
        Assert.InRange(first.ExecuteAtMs, TestCluster.NowMs, first.BreachMsAct!.Value - 60_000);
        Assert.Empty(decision.Advice);
    }

    [Fact]
    public void A_chain_makes_room_for_stored_bytes()
    {
        // The shard on n1 would fill either other node, unless one of them first gives its own away.
        var cluster = new TestCluster().AddNodes(3);
        foreach (var (id, bytes, room) in new[] { (1, 0.9e9, 1e9), (2, 0.3e9, 1.2e9), (3, 0.3e9, 0.8e9) })
        {
            cluster.AddShard(0.01, [id]).ChangeShard(id, shard => shard with { SizeBytes = (long)bytes });
            cluster.ChangeNode(id, node => node with
            {
                Used = node.Used with { DiskBytes = bytes },
                Utilization = node.Utilization with { Disk = bytes / room },
                Capacity = node.Capacity with { DiskBytes = room },
            });
        }

        var first = cluster.Decide().Recommendations.Single();

        Assert.Equal((2, Resource.DiskSpace), (first.Shard.Value, first.Expected.Resource));
    }

    [Fact]
    public void A_vetoed_shard_is_no_step_of_a_chain()
    {
        var cluster = Cluster("abcc", NeedsRoom);
        cluster.Snapshot = cluster.Snapshot with { VetoedShards = [new(2)] };

        Assert.True(cluster.Settle());

        Assert.DoesNotContain(cluster.Moves, row => row.Shard.Value == 2);
    }

    /// <summary>Here, a running move closes a distance from the fair share that a deliberate move excuses.</summary>
    [Fact]
    public void Evening_out_comes_to_rest_beside_a_deliberate_move() =>
        Assert.True(PlantedRelief.Draw(13, hasFewShards: true, SplitMode.Off).Settle());

    /// <param name="zones">A capital letter is a node with four cores.</param>
    private static OverloadedCluster Cluster(string zones, string shards) => new(
        zones.ToLowerInvariant(), [.. zones.Select(zone => char.IsUpper(zone) ? 4.0 : 1)],
        [.. shards.Split(' ').Select(shard => shard.Split('/', ':')).Select(parts => new DrawnShard(
            Cores(parts[0]), Cores(parts[1]), [.. parts[2].Select(node => node - '0')]))],
        SplitMode.Off);

    private static double Cores(string percent) => double.Parse(percent, CultureInfo.InvariantCulture) / 100;
}
