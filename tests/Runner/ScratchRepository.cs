using System.Diagnostics;
using ShardStore.Tests;

namespace ShardStore.Runner.Tests;

/// <summary>A temporary repository without history: the real ./test and .ci, and the sample tests as its only project.
/// Its apt-get only writes down how it was called.</summary>
internal sealed class ScratchRepository : IDisposable
{
    private static readonly string Original = FindOriginal();
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);
    private readonly string _root = Directory.CreateTempSubdirectory("shardstore-runner-").FullName;

    public ScratchRepository()
    {
        Write("tests/packages.txt", "");
        Write("runs", "");
        Write("apt-calls", "");
        foreach (var file in Directory.GetFiles(Path.Combine(Original, ".ci")))
            Copy(Path.GetRelativePath(Original, file), Path.GetRelativePath(Original, file));
        Copy("test", "test");
        Copy("tests/Runner/Sample/ShardStore.Sample.csproj", "tests/Sample/ShardStore.Sample.csproj");
        Directory.CreateSymbolicLink(At("tests/Sample/bin"), Path.Combine(Original, "tests/Runner/Sample/bin"));
        WriteProgram("bin/apt-get", $"echo \"$*\" >>'{At("apt-calls")}'");
        WriteProgram("bin/id", "echo 0");
    }

    /// <summary>After how many seconds a test counts as hung.</summary>
    public int SilenceSeconds { get; init; } = 120;

    public bool RunsLongTests { get; init; }

    /// <summary>The names of the sample tests, once for each time they ran.</summary>
    public string[] Runs => File.ReadAllLines(At("runs"));

    /// <summary>The seed of each of those runs.</summary>
    public string[] Seeds => File.ReadAllLines(At("runs.seeds"));

    public string[] AptCalls => File.ReadAllLines(At("apt-calls"));

    public void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
        File.WriteAllText(At(path), text);
    }

    public Task<ScriptResult> TestAsync(params string[] arguments) => RunAsync("test", ["--no-build", .. arguments]);

    public async Task<ScriptResult> RunAsync(string script, params string[] arguments)
    {
        var start = new ProcessStartInfo("bash", [At(script), .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{At("bin")}:{start.Environment["PATH"]}";
        start.Environment["SAMPLE_RUNS"] = At("runs");
        start.Environment["SHARDSTORE_TEST_SILENCE_SECONDS"] = $"{SilenceSeconds}";
        start.Environment["SHARDSTORE_LONG_TESTS"] = RunsLongTests ? "1" : null;
        start.Environment.Remove(TestSeed.Variable);
        using var process = Process.Start(start)!;
        try
        {
            var texts = await Task.WhenAll(process.StandardError.ReadToEndAsync(),
                process.StandardOutput.ReadToEndAsync()).WaitAsync(Deadline);
            await process.WaitForExitAsync().WaitAsync(Deadline);
            return new ScriptResult(process.ExitCode, string.Concat(texts));
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private string At(string path) => Path.Combine(_root, path);

    private void Copy(string from, string to)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(to))!);
        File.Copy(Path.Combine(Original, from), At(to));
    }

    private void WriteProgram(string path, string line)
    {
        Write(path, $"#!/bin/sh\n{line}\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(At(path), UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    private static string FindOriginal()
    {
        var at = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(at, "ShardStore.sln")))
            at = Path.GetDirectoryName(at) ?? throw new InvalidOperationException("no ShardStore.sln above the tests");
        return at;
    }
}

internal sealed record ScriptResult(int ExitCode, string Output)
{
    public void AssertOutcome(int exitCode, string lastLine, params string[] phrases)
    {
        Assert.True(ExitCode == exitCode && Output.EndsWith(lastLine + "\n", StringComparison.Ordinal), Output);
        Assert.All(phrases, phrase => Assert.True(Output.Contains(phrase, StringComparison.Ordinal), Output));
    }
}
