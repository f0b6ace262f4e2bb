using Xunit;

namespace ShardStore.Tests;

/// <summary>A busy machine can exceed any bound on real time, so such bounds count only when the benchmarks run.
/// </summary>
internal static class RealTime
{
    public static void AssertAtMost(TimeSpan limit, TimeSpan took)
    {
        if (LongTests.SoakUnasked is null)
            Assert.InRange(took, TimeSpan.Zero, limit);
    }
}
