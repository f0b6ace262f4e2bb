using System.Diagnostics;

namespace ShardStore.Scenarios.Unequal;

/// <summary>Sends requests at a rate that can change, without waiting for their replies. One in eleven writes, and the
/// first ones write every key.</summary>
internal sealed class OpenLoad : IAsyncDisposable
{
    public static readonly string[] Keys = [.. Enumerable.Range(0, 500).Select(i => $"key:{i}")];

    private const int WriteEvery = 11;

    private readonly Task _sending;
    private volatile bool _isStopped;

    /// <param name="send">Receives the number of a request and whether it writes.</param>
    public OpenLoad(Action<int, bool> send) => _sending = Task.Factory.StartNew(
        () => Send(send), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public double PerSecond { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public async ValueTask DisposeAsync()
    {
        _isStopped = true;
        await _sending;
    }

    private void Send(Action<int, bool> send)
    {
        var (clock, last, due, sent) = (Stopwatch.StartNew(), 0.0, 0.0, 0);
        for (; !_isStopped; Thread.Sleep(1))
        {
            var now = clock.Elapsed.TotalSeconds;
            (due, last) = (due + (PerSecond * (now - last)), now);
            for (; sent < due; sent++)
                send(sent, sent < Keys.Length || sent % WriteEvery == 0);
        }
    }
}
