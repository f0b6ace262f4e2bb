using System.Runtime.InteropServices;

namespace ShardStore.Cli;

/// <summary>The program that runs here, however it was installed.</summary>
internal static partial class ThisProgram
{
    /// <summary>How much is allocated before new objects are collected, in hexadecimal bytes. Where the processor does
    /// not tell its caches, as on many virtual machines, .NET collects every 2 MB, for a sixth of the CPU of writes.
    /// Only the environment can say another size, and only before the runtime starts.</summary>
    private const string YoungBytes = "DOTNET_GCgen0size=0x4000000";

    /// <summary>A restore allocates less, and needs its memory for the indexes of the shards.</summary>
    private const string FewerYoungBytes = "DOTNET_GCgen0size=0x1000000";

    /// <summary>With a single processor, the runtime waits ten times as long for a pause in which to optimize code. A
    /// busy node rarely has one.</summary>
    private const string ShortTieringDelay = "DOTNET_TC_DelaySingleProcMultiplier=1";

    /// <summary>The demo sizes its nodes by what the load costs in the first minute, so the code must not get faster
    /// afterwards.</summary>
    private const string NoTieredCompilation = "DOTNET_TieredCompilation=0";

    /// <summary>An installed tool has a program of its own; all others are started by .NET's.</summary>
    private static readonly bool s_byDotnet = Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet";

    /// <summary>What starts it once more, without its arguments.</summary>
    public static IReadOnlyList<string> Command { get; } = s_byDotnet
        ? [Environment.ProcessPath!, typeof(ThisProgram).Assembly.Location]
        : [Environment.ProcessPath!];

    /// <summary>What people type to start it.</summary>
    public static string Name => s_byDotnet ? "./shardstore" : "shardstore";

    /// <summary>Restarts the runtime in the same process with the command's settings, unless they are all set already.
    /// Help and most of `ctl` exit too soon to gain from them, and only Linux has the means.</summary>
    public static void ConfigureRuntime(string[] arguments)
    {
        string[] settings = arguments switch
        {
            _ when !OperatingSystem.IsLinux() => [],
            ["ctl", ..] when arguments.Contains("restore") => [FewerYoungBytes],
            [] or ["ctl" or ['-', ..], ..] => [],
            ["demo", ..] => [YoungBytes, NoTieredCompilation],
            _ when Environment.ProcessorCount == 1 => [YoungBytes, ShortTieringDelay],
            _ => [YoungBytes],
        };
        nint[] added = [.. settings.Where(setting => Environment.GetEnvironmentVariable(setting.Split('=')[0]) is null)
            .Select(Marshal.StringToCoTaskMemUTF8)];
        if (added.Length == 0)
            return;
        // As it was typed, with what .NET's own program was told, and null for the end.
        string?[] words = [.. File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1], null];
        RemoveDiagnosticSocket();
        // setenv could free the list while another thread of the runtime reads it. If execve is forbidden, it returns,
        // and the program continues with its present settings.
        _ = Execute(Environment.ProcessPath!, words, [.. Variables(), .. added, 0]);
        Array.ForEach(added, Marshal.FreeCoTaskMem);
    }

    /// <summary>The next runtime in this process uses the same name. If that is taken, it has no socket, and tools
    /// such as dotnet-counters and dotnet-dump cannot attach.</summary>
    private static void RemoveDiagnosticSocket()
    {
        var (folder, id) = (Path.GetTempPath(), Environment.ProcessId);
        // The name contains the start time of the process, which is the 20th field after the program's name.
        var status = File.ReadAllText("/proc/self/stat");
        var started = status[(status.LastIndexOf(')') + 2)..].Split(' ')[19];
        _ = Unlink($"{folder}dotnet-diagnostic-{id}-{started}-socket");
    }

    /// <summary>As the C library has them: not every value is text.</summary>
    private static IEnumerable<nint> Variables()
    {
        var list = Marshal.ReadIntPtr(NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "environ"));
        for (; Marshal.ReadIntPtr(list) is not 0 and var variable; list += nint.Size)
            yield return variable;
    }

    [LibraryImport("libc", EntryPoint = "unlink", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unlink(string path);

    [LibraryImport("libc", EntryPoint = "execve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments, nint[] variables);
}
