namespace ShardStore.Runner.Tests;

public sealed class SelectionTests
{
    [Fact]
    public async Task Only_missing_packages_of_the_selected_tests_are_installed_and_they_are_named_first()
    {
        using var repository = new ScratchRepository { RunsLongTests = true };
        repository.Write("tests/packages.txt", """
            # package, probe, project, tests
            wanted         /absent  Sample   Steady
            present        bash     Sample   Steady
            of-other-test  /absent  Sample   Loses_a_write
            of-other-project  /absent  Cluster  Steady

            """);
        var result = await repository.TestAsync("Steady");
        result.AssertOutcome(0, "2 passed, 0 failed, 0 skipped");
        Assert.Contains("installing with apt-get, because the selected tests need them: wanted\n", result.Output);
        Assert.EndsWith("--no-install-recommends wanted", repository.AptCalls[^1]);
    }

    [Fact]
    public async Task A_quick_run_leaves_out_slow_tests_and_installs_nothing()
    {
        using var repository = new ScratchRepository();
        repository.Write("tests/packages.txt", "wanted /absent Sample Steady\n");
        (await repository.TestAsync("--quick", "Steady")).AssertOutcome(0, "1 passed, 0 failed, 0 skipped");
        Assert.Equal(["Steady"], repository.Runs);
        Assert.Empty(repository.AptCalls);
    }

    [Fact]
    public async Task Slow_tests_and_tests_of_processes_are_left_out_by_default()
    {
        using var repository = new ScratchRepository();
        await repository.TestAsync();
        Assert.Equal(["Steady", "Unmarked_fails_once"], repository.Runs.Order());
    }

    [Fact]
    public async Task A_selection_without_tests_does_not_pass()
    {
        using var repository = new ScratchRepository();
        (await repository.TestAsync("Misspelled")).AssertOutcome(1, "0 passed, 1 failed, 0 skipped", "'Misspelled'");
        (await repository.TestAsync("--project", "Absent")).AssertOutcome(2, "see ./test --help", "'Absent'");
    }
}
