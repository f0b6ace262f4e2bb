using System.Diagnostics;
using ShardStore.Client;

namespace ShardStore.Extensions.Locking;

/// <summary>
/// The key that is a lock, from the side of one owner. Every change expects the version that the owner saw last, so it
/// touches nothing that has meanwhile gone to another. When an answer was lost, the value tells whether the change was
/// made: it names its owner. Used by one flow at a time.
/// </summary>
internal sealed class LockRecord(ShardStoreClient client, string name, TimeSpan expiry)
{
    private static readonly ExpiringValue s_released = new("released", TimeSpan.FromMilliseconds(1));
    private static readonly TimeSpan s_releaseMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_throttledPause = TimeSpan.FromMilliseconds(50);

    private readonly KvBytes _owner =
        $"{Environment.MachineName} process {Environment.ProcessId} {Guid.NewGuid():N}";

    private long _endTimestamp;

    /// <summary>0 while the lock is not held.</summary>
    internal long Version { get; private set; }

    /// <summary>What is left of the time for which the cluster surely keeps the lock: counted from before it was asked.
    /// </summary>
    internal TimeSpan Left => Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), _endTimestamp);

    internal TimeSpan Expiry => expiry;

    internal static bool IsThrottled(ClientException error) => error.ErrorCode == "SHARDSTORE.THROTTLED";

    /// <summary>Takes or prolongs the lock. False when another has it.</summary>
    /// <exception cref="ClientException">Nobody knows, or the cluster refused.</exception>
    internal async Task<bool> TryHoldAsync(CancellationToken cancellationToken)
    {
        var asked = Stopwatch.GetTimestamp();
        while (true)
        {
            var written = await client.CompareAndSetAsync(
                name, Version, new ExpiringValue(_owner, expiry), cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            if (written.IsDone)
            {
                Version = written.Value;
                _endTimestamp = asked + (long)(expiry.TotalSeconds * Stopwatch.Frequency);
                return true;
            }
            if (!written.IsConditionFailed)
                throw written.Error!;
            if (written.Value != 0 && await IsOursAsync(null, cancellationToken).ConfigureAwait(false))
                continue;
            Version = 0;
            return false;
        }
    }

    /// <summary>Reads only, so that many who wait cost the cluster little.</summary>
    internal async Task<bool> IsFreeAsync(CancellationToken cancellationToken)
    {
        var seen = await client.GetVersionedAsync(name, cancellationToken: cancellationToken).ConfigureAwait(false);
        return seen.Value is null;
    }

    /// <summary>Gives the lock back if it is still ours. One that cannot be given back ends by itself. A
    /// quota only postpones the release, so that is tried for as long as the lock lasts.</summary>
    internal async Task ReleaseAsync()
    {
        while (Version != 0)
        {
            try
            {
                if (await TryDeleteAsync().ConfigureAwait(false) || await TryExpireAsync().ConfigureAwait(false))
                    Version = 0;
            }
            catch (ClientException error) when (IsThrottled(error) && Left > TimeSpan.Zero)
            {
                await Task.Delay(s_throttledPause).ConfigureAwait(false);
            }
            catch (Exception error) when (error is ClientException or ObjectDisposedException)
            {
                Version = 0;
            }
        }
    }

    /// <summary>Unlike a write, a deletion is accepted at a storage quota, above maxmemory and on a full disk. Returns
    /// false if the user may not call the command, or the cluster does not have it yet.</summary>
    private async Task<bool> TryDeleteAsync()
    {
        var delete = new RawCommand { Name = "DELIFEQ", Arguments = [name, _owner], Kind = RawCommandKind.Write };
        try
        {
            await client.ExecuteAsync(delete, s_releaseMax).ConfigureAwait(false);
            return true;
        }
        catch (ClientException error) when (error.ErrorCode is "NOPERM" or "ERR")
        {
            return false;
        }
    }

    /// <summary>Lets the key live for one more millisecond. Returns false if that must be repeated.</summary>
    private async Task<bool> TryExpireAsync()
    {
        var written = await client.CompareAndSetAsync(name, Version, s_released, s_releaseMax).ConfigureAwait(false);
        if (written.Error is { } error)
            throw error;
        return written.IsDone || !await IsOursAsync(s_releaseMax, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>True when a change whose answer was lost had been made; then its version is known again.</summary>
    private async Task<bool> IsOursAsync(TimeSpan? deadline, CancellationToken cancellationToken)
    {
        var seen = await client.GetVersionedAsync(name, deadline, cancellationToken).ConfigureAwait(false);
        if (seen.Value != _owner)
            return false;
        Version = seen.Version;
        return true;
    }
}
