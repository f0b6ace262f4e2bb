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
        sampler.Sample([new(before, 0)], new(Served, Served * RequestBytes), cpuShare: 0.5, nowMs: 1000);

        ClientBacklog[] loops = [new(after / 2, 0), new(0, after / 2 * RequestBytes)];

        var totals = new ClientTotals(2 * Served, 2 * Served * RequestBytes);
        Assert.Equal(share, sampler.Sample(loops, totals, cpuShare: 0.5, nowMs: 2000), precision: 3);
    }

    [Fact]
    public void Counters_that_were_reset_show_no_backlog()
    {
        var sampler = new UnservedSampler();
        sampler.Sample([], new(Served, Served * RequestBytes), cpuShare: 0.5, nowMs: 1000);
        Assert.Equal(0, sampler.Sample([new(500, 0)], new(0, 0), cpuShare: 0.5, nowMs: 2000));
    }

    [Fact]
    public void A_node_that_stays_busy_after_its_backlog_counts_as_saturated_for_five_samples()
    {
        var (sampler, second) = (new UnservedSampler(), 0);
        bool IsSaturated(int waiting, double cpuShare) => sampler.Sample(
            [new(waiting, 0)], new(++second * Served, second * Served * RequestBytes), cpuShare, 1000 * second) > 0;

        Assert.False(IsSaturated(waiting: 0, cpuShare: 0.99));
        Assert.True(IsSaturated(waiting: 500, cpuShare: 1));
        double[] cpuShares = [0.95, 0.7, 0.95, 0.95, 0.95, 0.95];
        bool[] answers = [.. cpuShares.Select(cpuShare => IsSaturated(waiting: 0, cpuShare))];
        Assert.Equal([true, false, true, true, true, false], answers);
    }

    [Fact]
    public void The_planner_expects_the_budget_that_nodes_have() => Assert.Equal(
        (CpuBudget.UsedShareMax, CpuBudget.CopyShareMin), (SpareCpu.UsedShareMax, SpareCpu.ShareMin));
}
