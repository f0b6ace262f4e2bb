namespace ShardStore.Storage.Space;

/// <summary>The disk space that one writer has reserved and not yet written. Used by one thread at a time.</summary>
public sealed class DiskClaim(IDiskAccount account) : IDisposable
{
    public long Bytes { get; private set; }

    /// <summary>Raises the claim to so many bytes, unless that would take the room of a more important use.</summary>
    public bool TryCover(long bytes, DiskUse use)
    {
        long missing = bytes - Bytes;
        if (missing <= 0)
            return true;
        if (!account.HasRoomFor(missing, use))
            return false;
        Add(missing);
        // Another thread may have been given the same room.
        if (account.HasRoomFor(0, use))
            return true;
        Add(-missing);
        return false;
    }

    /// <summary>For bytes that can no longer be refused.</summary>
    public void Add(long bytes)
    {
        Bytes += bytes;
        account.Promise(bytes);
    }

    public void OnWritten(long bytes)
    {
        long settled = Math.Clamp(bytes, 0, Bytes);
        Bytes -= settled;
        account.Settle(settled);
    }

    public void Dispose() => OnWritten(Bytes);
}
