using System.Globalization;

namespace ShardStore.Tests.Nodes;

/// <summary>ONNX Runtime would keep a device id and events in the user's cache folder, and send them to its makers.
/// This runs a command that forecasts, for a user who has nothing yet, in a network that has nobody, and watches it
/// by strace.</summary>
internal sealed class SilentForecast : IDisposable
{
    public const string Strace = OutsidePrograms.Strace;
    public const string Unshare = OutsidePrograms.Unshare;
    private readonly string _home = Directory.CreateTempSubdirectory("shardstore-home-").FullName;

    /// <summary>For what the command needs.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("shardstore-work-").FullName;

    /// <summary>What the program takes to load the library and the model.</summary>
    public string[] Arguments()
    {
        var trace = Path.Combine(Folder, "load.csv");
        var lines = Enumerable.Range(0, 400).Select(minute =>
            string.Create(CultureInfo.InvariantCulture, $"{minute * 60},{100 + (minute % 60)}"));
        File.WriteAllLines(trace, ["timestamp,load", .. lines]);
        return ["forecast", "evaluate", "--data", trace, "--models", "lstm"];
    }

    /// <summary>What the command wrote. It must end well, look up no name and leave no file.</summary>
    public async Task<string> RunAsync(params string[] command)
    {
        var calls = Path.Combine(Folder, "calls");
        var run = await ToolProcess.RunAsync(Unshare, [
            "--map-root-user", "--net", Strace, "-f", "-qq", "-s", "4096", "-e", "trace=open,openat,creat,%network",
            "-o", calls, "env", "-u", "ORT_DISABLE_TELEMETRY", "-u", "XDG_CACHE_HOME", $"HOME={_home}", .. command]);
        var output = run.Checked();
        var lines = await File.ReadAllLinesAsync(calls);
        Assert.Contains(lines, line => line.Contains("/libonnxruntime.so\"") && !line.Contains(" = -1 "));
        Assert.DoesNotContain(lines, line => line.Contains("AF_INET"));
        Assert.DoesNotContain(lines, line => line.Contains("/etc/resolv.conf") || line.Contains("/etc/hosts"));
        Assert.DoesNotContain(lines, line => line.Contains($"{_home}/.cache"));
        Assert.Empty(Directory.GetFileSystemEntries(_home));
        return output;
    }

    public void Dispose()
    {
        Directory.Delete(_home, recursive: true);
        Directory.Delete(Folder, recursive: true);
    }
}
