namespace ShardStore.Runner.Tests;

/// <summary>Every sample test here would pass if it were run often enough.</summary>
public sealed class RetryTests
{
    [Fact]
    public async Task A_test_of_processes_is_retried_once_with_the_same_seed_and_named_in_the_summary()
    {
        using var repository = new ScratchRepository();
        var result = await repository.TestAsync("Process_fails_once");
        var seed = repository.Seeds[0];
        result.AssertOutcome(0, $"""
            RETRIED ShardStore.Sample.SampleTests.Process_fails_once: it failed, and passed on its one retry
            SHARDSTORE_TEST_SEED={seed} repeats this run
            1 passed, 0 failed, 0 skipped
            """);
        Assert.Equal([seed, seed], repository.Seeds);
    }

    [Theory]
    [InlineData("Process_fails_twice", 2, "the retry failed too")]
    [InlineData("Unmarked_fails_once", 1, "not a test of real processes")]
    [InlineData("Loses_a_write", 1, "SAFETY VIOLATION: the key")]
    [InlineData("Times_out_after_a_lost_write", 1, "SAFETY VIOLATION: the key was lost")]
    [InlineData("Node_exits", 1, "SAFETY VIOLATION: a node exited unexpectedly with code 1")]
    [InlineData("Crashes_the_test_process", 1, "FAIL Sample")]
    public async Task Any_other_failure_fails_the_run(string test, int runs, string reason)
    {
        using var repository = new ScratchRepository();
        var result = await repository.TestAsync(test);
        result.AssertOutcome(1, "0 passed, 1 failed, 0 skipped", reason);
        Assert.Equal(runs, repository.Runs.Length);
    }

    [Fact]
    public async Task A_hang_fails_the_run_without_a_retry()
    {
        using var repository = new ScratchRepository { SilenceSeconds = 15 };
        var result = await repository.TestAsync("Process_hangs_once");
        result.AssertOutcome(1, "0 passed, 1 failed, 0 skipped", "inactivity time of 15 seconds");
        Assert.DoesNotContain("RETRIED", result.Output);
    }
}
