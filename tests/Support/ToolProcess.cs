using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ShardStore.Tests;

/// <summary>A foreign program (redis-cli, a script of another client's, env) with what it wrote, line by line.
/// </summary>
internal sealed class ToolProcess : IAsyncDisposable
{
    /// <summary>The numbers on Linux.</summary>
    public const PosixSignal Sigcont = (PosixSignal)18, Sigstop = (PosixSignal)19;

    private readonly Process _process;
    private readonly CapturedText _output = new();
    private readonly CapturedText _errors = new();
    private readonly ExitWatch _exit;

    private ToolProcess(Process process)
    {
        _process = process;
        _process.OutputDataReceived += (_, line) => _output.WriteLine(line.Data);
        _process.ErrorDataReceived += (_, line) => _errors.WriteLine(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _exit = ExitWatch.Of(process, () => Errors + Output);
        AppDomain.CurrentDomain.ProcessExit += OnTestsEnd;
    }

    public string Output => _output.ToString();
    public string Errors => _errors.ToString();
    public bool HasExited => _process.HasExited;

    public static ToolProcess Start(string program, params IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (var argument in arguments)
            start.ArgumentList.Add(argument);
        return new ToolProcess(Process.Start(start)!);
    }

    /// <summary>Runs a program to its end.</summary>
    public static async Task<ToolResult> RunAsync(string program, params IEnumerable<string> arguments)
    {
        await using var tool = Start(program, arguments);
        return await tool.WaitAsync(TimeSpan.FromMinutes(5));
    }

    public void WriteLine(string line)
    {
        _process.StandardInput.WriteLine(line);
        _process.StandardInput.Flush();
    }

    /// <summary>The end of its input.</summary>
    public void CloseInput() => _process.StandardInput.Close();

    /// <summary>Ctrl-C.</summary>
    public void Interrupt() => _process.Signal(PosixSignal.SIGINT);

    /// <summary>A machine that sleeps; its kernel goes on to acknowledge.</summary>
    public void Pause() => _process.Signal(Sigstop);

    public void Resume() => _process.Signal(Sigcont);

    public Task WaitForLineAsync(string start, TimeSpan timeout) => Waiting.UntilAsync(
        async () =>
        {
            if (HasLine(start))
                return true;
            if (!_process.HasExited)
                return false;
            _exit.Check();
            // Its last lines may still be on their way.
            await WaitAsync(Waiting.EndTimeout);
            return HasLine(start)
                ? true : throw new InvalidOperationException($"ended before it wrote '{start}':\n{Output}{Errors}");
        },
        timeout,
        () => $"no line '{start}' in:\n{Output}{Errors}");

    public async Task<ToolResult> WaitAsync(TimeSpan timeout)
    {
        _exit.Expect();
        using var deadline = new CancellationTokenSource(timeout);
        try
        {
            await _process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"still runs after {timeout.TotalSeconds:0} s; it wrote:\n{Output}{Errors}");
        }
        return new ToolResult(_process.ExitCode, Output, Errors);
    }

    public Task KillAsync()
    {
        _exit.Expect();
        _process.Kill(entireProcessTree: true);
        // To wait for a process is to wait for the end of its output, which any child of it can keep open.
        return WaitAsync(Waiting.EndTimeout);
    }

    public async ValueTask DisposeAsync()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnTestsEnd;
        using (_process)
        {
            _exit.Check();
            if (!_process.HasExited)
                await KillAsync();
        }
    }

    private bool HasLine(string start) =>
        Output.Split('\n').Any(line => line.StartsWith(start, StringComparison.Ordinal));

    private void OnTestsEnd(object? sender, EventArgs e)
    {
        _exit.Expect();
        _process.Kill();
    }
}

/// <summary>How a program ended and what it wrote.</summary>
internal sealed record ToolResult(int ExitCode, string Output, string Errors)
{
    /// <summary>The output of a program that must have ended well.</summary>
    public string Checked()
    {
        Assert.True(ExitCode == 0, $"ended with code {ExitCode}:\n{Output}{Errors}");
        return Output;
    }

    /// <summary>One line on stderr that holds every word, and this code: how the program refuses.</summary>
    public void AssertRefused(int exitCode, params string[] words)
    {
        Assert.True(ExitCode == exitCode, $"ended with code {ExitCode}, not {exitCode}:\n{Output}{Errors}");
        // That warning depends on the machine, and is correct in a container or a chroot.
        var lines = Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(line => !line.Contains("is on an unsupported file system", StringComparison.Ordinal)).ToArray();
        Assert.True(lines.Length == 1, $"not one line:\n{Errors}");
        Assert.StartsWith("shardstore: ", lines[0], StringComparison.Ordinal);
        foreach (var word in words)
            Assert.Contains(word, lines[0], StringComparison.Ordinal);
    }
}
