using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Server.Admission;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Tests.Admission;

public sealed class RateShareTests
{
    private const float Max = 1000;

    [Theory]
    [InlineData(ExcessMode.Delay, new float[] { 0, 5000, 0, 0 }, new float[] { 0, 1000, 0, 0 })]
    [InlineData(ExcessMode.Delay, new float[] { 100, 5000, 0, 0 }, new float[] { 100, 900, 0, 0 })]
    [InlineData(ExcessMode.Delay, new float[] { 5000, 5000, 0, 0 }, new float[] { 500, 500, 0, 0 })]
    [InlineData(ExcessMode.Delay, new float[] { 100, 700, 50, 0 }, new float[] { 100, 700, 50, 0 })]
    [InlineData(ExcessMode.Error, new float[] { 100, 5000, 0, 0 }, new float[] { 100, 900, 0, 0 })]
    [InlineData(ExcessMode.Error, new float[] { 100, 700, 50, 0 }, new float[] { 100, 700, 50, 0 })]
    public void The_shares_follow_the_load_from_one_node_to_the_others(
        ExcessMode excess, float[] offered, float[] expected)
    {
        var rules = new TenantRules { Name = "shop", UnitsMax = Max, Excess = excess };
        TenantRates[] rates = [new(Max, Max, 0, 1, 0), default, default, default];
        for (var exchange = 0; exchange < 60; exchange++)
        {
            var all = rates.Aggregate((sum, more) => sum.Plus(more));
            for (var node = 0; node < rates.Length; node++)
            {
                var share = (float)RateShare.Of(rules, new(all, rates[node], 0, rates.Length), nodes: 1).UnitsMax;
                var (served, over) = (Math.Min(offered[node], share), Math.Max(0, offered[node] - share));
                rates[node] = excess == ExcessMode.Error
                    ? new(served, 0, over, 0, 0)
                    : new(served, 0, 0, Math.Sign(over), 0);
            }
            if (exchange >= 4)
                Assert.InRange(rates.Sum(each => each.Served), 0.9 * expected.Sum(), 1.05 * Max);
        }
        Assert.All(rates.Zip(expected), pair => Assert.Equal(pair.Second, pair.First.Served, 0.03 * Max));
    }

    [Fact]
    public void Without_the_controller_every_node_has_an_equal_share() => Assert.Equal(
        new RateShare(100, 250),
        RateShare.Of(new TenantRules { ReservedUnits = 400, UnitsMax = Max }, TenantTotals.Unknown, nodes: 4));
}
