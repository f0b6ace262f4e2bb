using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ShardStore.Tests.Nodes;

/// <summary>One process of the program under test, with what it wrote.</summary>
internal sealed class NodeProcess : IRunningCommand
{
    /// <summary>The program: as built beside the tests, or the copy that `test` has published.</summary>
    public static readonly string Program = Environment.GetEnvironmentVariable("SHARDSTORE_TEST_PROGRAM")
        ?? Path.Combine(AppContext.BaseDirectory, "shardstore.dll");

    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(30);
    private readonly Process _process;
    private readonly CapturedText _output = new();
    private readonly CapturedText _errors = new();
    private readonly ExitWatch _exit;

    private NodeProcess(Process process)
    {
        _process = process;
        _process.OutputDataReceived += (_, line) => _output.WriteLine(line.Data);
        _process.ErrorDataReceived += (_, line) => _errors.WriteLine(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _exit = ExitWatch.Of(process, () => Errors + Output);
        // A test run that ends early must not leave nodes behind.
        AppDomain.CurrentDomain.ProcessExit += OnTestsEnd;
    }

    public int Id => _process.Id;
    public bool HasExited => _process.HasExited;
    public int ExitCode => _process.ExitCode;

    /// <summary>CPU time so far, which a busy machine does not change.</summary>
    public TimeSpan CpuTime
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    public string Output => _output.ToString();
    public string Errors => _errors.ToString();

    public static NodeProcess Start(params IEnumerable<string> arguments) => Launch(["dotnet", Program, .. arguments]);

    /// <summary>Another build of the program, such as an earlier release.</summary>
    public static NodeProcess StartProgram(string program, IEnumerable<string> arguments) =>
        Launch(["dotnet", program, .. arguments]);

    /// <summary>Inside a network namespace. `ip` becomes the program, so its process id is the program's.</summary>
    public static NodeProcess StartIn(
        string networkNamespace, IEnumerable<string> arguments, params IEnumerable<string> wrapper) =>
        Launch(["ip", "netns", "exec", networkNamespace, .. wrapper, "dotnet", Program, .. arguments]);

    /// <summary>Under another program (strace, env), whose last words the program's command line becomes.</summary>
    public static NodeProcess StartUnder(IEnumerable<string> wrapper, IEnumerable<string> arguments) =>
        Launch([.. wrapper, "dotnet", Program, .. arguments]);

    /// <summary>Runs the program to its end, for verbs that end and for refusals.</summary>
    public static async Task<ToolResult> RunAsync(params IEnumerable<string> arguments)
    {
        await using var process = Start(arguments);
        await process.WaitForExitAsync(TimeSpan.FromSeconds(60));
        return new ToolResult(process.ExitCode, process.Output, process.Errors);
    }

    /// <summary>Disposes of every node, even if one of them fails the test because it has exited.</summary>
    public static Task DisposeAllAsync(IEnumerable<IRunningCommand?> nodes) =>
        Task.WhenAll(nodes.OfType<IRunningCommand>().Select(node => node.DisposeAsync().AsTask()));

    public void ExpectExit() => _exit.Expect();

    /// <summary>Returns the thread's ID.</summary>
    public string ThreadNamed(string name)
    {
        return Path.GetFileName(Directory.GetDirectories($"/proc/{Id}/task").First(HasName));

        bool HasName(string task)
        {
            try
            {
                return File.ReadAllText(Path.Combine(task, "comm")).TrimEnd() == name;
            }
            catch (IOException)
            {
                // That thread has exited meanwhile.
                return false;
            }
        }
    }

    /// <summary>kill -9: nothing is flushed, nobody is told.</summary>
    public async Task KillAsync()
    {
        _exit.Check();
        _exit.Expect();
        _process.Kill();
        await WaitForExitAsync(EndTimeout);
    }

    /// <summary>SIGTERM and the end of the drain; returns the exit code.</summary>
    public async Task<int> StopAsync()
    {
        _exit.Check();
        _exit.Expect();
        if (!_process.HasExited)
            _process.Signal(PosixSignal.SIGTERM);
        await WaitForExitAsync(EndTimeout);
        return _process.ExitCode;
    }

    /// <summary>SIGSTOP and SIGCONT: a machine that stalls and comes back, its connections still open.</summary>
    public void Pause() => _process.Signal(ToolProcess.Sigstop);

    public void Resume() => _process.Signal(ToolProcess.Sigcont);

    public async Task WaitForExitAsync(TimeSpan timeout)
    {
        _exit.Expect();
        using var deadline = new CancellationTokenSource(timeout);
        try
        {
            await _process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"process {Id} still runs after {timeout.TotalSeconds:0} s; "
                + $"it wrote:\n{Errors}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnTestsEnd;
        using (_process)
        {
            if (!_process.HasExited)
                await KillAsync();
            _exit.Check();
        }
    }

    private static NodeProcess Launch(string[] words)
    {
        var start = new ProcessStartInfo(words[0], words.Skip(1))
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        return new NodeProcess(Process.Start(start)!);
    }

    private void OnTestsEnd(object? sender, EventArgs e)
    {
        _exit.Expect();
        _process.Kill();
    }
}
