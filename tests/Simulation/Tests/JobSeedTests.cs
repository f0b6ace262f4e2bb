using ShardStore.Simulation.Jobs;
using ShardStore.Simulation.World;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class JobSeedTests
{
    private const int FullSeeds = 30;

    [Fact]
    public void The_jobs_of_the_controller_keep_their_promises_although_it_fails_in_every_stage()
    {
        var (totals, seeds) = (new RunCounters(), LongTests.Sample(quick: 3, full: FullSeeds));
        foreach (var seed in Enumerable.Range(1, seeds))
        {
            var result = Simulator.Run(new RunPlan(seed) { WithJobs = true });
            Assert.True(result.Failure is null, result.Report);
            totals.Add(result.Counters);
        }
        if (seeds == FullSeeds)
            Assert.Empty(JobPlan.RequiredCounts.Where(name => totals[name] == 0).ToArray());
    }

    [Fact]
    public void A_seed_with_jobs_takes_the_same_course_twice()
    {
        var plan = new RunPlan(3) { WithJobs = true, SafetyMicros = 5_000_000 };
        Assert.Equal(Simulator.Run(plan).TraceHash, Simulator.Run(plan).TraceHash);
    }
}
