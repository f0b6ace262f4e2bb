using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ShardStore.Cli;

/// <summary>Exits the process when a graceful shutdown hangs, for example on a disk that no longer responds. That is as
/// safe as a crash: every acknowledged write is already in the log.</summary>
internal static partial class ShutdownDeadline
{
    /// <summary>Longer than the handover and the client drain together, and shorter than the 30 s that systemd and
    /// Kubernetes usually wait, so that the reason is in the log.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(25);

    /// <summary>Uses threads of its own, because the thread pool may be what hangs.</summary>
    public static void Start() => new Thread(ExitAfterLimit) { Name = "shutdown", IsBackground = true }.Start();

    private static void ExitAfterLimit()
    {
        Thread.Sleep(Limit);
        // Writing blocks if nobody reads the pipe.
        var report = new Thread(() => Console.Error.WriteLine(
            $"shardstore: graceful shutdown did not finish within {Limit.TotalSeconds:0} s; exiting now"))
        { IsBackground = true };
        report.Start();
        report.Join(TimeSpan.FromSeconds(1));
        if (OperatingSystem.IsLinux())
            Exit(ExitCode.Failed);
        else
            Process.GetCurrentProcess().Kill();
    }

    /// <summary>Environment.Exit would run exit handlers, which can block too.</summary>
    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);
}
