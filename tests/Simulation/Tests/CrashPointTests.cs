using ShardStore.Tests;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class CrashPointTests(ITestOutputHelper output)
{
    /// <summary>Tries one point in as many as the row says; "--crash-points" tries all.</summary>
    [Theory]
    [InlineData(false, false, 353, 59, 29)]
    [InlineData(true, false, 1_361, 227, 113)]
    [InlineData(false, true, 701, 233, 29)]
    public void A_process_may_die_in_any_disk_operation(
        bool withReshards, bool isEncrypted, int quick, int full, int soak)
    {
        var share = LongTests.Sample(quick, full, soak);
        var points = CrashPoints.From(1, withReshards, isEncrypted);
        points.Try(share, Math.Clamp(Environment.ProcessorCount, 1, 4));
        foreach (var line in points.Table)
            output.WriteLine(line);
        output.WriteLine($"{points.Tried} tried of {points.Existing}");
        Assert.True(points.Failures.Count == 0, string.Join("\n\n", points.Failures));
        Assert.True(points.Tried >= points.Existing / share);
    }
}
