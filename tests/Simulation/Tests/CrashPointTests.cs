using ShardStore.Node.Tests.Ordering;
using Xunit;
using Xunit.Abstractions;

namespace ShardStore.Simulation.Tests;

public sealed class CrashPointTests(ITestOutputHelper output)
{
    /// <summary>Tries one point in <paramref name="share"/>; "--crash-points" tries all.</summary>
    [Theory]
    [InlineData(false, 59)]
    [InlineData(true, 227)]
    [SoakRow(false, 29)]
    [SoakRow(true, 113)]
    public void A_process_may_die_in_any_disk_operation(bool withReshards, int share)
    {
        var points = CrashPoints.From(1, withReshards);
        points.Try(share, Math.Clamp(Environment.ProcessorCount, 1, 4));
        foreach (var line in points.Table)
            output.WriteLine(line);
        output.WriteLine($"{points.Tried} tried of {points.Existing}");
        Assert.True(points.Failures.Count == 0, string.Join("\n\n", points.Failures));
        Assert.True(points.Tried >= points.Existing / share);
    }
}
