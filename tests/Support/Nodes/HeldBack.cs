using System.Globalization;

namespace ShardStore.Tests.Nodes;

/// <summary>How often and how long the kernel has held a limited group back (its cpu.stat).</summary>
/// <param name="Periods">In which it had used its part of the period and wanted more.</param>
/// <param name="Seconds">That its threads would have run and were not let.</param>
internal readonly record struct HeldBack(long Periods, double Seconds)
{
    /// <summary>Version 1 counts nanoseconds, version 2 microseconds.</summary>
    public static HeldBack Read(string stat)
    {
        var held = default(HeldBack);
        foreach (var line in stat.Split('\n'))
        {
            held = line.Split(' ') switch
            {
                ["nr_throttled", var periods] => held with { Periods = (long)Number(periods) },
                ["throttled_time", var time] => held with { Seconds = Number(time) / 1e9 },
                ["throttled_usec", var time] => held with { Seconds = Number(time) / 1e6 },
                _ => held,
            };
        }
        return held;
    }

    private static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);
}
