using ShardStore.Node.Tests.Ordering;

namespace ShardStore.Runner.Tests;

/// <summary>Every sample test here would pass if it were run often enough.</summary>
public sealed class RetryTests
{
    [Fact]
    public async Task A_test_that_depends_on_timing_is_retried_once_and_named()
    {
        using var repository = new ScratchRepository();
        var result = await repository.TestAsync("Timing_fails_once");
        result.AssertOutcome(0, "1 passed, 0 failed, 0 skipped",
            "RETRIED ShardStore.Sample.SampleTests.Timing_fails_once: it failed, and passed");
        Assert.Equal(2, repository.Runs.Length);
    }

    [Theory]
    [InlineData("Timing_fails_twice", 2, "the retry failed too")]
    [InlineData("Unmarked_fails_once", 1, "not marked as depending on timing")]
    [InlineData("Deterministic_fails_once", 1, "not marked as depending on timing")]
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
}

/// <summary>A slow start of the sample can look like its hang.</summary>
[Trait("Category", "Timing")]
public sealed class HangTests
{
    [LongTheory]
    [InlineData("Timing_hangs_once", 0, "1 passed, 0 failed, 0 skipped", "Timing_hangs_once: it hung")]
    [InlineData("Unmarked_hangs_once", 1, "0 passed, 1 failed, 0 skipped", "not marked as depending on timing")]
    public async Task Only_a_test_that_depends_on_timing_runs_again_after_a_hang(
        string test, int exitCode, string lastLine, string reason)
    {
        // The silence includes the start of the test process, which is slow beside the cluster tests.
        using var repository = new ScratchRepository { SilenceSeconds = 45 };
        (await repository.TestAsync(test)).AssertOutcome(exitCode, lastLine, reason);
        Assert.Equal(2 - exitCode, repository.Runs.Length);
    }
}
