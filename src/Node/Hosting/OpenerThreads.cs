using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Hosting;

/// <summary>Runs a node's <see cref="NodeCore.Opener"/> on all cores, and logs its progress.</summary>
internal sealed partial class OpenerThreads(NodeCore core, ILogger logger)
{
    private static readonly TimeSpan s_logPeriod = TimeSpan.FromSeconds(10);

    private Task _opening = Task.CompletedTask;
    private volatile bool _isStopped;

    public void Start()
    {
        var threads = Math.Min(Environment.ProcessorCount, core.Hosts.Unopened.Count);
        _opening = Task.WhenAll(Enumerable.Range(0, threads).Select(_ => Task.Factory.StartNew(
            OpenAll, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
    }

    /// <summary>Returns when all stores are open, or after the wait. The loops must not be running yet.</summary>
    public async Task WaitAsync(TimeSpan wait)
    {
        if (await HasEndedAsync(wait, CancellationToken.None))
            await _opening;
        foreach (var host in core.Hosts.All)
            core.Opener.AddOpened(host);
    }

    /// <summary>Completes when the remaining stores are open, and fails if one of them cannot be.</summary>
    public async Task WatchAsync(CancellationToken stop)
    {
        if (core.Hosts.Unopened.Count == 0)
            return;
        do
            LogProgress(logger, core.Hosts.Unopened.Progress);
        while (!await HasEndedAsync(s_logPeriod, stop) && !stop.IsCancellationRequested);
        if (stop.IsCancellationRequested)
            return;
        await _opening;
        LogDone(logger, core.Hosts.Unopened.Found.Length);
    }

    /// <summary>Waits for the stores that are being opened, and leaves the others closed.</summary>
    public async Task StopAsync()
    {
        _isStopped = true;
        await _opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(4062, LogLevel.Information, "Starting: {Progress}, and each one serves as soon as it is open")]
    private static partial void LogProgress(ILogger logger, string progress);

    [LoggerMessage(4063, LogLevel.Information, "All {Count} replicas have been opened")]
    private static partial void LogDone(ILogger logger, int count);

    private async Task<bool> HasEndedAsync(TimeSpan wait, CancellationToken stop)
    {
        await _opening.WaitAsync(wait, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _opening.IsCompleted;
    }

    private void OpenAll()
    {
        try
        {
            while (!_isStopped && core.Opener.OpenNext() is { } host)
                host.Post(() => core.Opener.AddOpened(host));
        }
        catch
        {
            _isStopped = true;
            throw;
        }
    }
}
