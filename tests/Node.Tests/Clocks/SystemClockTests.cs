using System.Globalization;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Tests.Clocks;

public sealed class SystemClockTests
{
    /// <summary>The kernel counts the time in which the machine was suspended in its uptime (proc_uptime(5)), and not
    /// in the clock that .NET uses.</summary>
    [Fact]
    public void The_monotonic_clock_runs_while_the_machine_is_suspended()
    {
        var text = File.ReadAllText("/proc/uptime").Split(' ')[0];
        var uptime = double.Parse(text, CultureInfo.InvariantCulture);
        Assert.InRange(SystemClock.NowMicros / 1e6, uptime - 0.1, uptime + 5);
    }
}
