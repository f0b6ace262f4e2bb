using System.Diagnostics;

namespace ShardStore.Cli.Tools.Demo;

/// <summary>Cancels a calibration as soon as its remaining measurements no longer fit into the time allowed. Waiting
/// for the deadline itself would be too late, because a busy machine is also slow to stop the cluster.</summary>
internal sealed class CalibrationDeadline(TimeSpan allowed, CancellationToken stop) : IDisposable
{
    private readonly CancellationTokenSource _source = CancellationTokenSource.CreateLinkedTokenSource(stop);
    private readonly long _started = Stopwatch.GetTimestamp();
    private bool _isLifted = allowed == Timeout.InfiniteTimeSpan;

    public CancellationToken Token => _source.Token;

    /// <summary>The step that starts now must end in time for the <paramref name="later"/> work.</summary>
    public void Reserve(TimeSpan later)
    {
        if (_isLifted)
            return;
        var left = allowed - later - Stopwatch.GetElapsedTime(_started);
        if (left > TimeSpan.Zero)
            _source.CancelAfter(left);
        else
            _source.Cancel();
        Token.ThrowIfCancellationRequested();
    }

    /// <summary>The step that starts now takes at least <paramref name="duration"/>, and may use all time that is left.
    /// </summary>
    public void Require(TimeSpan duration)
    {
        Reserve(duration);
        Reserve(TimeSpan.Zero);
    }

    public void Lift()
    {
        _isLifted = true;
        _source.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => _source.Dispose();
}
