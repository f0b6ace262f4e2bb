using System.Runtime.InteropServices;

namespace ShardStore.Cli;

/// <summary>The program that runs here, however it was installed.</summary>
internal static partial class ThisProgram
{
    /// <summary>How much is allocated before new objects are collected, in hexadecimal bytes. Where the processor does
    /// not tell its caches, as on many virtual machines, .NET collects every 2 MB, for a sixth of the CPU of writes.
    /// Only the environment can say another size, and only before the runtime starts.</summary>
    private const string YoungBytesVariable = "DOTNET_GCgen0size";
    private const string YoungBytes = "0x4000000";

    /// <summary>An installed tool has a program of its own; all others are started by .NET's.</summary>
    private static readonly bool s_byDotnet = Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet";

    /// <summary>What starts it once more, without its arguments.</summary>
    public static IReadOnlyList<string> Command { get; } = s_byDotnet
        ? [Environment.ProcessPath!, typeof(ThisProgram).Assembly.Location]
        : [Environment.ProcessPath!];

    /// <summary>What people type to start it.</summary>
    public static string Name => s_byDotnet ? "./shardstore" : "shardstore";

    /// <summary>Begins anew in the same process with room for new objects, unless somebody has said how much. `ctl` and
    /// help are over too soon to gain by it.</summary>
    public static void TakeRoom(string[] arguments)
    {
        var isShort = arguments is [] or ["ctl" or ['-', ..], ..];
        if (isShort || Environment.GetEnvironmentVariable(YoungBytesVariable) != null)
            return;
        // As it was typed, with what .NET's own program was told, and null for the end.
        string?[] words = [.. File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1], null];
        // Not by setenv: that may free the list while another thread of the runtime reads it.
        var room = Marshal.StringToCoTaskMemUTF8($"{YoungBytesVariable}={YoungBytes}");
        RemoveDiagnosticSocket();
        // It returns only where that is forbidden: then the program goes on as it is.
        _ = Execute(Environment.ProcessPath!, words, [.. Variables(), room, 0]);
        Marshal.FreeCoTaskMem(room);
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
