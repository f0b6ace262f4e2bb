using System.Diagnostics;
using ShardStore.Client;

namespace ShardStore.Extensions.Locking;

/// <summary>Locks over the whole cluster, for work that only one process may do at a time. ShardStore only.</summary>
public static class ShardStoreLocks
{
    private const int PauseMsMin = 10;
    private const int PauseMsMax = 250;

    // A lock that was asked for when the caller gave up is given back, if the answer comes soon enough.
    private static readonly TimeSpan s_lastAnswerMax = TimeSpan.FromSeconds(1);

    /// <summary>Takes a lock.</summary>
    /// <param name="client">The cluster.</param>
    /// <param name="name">The key that is the lock. It serves nothing else.</param>
    /// <param name="options">How long to wait, and how long the lock outlives a dead holder.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="TimeoutException">Others held it all the time.</exception>
    /// <exception cref="ClientException">The cluster did not answer, or refused.</exception>
    public static async Task<ShardStoreLock> LockAsync(
        this ShardStoreClient client, string name, LockOptions options = default,
        CancellationToken cancellationToken = default) =>
        await client.TryLockAsync(name, options, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException(
                $"could not acquire the lock '{name}' within {options.Wait} because another process held it");

    /// <summary>Takes a lock, or returns null when others held it all the time.</summary>
    /// <inheritdoc cref="LockAsync"/>
    public static async Task<ShardStoreLock?> TryLockAsync(
        this ShardStoreClient client, string name, LockOptions options = default,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(name);
        cancellationToken.ThrowIfCancellationRequested();
        var record = new LockRecord(client, name, options.Expiry);
        var started = Stopwatch.GetTimestamp();
        var isTaken = false;
        for (var pauseMs = PauseMsMin; ; pauseMs = Math.Min(pauseMs * 2, PauseMsMax))
        {
            try
            {
                if ((!isTaken || await record.IsFreeAsync(cancellationToken).ConfigureAwait(false))
                    && await TryHoldAsync(record, cancellationToken).ConfigureAwait(false))
                    return new ShardStoreLock(name, record);
                isTaken = true;
                if (Left() == TimeSpan.Zero)
                    return null;
            }
            catch (ClientException error) when (LockRecord.IsThrottled(error) && Left() > TimeSpan.Zero)
            {
                // An earlier attempt may have taken the lock, which only the next write finds out.
                isTaken = false;
            }
            // Jittered, so that those who wait do not all come at once.
            var (pause, left) = (TimeSpan.FromMilliseconds(Random.Shared.Next(pauseMs / 2, pauseMs + 1)), Left());
            await Task.Delay(pause < left ? pause : left, cancellationToken).ConfigureAwait(false);
        }

        TimeSpan Left() => TimeSpan.FromTicks(Math.Max(0, (options.Wait - Stopwatch.GetElapsedTime(started)).Ticks));
    }

    /// <summary>The caller's cancellation ends the wait for an answer a little later than at once: otherwise a lock
    /// that the cluster has just given would stay with nobody until it expires.</summary>
    private static async Task<bool> TryHoldAsync(LockRecord record, CancellationToken cancellationToken)
    {
        using var patience = new CancellationTokenSource();
        using (cancellationToken.UnsafeRegister(
            static state => ((CancellationTokenSource)state!).CancelAfter(s_lastAnswerMax), patience))
        {
            var isHeld = await record.TryHoldAsync(patience.Token).ConfigureAwait(false);
            // The expiry counts from the first attempt, so retries may have used it up.
            if (isHeld && record.Left < record.Expiry / 3)
                isHeld = await record.TryHoldAsync(patience.Token).ConfigureAwait(false);
            if (isHeld && cancellationToken.IsCancellationRequested)
                await record.ReleaseAsync().ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            return isHeld;
        }
    }
}
