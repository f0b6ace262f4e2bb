using System.Runtime.InteropServices;

namespace ShardStore.Node.Network.Clocks;

/// <summary>The machine's clocks.</summary>
public sealed partial class SystemClock : IClock
{
    public static readonly SystemClock Instance = new();

    /// <summary>Linux' CLOCK_BOOTTIME. .NET's own monotonic clocks stand still while the machine is suspended, and a
    /// leader that wakes must not take its lease for a fresh one.</summary>
    private const int SinceBoot = 7;

    private SystemClock()
    {
        if (ClockGetTime(SinceBoot, out _) != 0)
            throw new PlatformNotSupportedException(
                "this kernel does not support CLOCK_BOOTTIME, which requires Linux 2.6.39 or later");
    }

    public long MonotonicMicros => NowMicros;

    /// <summary>For parts that need no other clock, ever. It is the same one for all on a machine.</summary>
    public static long NowMicros
    {
        get
        {
            ClockGetTime(SinceBoot, out var time);
            return (time.Seconds * 1_000_000) + (time.Nanoseconds / 1_000);
        }
    }

    public long WallMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [SuppressGCTransition]
    private static partial int ClockGetTime(int clock, out Timespec time);

    [StructLayout(LayoutKind.Sequential)]
    private struct Timespec
    {
        public long Seconds;
        public long Nanoseconds;
    }
}
