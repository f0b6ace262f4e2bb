using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Placement;

/// <summary>From any placement the planner reaches a valid one, copies little more than it must, and then rests.
/// </summary>
[Trait("Category", Categories.Slow)]
public class RandomPlacementTests(ITestOutputHelper output)
{
    private static readonly bool s_isLong = Environment.GetEnvironmentVariable("SHARDSTORE_SOAK_TESTS") is not null;

    [Fact]
    public void Every_random_placement_becomes_valid_with_few_bytes_and_then_rests_for_a_day()
    {
        var (seeds, restTickSeconds) = s_isLong ? (1000, 120) : (20, 900);
        double worst = 0, repaired = 0, evened = 0, longestMs = 0;
        for (var seed = 0; seed < seeds; seed++)
        {
            var cluster = new RandomPlacement(seed);
            var least = LeastBytes(cluster);

            cluster.Run(TimeSpan.FromMinutes(30), tickSeconds: 10);

            AssertValid(cluster, seed);
            var copies = cluster.Started.Where(row => row.Kind.CopiesData()).ToLookup(row => row.Cause.IsForEvenness());
            var bytes = copies[false].Sum(row => row.Cost.WireBytes);
            Assert.True(bytes <= 1.3 * least, $"seed {seed}: repairs copied {bytes} bytes, and {least} would do");
            (worst, repaired) = (Math.Max(worst, least > 0 ? bytes / least : 0), repaired + bytes);
            evened += copies[true].Sum(row => row.Cost.WireBytes);
            longestMs = Math.Max(longestMs, cluster.Started.Max(row => row.ExecuteAtMs) - TestCluster.NowMs);
            cluster.Started.Clear();

            cluster.Run(TimeSpan.FromDays(1), restTickSeconds);

            Assert.True(cluster.Started.Count == 0, $"seed {seed}: {cluster.Started.FirstOrDefault()?.Explanation}");
        }
        output.WriteLine($"{seeds} placements: at most {worst:F3} times the least bytes, {repaired / 1e9:F0} GB for "
            + $"repairs, {evened / 1e9:F0} GB for evenness, the last move after {longestMs / 60_000:F0} min");
    }

    private static void AssertValid(RandomPlacement cluster, int seed)
    {
        var best = ValidSets(cluster);
        for (var shard = 0; shard < cluster.Design.Shards.Length; shard++)
        {
            var holders = cluster.Holders(shard);
            Assert.True(
                best.Contains(SetOf(holders)), $"seed {seed}: shard {shard + 1} is on {string.Join(", ", holders)}");
        }
        var health = cluster.Health();
        Assert.True(
            health is { UnderReplicated.IsEmpty: true, ZoneViolations.IsEmpty: true }
            && !new[] { health.Leaders, health.Replicas, health.Bytes }.Any(uneven => uneven.IsBeyondTolerance),
            $"seed {seed}: {health}");
    }

    /// <summary>For each shard, the copies that lead to the nearest valid set of nodes.</summary>
    private static double LeastBytes(RandomPlacement cluster)
    {
        var sets = ValidSets(cluster);
        return cluster.Design.Shards.Select((traits, shard) => (double)traits.SizeBytes
            * sets.Min(set => int.PopCount(set & ~SetOf(cluster.Design.Placement[shard])))).Sum();
    }

    /// <summary>By brute force, as bit sets: the right number of live nodes with the fewest pairs in one zone.
    /// </summary>
    private static int[] ValidSets(RandomPlacement cluster)
    {
        var design = cluster.Design;
        return
        [
            .. Enumerable.Range(0, 1 << design.Nodes)
                .Where(set => int.PopCount(set) == design.ReplicaCount && (set & SetOf(cluster.Dead)) == 0)
                .GroupBy(set => design.Zones.Where((_, node) => ((set >> node) & 1) == 1).CountBy(zone => zone)
                    .Sum(zone => zone.Value * zone.Value))
                .MinBy(sets => sets.Key)!,
        ];
    }

    private static int SetOf(int[] nodes) => nodes.Sum(node => 1 << node);
}
