using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Scaling;

/// <summary>One call of the provider. The loop polls it, and runs none of the provider's code.</summary>
internal sealed class ProviderCall(
    IScaleProvider provider, MetaView view, ScalingRules rules, long beganMicros, CancellationTokenSource cancellation)
{
    private volatile Task? _running;
    private bool _isNodeWaiting;
    private bool _isCanceled;

    public MetaView View => view;

    public ScalingRules Rules => rules;

    /// <summary>Until this time, the call of an earlier controller may still stop nodes.</summary>
    public long EarlierClosedUntilMs { get; init; }

    public bool HasEnded => _running is { IsCompleted: true };

    public void Start(IBackground background, Func<Task<bool>> isCurrent) => background.Run(
        () => _running = provider.ScaleAsync(ScaleRequest.Of(view), isCurrent, cancellation.Token),
        failure => _running ??= Task.FromException(failure!));

    public void NoteWaitingNode() => _isNodeWaiting = true;

    /// <summary>A node can join only after a call that stops nodes has ended, so a slow call gives way to it.</summary>
    public bool IsOverdue(long nowMicros, ScaleTiming timing) => SecondsAt(nowMicros) >= rules.ProviderTimeoutSeconds
        || (_isNodeWaiting && provider.StopsWhenCanceled && 1000 * SecondsAt(nowMicros) >= timing.JoinWaitMs);

    public void Cancel(IBackground background)
    {
        if (!_isCanceled)
            background.Run(cancellation.Cancel, _ => { });
        _isCanceled = true;
    }

    /// <summary>Any thread.</summary>
    public async Task StopAsync()
    {
        await cancellation.CancelAsync();
        await (_running ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Null if the call has succeeded.</summary>
    public string? FailureAt(long nowMicros, Action<Exception> onUnexpected)
    {
        var seconds = Math.Min(rules.ProviderTimeoutSeconds, SecondsAt(nowMicros));
        if (_running!.Exception?.InnerException is not { } problem)
            return _running.IsCanceled ? $"{provider.Name} did not finish within {seconds:0} s" : null;
        if (problem is IOException or UnauthorizedAccessException)
            return $"{provider.Name} failed: {problem.Message}";
        onUnexpected(problem);
        return $"{provider.Name} failed; see the controller's log";
    }

    private double SecondsAt(long nowMicros) => (nowMicros - beganMicros) / 1e6;
}
