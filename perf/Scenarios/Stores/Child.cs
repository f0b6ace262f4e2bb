using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace ShardStore.Scenarios.Stores;

/// <summary>What starting and steering processes takes: tools, signals, cores, free ports.</summary>
internal static class Child
{
    private const int PortPlaces = 1000;
    private static readonly TimeSpan StartDeadline = TimeSpan.FromSeconds(90);

    /// <summary>Runs a tool to its end; returns what it wrote.</summary>
    public static async Task<string> RunAsync(string program, params IEnumerable<string> arguments) =>
        (await Process.RunAndCaptureTextAsync(program, arguments)).StandardOutput;

    public static async Task UntilAsync(Func<Task<bool>> condition, string what, CancellationToken stop)
    {
        var waited = Stopwatch.StartNew();
        while (!await condition())
        {
            if (waited.Elapsed > StartDeadline)
                throw new TimeoutException($"{what}: not within {StartDeadline.TotalSeconds:0} s");
            await Task.Delay(50, stop);
        }
    }

    /// <summary>Sends a signal to those processes that still run, and to all that they started.</summary>
    public static async Task SignalAsync(string signal, IEnumerable<StoreProcess> processes)
    {
        var running = ProcessTree.Read(processes).Ids;
        if (running.Count > 0)
            await RunAsync("kill", [$"-{signal}", .. running.Select(id => $"{id}")]);
    }

    /// <summary>Moves this process, and with it the load, to the cores that are left, or to all when none is.</summary>
    public static Task KeepOffAsync(IReadOnlyCollection<int> cores)
    {
        var all = Enumerable.Range(0, Environment.ProcessorCount).ToArray();
        var left = all.Except(cores).ToArray();
        return RunAsync("taskset", "--all-tasks", "--cpu-list", "--pid", string.Join(',', left.Length > 0 ? left : all),
            $"{Environment.ProcessId}");
    }

    /// <summary>The first of <paramref name="count"/> free ports in a row; those <paramref name="alsoAfter"/> higher
    /// are free too. All lie below the range that outgoing connections take.</summary>
    public static int FreePorts(int count, params int[] alsoAfter)
    {
        // From a place of its own, so that two comparisons that start together do not take the same.
        var start = Random.Shared.Next(PortPlaces);
        for (var tried = 0; tried < PortPlaces; tried++)
        {
            var first = 12_000 + ((start + tried) % PortPlaces * 10);
            if (Enumerable.Range(first, count).All(port => alsoAfter.Append(0).All(after => IsFree(port + after))))
                return first;
        }
        throw new IOException("no free ports between 12000 and 22000");
    }

    public static async Task<bool> ListensAsync(int port)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
