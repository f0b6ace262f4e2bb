using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Hosting;

/// <summary>Looks again and again whether a loop or the log's disk stands still, once the process is warm.</summary>
internal sealed class StallLookout(NodeCore core, LogCommitterThread committer, string node, ILogger logger)
{
    /// <summary>So long after it began to serve, a process still compiles, and its slow turns say nothing.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);
    private volatile bool _isWarm;

    public bool IsWarm => _isWarm;

    public StallWatch Watch { get; } = Of(core, committer, node, logger);

    public async Task RunAsync(CancellationToken stop)
    {
        await Task.Delay(WarmUp, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isWarm = true;
        while (!stop.IsCancellationRequested)
        {
            Watch.Look();
            await Polling.NextAsync(Period, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static StallWatch Of(NodeCore core, LogCommitterThread committer, string node, ILogger logger)
    {
        var first = core.Hosts.First;
        var turns = core.Hosts.All.Select(host => (Func<StallWatch.Activity>)(() =>
        {
            var (part, since) = host.Watch.Present;
            return new StallWatch.Activity(EventTypes.EventLoopStalled, part, since);
        }));
        return new StallWatch(
            first.Clock,
            [
                .. turns,
                () => new StallWatch.Activity(EventTypes.LogWriteStalled, null, committer.CommittingSinceMicros),
            ],
            what => ControllerLog.Stalled(logger, what),
            stall => first.Post(() => core.Teller.Tell(stall with { Node = node })));
    }
}
