using ShardStore.Balancer;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Tests.Telemetry;

public sealed class UnservedSamplerTests
{
    private const int Served = 1000;
    private const int RequestBytes = 50;

    [Theory]
    [InlineData(0, 40, 0)]
    [InlineData(0, 600, 1.2)]
    [InlineData(900, 900, 0.9)]
    [InlineData(900, 600, 0.3)]
    [InlineData(900, 400, 0)]
    [InlineData(0, 100_000, 1.5)]
    public void A_backlog_counts_while_it_is_long_and_does_not_drain(int before, int after, double share)
    {
        var sampler = new UnservedSampler();
        sampler.Sample([new(before, 0)], new(Served, Served * RequestBytes), nowMs: 1000);

        ClientBacklog[] loops = [new(after / 2, 0), new(0, after / 2 * RequestBytes)];

        Assert.Equal(share, sampler.Sample(loops, new(2 * Served, 2 * Served * RequestBytes), 2000), precision: 3);
    }

    [Fact]
    public void Counters_that_were_reset_show_no_backlog()
    {
        var sampler = new UnservedSampler();
        sampler.Sample([], new(Served, Served * RequestBytes), nowMs: 1000);
        Assert.Equal(0, sampler.Sample([new(500, 0)], new(0, 0), nowMs: 2000));
    }

    [Fact]
    public void The_planner_expects_the_budget_that_nodes_have() => Assert.Equal(
        (CpuBudget.UsedShareMax, CpuBudget.CopyShareMin), (SpareCpu.UsedShareMax, SpareCpu.ShareMin));
}
