using System.Diagnostics;
using System.Net.Sockets;
using ShardStore.Tests.Load;

namespace ShardStore.Scenarios.Tenants;

/// <summary>Sends GET and SET in turns at a fixed rate, without waiting for replies. Latency counts from when a request
/// was due.</summary>
internal sealed class PacedLoad(IReadOnlyList<Target> targets, double perSecond, TimeSpan duration)
{
    private const int Keys = 64;

    private readonly int _count = (int)(perSecond * duration.TotalSeconds);
    private readonly Stopwatch _clock = new();
    private readonly Latencies _latencies = new();

    public double P99Ms => _latencies.Percentile(99);

    /// <summary>The rate of its replies as a part of the intended rate.</summary>
    public double Throughput { get; private set; }

    public async Task<PacedLoad> RunAsync()
    {
        Socket[] sockets = [.. targets.Select(target => target.Connect())];
        var commands = targets
            .Select(target => Enumerable.Range(0, Keys).Select(i => target.Command(i, IsWrite(i))).ToArray()).ToArray();
        _clock.Start();
        await Task.WhenAll(sockets.Select((socket, i) => OnThread(() => Receive(socket, i)))
            .Append(OnThread(() => Send(sockets, commands))));
        Throughput = Math.Min(1, duration / _clock.Elapsed);
        Array.ForEach(sockets, socket => socket.Dispose());
        return this;
    }

    private static bool IsWrite(int numberOnConnection) => numberOnConnection % 2 == 1;

    private static Task OnThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private TimeSpan DueOf(int number) => TimeSpan.FromSeconds(number / perSecond);

    private void Send(Socket[] sockets, byte[][][] commands)
    {
        for (var number = 0; number < _count; number++)
        {
            while (DueOf(number) - _clock.Elapsed is { Ticks: > 0 } wait)
                Thread.Sleep(Math.Max(1, (int)wait.TotalMilliseconds));
            var (index, connection) = Math.DivRem(number, sockets.Length);
            sockets[connection].Send(commands[connection][index % Keys]);
        }
    }

    private void Receive(Socket socket, int connection)
    {
        var (buffer, lines) = (new byte[16 * 1024], 0);
        for (var number = connection; number < _count; number += targets.Count)
        {
            for (lines -= Target.LinesOf(IsWrite(number / targets.Count)); lines < 0;)
                lines += Target.ReceiveLines(socket, buffer);
            _latencies.Add(_clock.Elapsed - DueOf(number));
        }
    }
}
