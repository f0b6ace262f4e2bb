using System.Collections.Concurrent;
using System.Diagnostics;

namespace ShardStore.Scenarios.Stores;

/// <summary>A process that is measured. What it writes is kept back unless it fails.</summary>
internal sealed class StoreProcess
{
    private const int LinesMax = 20;
    private static readonly TimeSpan EndDeadline = TimeSpan.FromSeconds(20);
    private readonly ConcurrentQueue<string> _lastLines = new();
    private readonly Process _process;
    private readonly string _program;

    public StoreProcess(string program, params IEnumerable<string> arguments)
    {
        _program = program;
        // In a session of its own: Ctrl-C at the terminal is for the comparison, which then ends its stores.
        var start = new ProcessStartInfo("setsid", [program, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        _process = Process.Start(start) ?? throw new IOException($"{program} could not be started");
        // An unread pipe would stop the process once it is full.
        _process.OutputDataReceived += (_, _) => { };
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Id => _process.Id;

    public bool IsRunning => !_process.HasExited;

    /// <exception cref="IOException">The process has ended; its last lines are in the message.</exception>
    public void CheckRuns()
    {
        if (IsRunning)
            return;
        _process.WaitForExit();
        throw new IOException($"{_program} ended with code {_process.ExitCode}:\n{string.Join('\n', _lastLines)}");
    }

    /// <summary>SIGTERM to all at once, and SIGKILL to what is left of them after a while.</summary>
    public static async Task EndAsync(params IReadOnlyList<StoreProcess> all)
    {
        var running = all.Where(one => one.IsRunning).Select(one => $"{one.Id}").ToArray();
        if (running.Length > 0)
            await Child.RunAsync("kill", ["-TERM", .. running]);
        using var patience = new CancellationTokenSource(EndDeadline);
        foreach (var process in all.Select(one => one._process))
        {
            try
            {
                await process.WaitForExitAsync(patience.Token);
            }
            catch (OperationCanceledException)
            {
                process.Kill(entireProcessTree: true);
                await process.WaitForExitAsync(CancellationToken.None);
            }
            process.Dispose();
        }
    }

    private void Keep(string? line)
    {
        if (line is null)
            return;
        _lastLines.Enqueue(line);
        if (_lastLines.Count > LinesMax)
            _lastLines.TryDequeue(out _);
    }
}
