using ShardStore.Tests;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Seeds that failed once, each with what it found. A seed's run changes with the code, so it may no
/// longer reach that situation. Replace it by a scripted test when you work on that part.</summary>
[Trait("Category", Categories.Slow)]
public sealed class RegressionSeedTests
{
    [Theory]
    [InlineData(95, "a member that a late change brought back after its migration was rolled back")]
    [InlineData(10262, "the same, of another shard")]
    [InlineData(10400, "the same, with a dead destination")]
    [InlineData(117824, "copies of a damaged store that ended before what the damaged log could not give")]
    [InlineData(60000007, "a replica made anew, empty, because a damaged record of the cluster was taken for current")]
    [InlineData(400388, "no leader, because only the removed replica knew that its removal was committed")]
    [InlineData(2000210, "a split that began before any node had registered, and waited for their loads for ever")]
    [InlineData(72010592, "a script that saw a write which was then skipped, because it followed a promoted script")]
    [InlineData(74014566, "CROSSSLOT from a leader that knew the cluster, but none of its nodes yet")]
    [InlineData(74014735, "a new replica that was sent a checkpoint at index 0 again and again")]
    [InlineData(83008148, "a key that expired early, because a paused node adopted the time of a delayed report")]
    public void A_seed_that_failed_once_stays_clean(int seed, string found)
    {
        var run = Simulator.Run(seed);
        Assert.True(run.Failure is null, $"once: {found}\n{run.Report}");
    }

    [Fact]
    public void A_leader_that_has_committed_nothing_stops_waiting_for_a_checkpoint_to_send()
    {
        var run = Simulator.Run(new RunPlan(820339) { WithJobs = true });
        Assert.True(run.Failure is null, run.Report);
    }

    [Fact]
    public void One_of_two_voters_that_has_the_longer_log_but_no_members_is_repaired_without_a_leader()
    {
        var run = Simulator.Run(new RunPlan(101) { WithReshards = true });
        Assert.True(run.Failure is null, run.Report);
    }

    [Fact]
    public void The_only_intact_replica_keeps_leading_until_it_has_repaired_the_others()
    {
        var run = Simulator.Run(new RunPlan(10212472) { WithReshards = true });
        Assert.True(run.Failure is null, run.Report);
    }
}
