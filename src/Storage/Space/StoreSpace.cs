using ShardStore.Storage.Faster;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Space;

/// <summary>A store's part in the node's <see cref="IDiskAccount"/>. It claims the pages that are only in memory,
/// because the next checkpoint has to write them. Without an account, there is always room.</summary>
internal sealed class StoreSpace : IDisposable
{
    private const long ClaimedAtOnceBytes = 64 << 10;
    private const long SettledAtOnceBytes = 1 << 20;
    private const long MovedBytesMax = 8 << 20;

    private volatile IDiskAccount? _account;
    private DiskClaim? _claim;
    private ShardLog? _log;
    private long _claimedUntil;
    private long _nextSettleAddress;

    /// <summary>May be set from any thread.</summary>
    public IDiskAccount? Account { get => _account; set => _account = value; }

    public bool IsLow => _account?.IsLow == true;

    public bool IsScarce => _account?.IsScarce == true;

    /// <summary>Snapshots keep the files that compaction would free.</summary>
    public bool AreFilesHeld { get; set; }

    public long UnwrittenBytes => _claim?.Bytes ?? 0;

    /// <summary>Compaction writes before it frees anything. It uses the room of deletions only while what it has
    /// already moved is being given back, or it would stop them and the log for nothing.</summary>
    /// <param name="stepBytes">What it would write next.</param>
    /// <param name="movedBytes">What it has passed since the last checkpoint.</param>
    public bool MayCompact(long stepBytes, long movedBytes) => _account is not { IsScarce: true } account
        || (!AreFilesHeld && account.HasRoomFor(
            stepBytes, movedBytes < MovedBytesMax && Reclaimer.IsIdle ? DiskUse.Compaction : DiskUse.Deletion));

    /// <summary>Called after each write, so it must be cheap.</summary>
    public void OnWritten(ShardLog log)
    {
        if (_claim is null || log != _log || log.TailAddress >= _nextSettleAddress)
            Count(log);
        else if (log.TailAddress - _claimedUntil >= ClaimedAtOnceBytes)
            Claim(_claim, log.TailAddress);
    }

    public void Count(ShardLog log)
    {
        if (_account is not { } account)
            return;
        _claim ??= new DiskClaim(account);
        long tail = log.TailAddress;
        if (log == _log && tail == _claimedUntil && _claim.Bytes == 0)
            return;
        long flushed = Math.Min(tail, log.Pages.FlushedUntilAddress);
        if (log != _log)
        {
            // The pages of a cleared log are never written.
            _claim.OnWritten(_claim.Bytes);
            (_log, _claimedUntil) = (log, flushed);
        }
        Claim(_claim, tail);
        _claim.OnWritten(_claim.Bytes - (tail - flushed));
        _nextSettleAddress = tail + SettledAtOnceBytes;
    }

    public void Dispose() => _claim?.Dispose();

    private void Claim(DiskClaim claim, long tail)
    {
        claim.Add(tail - _claimedUntil);
        _claimedUntil = tail;
    }
}
