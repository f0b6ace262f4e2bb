using System.Runtime.CompilerServices;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Sample;

/// <summary>Tests that misbehave on their first run and pass on every later one, unless their name says otherwise.
/// </summary>
public sealed class SampleTests
{
    [Fact]
    public void Steady() => CountRun();

    [Fact]
    public void Unmarked_fails_once() => Assert.NotEqual(1, CountRun());

    [Theory]
    [InlineData("a (row)")]
    [Trait("Category", Categories.Processes)]
    public void Process_fails_once(string row) => Assert.True(CountRun() > 1, row);

    [Fact]
    [Trait("Category", Categories.Processes)]
    public void Process_fails_twice() => Assert.True(CountRun() > 2);

    [Fact]
    [Trait("Category", Categories.Processes)]
    public void Loses_a_write() => Safety.Equal("written", CountRun() == 1 ? null : "written", "the key");

    [Fact]
    [Trait("Category", Categories.Processes)]
    public void Times_out_after_a_lost_write()
    {
        if (CountRun() > 1)
            return;
        Safety.Report("the key was lost");
        throw new TimeoutException();
    }

    [Fact]
    [Trait("Category", Categories.Processes)]
    public async Task Node_exits()
    {
        if (CountRun() > 1)
            return;
        // `false` takes the place of the node and exits at once.
        await using var node = NodeProcess.StartUnder(["false"], ["node"]);
        await Waiting.UntilAsync(() => node.HasExited, Waiting.EndTimeout, () => node.Errors);
    }

    [Fact]
    [Trait("Category", Categories.Processes)]
    public void Crashes_the_test_process()
    {
        if (CountRun() == 1)
            Environment.Exit(1);
    }

    [Fact]
    [Trait("Category", Categories.Processes)]
    public Task Process_hangs_once() => CountRun() == 1 ? Task.Delay(Timeout.Infinite) : Task.CompletedTask;

    [Fact]
    [Trait("Category", Categories.Slow)]
    public void Steady_but_slow() => CountRun();

    /// <summary>Returns 1 on the first run of the calling test.</summary>
    private static int CountRun([CallerMemberName] string test = "")
    {
        var path = Environment.GetEnvironmentVariable("SAMPLE_RUNS")!;
        File.AppendAllLines(path, [test]);
        File.AppendAllLines($"{path}.seeds", [$"{TestSeed.Value}"]);
        return File.ReadLines(path).Count(line => line == test);
    }
}
