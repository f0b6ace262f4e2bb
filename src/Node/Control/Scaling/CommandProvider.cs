using System.ComponentModel;
using System.Diagnostics;

namespace ShardStore.Node.Control.Scaling;

/// <summary>Runs a shell command with the request on its standard input. The command inherits the node's output instead
/// of a pipe, because the processes that it starts may outlive it.</summary>
internal sealed class CommandProvider(string command) : IScaleProvider
{
    public string Name => "the scaling command";

    public async Task ScaleAsync(ScaleRequest request, Func<Task<bool>> isCurrent, CancellationToken stop)
    {
        using var process = Start();
        try
        {
            // A command need not read its input, so only its exit code counts.
            await SendAsync(process, request, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await process.WaitForExitAsync(stop);
        }
        catch (OperationCanceledException)
        {
            // Processes of another user cannot be killed, which must not hide the timeout.
            await Task.Run(() => process.Kill(entireProcessTree: true), CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        if (process.ExitCode != 0)
            throw new IOException($"it exited with code {process.ExitCode}; its output is in the controller's log");
    }

    private Process Start()
    {
        try
        {
            return Process.Start(new ProcessStartInfo("/bin/sh", ["-c", command]) { RedirectStandardInput = true })!;
        }
        catch (Win32Exception failure)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    private static async Task SendAsync(Process process, ScaleRequest request, CancellationToken stop)
    {
        await using var input = process.StandardInput.BaseStream;
        byte[] line = [.. request.ToJson(), (byte)'\n'];
        await input.WriteAsync(line, stop);
    }
}
