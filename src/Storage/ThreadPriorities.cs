using System.Runtime.InteropServices;

namespace ShardStore.Storage;

/// <summary>.NET's thread priorities have no effect on Linux, where each thread has a nice value of its own.</summary>
public static partial class ThreadPriorities
{
    private const int ThisThread = 0;

    /// <summary>A tenth of the share of the processor that others get.</summary>
    private const int Low = 10;

    /// <summary>The default is at most 3 ms.</summary>
    private const ulong LongSliceNanos = 5_000_000;
    private const ulong ResetOnFork = 1;

    /// <summary>For the calling thread and for good: only root may take it back.</summary>
    public static void Lower()
    {
        // Without it the thread competes as any other does.
        if (OperatingSystem.IsLinux())
            _ = SetPriority(ThisThread, ThisThread, Low);
        MakePreemptible();
    }

    /// <summary>Lets threads that wake up interrupt the calling thread, without reducing its share of the processor.
    /// Since Linux 6.12, a thread can choose its time slice, and is preempted by threads with a shorter one. Older
    /// kernels ignore the value.</summary>
    public static void MakePreemptible()
    {
        // The numbers of sched_setattr and sched_getattr, for which glibc has wrappers only since 2.41.
        var (set, get) = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => (314, 315),
            Architecture.Arm64 => (274, 275),
            _ => (0, 0),
        };
        SchedulingAttributes attributes = default;
        if (!OperatingSystem.IsLinux() || set == 0
            || Syscall(get, ThisThread, ref attributes, SchedulingAttributes.Bytes, 0) != 0)
            return;
        attributes.SliceNanos = LongSliceNanos;
        attributes.Flags = ResetOnFork;
        _ = Syscall(set, ThisThread, ref attributes, 0, 0);
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Syscall(nint number, nint thread, ref SchedulingAttributes attributes, nint a, nint b);

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetPriority(int which, int who, int nice);

    /// <summary>struct sched_attr; see sched_setattr(2).</summary>
    [StructLayout(LayoutKind.Explicit, Size = Bytes)]
    private struct SchedulingAttributes
    {
        public const int Bytes = 48;

        [FieldOffset(8)]
        public ulong Flags;

        [FieldOffset(24)]
        public ulong SliceNanos;
    }
}
