using ShardStore.Client;

namespace ShardStore.Extensions.Locking;

/// <summary>
/// A lock that is held. It renews itself until it is disposed, which gives it back. A holder that stood still for
/// longer than <see cref="LockOptions.Expiry"/> may go on for a moment after the lock has gone to another: no lock over
/// a network can prevent that. Therefore pass <see cref="FencingToken"/> with every write that the lock protects, and
/// have the receiver refuse a smaller one than it has seen.
/// </summary>
public sealed class ShardStoreLock : IAsyncDisposable
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(50);

    private readonly LockRecord _record;
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenSource _releasing = new();
    private readonly Task _renewing;
    private int _disposed;

    internal ShardStoreLock(string name, LockRecord record)
    {
        Name = name;
        FencingToken = record.Version;
        Lost = _lost.Token;
        _record = record;
        _renewing = RenewAsync();
    }

    /// <summary>The key that is the lock.</summary>
    public string Name { get; }

    /// <summary>Larger for each holder than for all before it.</summary>
    public long FencingToken { get; }

    /// <summary>Fires when the lock ended before it was given back: it could not be renewed in time, or somebody wrote
    /// to its key. Pass it to whatever must stop then.</summary>
    public CancellationToken Lost { get; }

    /// <summary>True until the lock is lost or given back.</summary>
    public bool IsHeld => !Lost.IsCancellationRequested && Volatile.Read(ref _disposed) == 0;

    /// <summary>Gives the lock back, if it is still this one's. Never throws; when the cluster does not answer, the
    /// lock ends by itself. If the tenant has exceeded its rate, this waits until it may release the lock.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        await _releasing.CancelAsync().ConfigureAwait(false);
        // What those who listen to Lost throw is theirs, and must not keep the lock from being given back.
        await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _record.ReleaseAsync().ConfigureAwait(false);
        _releasing.Dispose();
        _lost.Dispose();
    }

    private async Task RenewAsync()
    {
        try
        {
            do
            {
                var pause = _record.Left - (_record.Expiry * 2 / 3);
                if (pause > TimeSpan.Zero)
                    await Task.Delay(pause, _releasing.Token).ConfigureAwait(false);
            }
            while (await TryRenewAsync().ConfigureAwait(false));
            await _lost.CancelAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_releasing.IsCancellationRequested)
        {
            return;
        }
    }

    /// <summary>False when the lock is another's, or its time was over before the cluster answered.</summary>
    private async Task<bool> TryRenewAsync()
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_releasing.Token);
        limit.CancelAfter(_record.Left > TimeSpan.Zero ? _record.Left : TimeSpan.Zero);
        try
        {
            while (true)
            {
                try
                {
                    return await _record.TryHoldAsync(limit.Token).ConfigureAwait(false);
                }
                catch (ClientException)
                {
                    await Task.Delay(s_retryPause, limit.Token).ConfigureAwait(false);
                }
            }
        }
        catch (Exception error) when (!_releasing.IsCancellationRequested
            && error is OperationCanceledException or ObjectDisposedException)
        {
            return false;
        }
    }
}
