using Xunit;

namespace ShardStore.Balancer.Tests;

public sealed class TenantTests
{
    [Theory]
    [InlineData("""{"name":"b c","users":["b"]}""", "$.tenants[1].name")]
    [InlineData("""{"name":null,"users":["b"]}""", "$.tenants[1].name")]
    [InlineData("""{"name":"a","users":["b"]}""", "$.tenants[1].name")]
    [InlineData("""{"name":"b"}""", "$.tenants[1].users")]
    [InlineData("""{"name":"b","users":null}""", "$.tenants[1].users")]
    [InlineData("""{"name":"b","users":[null]}""", "$.tenants[1].users[0]")]
    [InlineData("""{"name":"b","users":["b","a"]}""", "$.tenants[1].users[1]")]
    [InlineData("""{"name":"b","users":["b"],"weight":0}""", "$.tenants[1].weight")]
    [InlineData("""{"name":"b","users":["b"],"unitsMax":-1}""", "$.tenants[1].unitsMax")]
    [InlineData("""{"name":"b","users":["b"],"unitsMax":5,"reservedUnits":6}""", "$.tenants[1].reservedUnits")]
    [InlineData("""{"name":"b","users":["b"],"excess":"drop"}""", "$.tenants[1].excess")]
    [InlineData("""{"name":"b","users":["b"],"databases":[50]}""", "$.tenants[1].databases[0]")]
    [InlineData("""{"name":"b","users":["b"],"databases":[1]}""", "$.tenants[1].databases[0]")]
    [InlineData("""{"name":"b","users":["b"],"bytesMax":5}""", "$.tenants[1].bytesMax")]
    [InlineData("""{"name":"b","users":["b"],"quota":5}""", "$.tenants[1].quota")]
    public void An_invalid_tenant_is_refused_by_its_field(string tenant, string path) =>
        AssertRefused($$"""{"format":1,"tenants":[{"name":"a","users":["a"],"databases":[1]},{{tenant}}]}""", path);

    [Theory]
    [InlineData("""{"tenant":"b","growthPercentPerDay":1}""", "$.profiles[1].tenant")]
    [InlineData("""{"tenant":"default","shards":[1],"growthPercentPerDay":1}""", "$.profiles[1]")]
    [InlineData("""{"tenant":"a","growthPercentPerDay":2}""", "$.profiles[1].growthPercentPerDay")]
    public void An_invalid_profile_of_a_tenant_is_refused_by_its_field(string profile, string path) => AssertRefused(
        $$"""
        {"format":1,"tenants":[{"name":"a","users":["a"]}],
         "profiles":[{"tenant":"a","growthPercentPerDay":1},{{profile}}]}
        """,
        path);

    [Fact]
    public void The_number_of_tenants_is_limited() => AssertRefused(
        $$"""{"format":1,"tenants":[{{string.Join(',', Enumerable.Repeat("{}", 257))}}]}""", "$.tenants");

    /// <summary>Both nodes are equally overloaded, and only one leadership may be transferred.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_node_of_the_more_important_tenant_is_relieved_first(int important)
    {
        var cluster = new TestCluster { Policy = new() { Limits = new() { LeaderTransfersMax = 1 } } }.AddNodes(3);
        foreach (var (shard, node) in new[] { (1, 1), (2, 1), (3, 2), (4, 2) })
        {
            var mix = node == important ? new TenantMix(1.6, [new("shop", 4, 1)]) : new(0.4, [new("batch", 1, 1)]);
            cluster.AddShard(0.48, [node, 3 - node, 3], TestCluster.Flat(0.48))
                .ChangeShard(shard, load => load with { Tenants = mix });
        }
        var row = cluster.Decide().Recommendations[0];
        Assert.Equal(important, row.From.Value);
        Assert.EndsWith("The overload affects the tenant shop (100 %, weight 4).", row.Explanation);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Of_two_equal_moves_the_one_that_disturbs_the_less_important_tenant_is_chosen(int important)
    {
        var cluster = new TestCluster().AddNodes(3);
        for (var shard = 1; shard <= 2; shard++)
        {
            var mix = new TenantMix(shard == important ? 1.6 : 0.4, []);
            cluster.AddShard(0.48, [1, 2, 3], TestCluster.Flat(0.48))
                .ChangeShard(shard, load => load with { Tenants = mix });
        }
        Assert.Equal(3 - important, Assert.Single(cluster.Decide().Recommendations).Shard.Value);
    }

    [Fact]
    public void Work_on_unlisted_and_retired_shards_is_spread_by_slots()
    {
        var (spread, fractions) = (new TenantSpread(), new double[3]);
        spread.Observe([(1, 60), (0, 20), (9, 20)]);
        spread.Fill([(1, 100), (2, 100), (3, 300)], fractions);
        Assert.Equal([0.6, 0.1, 0.3], fractions.Select(fraction => Math.Round(fraction, 9)));
    }

    private static void AssertRefused(string json, string path) =>
        Assert.Equal(path, Assert.Throws<PolicyException>(() => PolicyDocument.Parse(json)).Path);
}
