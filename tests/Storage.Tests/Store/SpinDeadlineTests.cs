using ShardStore.Storage.Faster;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class SpinDeadlineTests
{
    [Fact]
    public void A_pause_of_the_process_does_not_end_the_wait_but_running_time_does()
    {
        const long resumedMs = 600_000;
        SpinDeadline deadline = new(TimeSpan.FromSeconds(30), startMs: 0);
        for (long nowMs = resumedMs; nowMs <= resumedMs + 29_000; nowMs += 10)
            Assert.False(deadline.HasPassed(nowMs));
        Assert.True(deadline.HasPassed(resumedMs + 29_010));
    }
}
