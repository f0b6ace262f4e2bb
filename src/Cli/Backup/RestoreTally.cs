using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Backup;

/// <summary>Counts of a restore. Safe from any thread.</summary>
internal sealed class RestoreTally
{
    private long _written;
    private long _expired;
    private long _kept;
    private long _readBack;
    private long _userBytes;

    public long Written => Interlocked.Read(ref _written);
    public long Expired => Interlocked.Read(ref _expired);
    public long Kept => Interlocked.Read(ref _kept);

    public long ReadBack => Interlocked.Read(ref _readBack);
    public long UserBytes => Interlocked.Read(ref _userBytes);

    public void OnWritten(int keys, long bytes)
    {
        Interlocked.Add(ref _written, keys);
        Interlocked.Add(ref _userBytes, bytes);
    }

    /// <summary>The nodes have counted the keys in their stores.</summary>
    public void Add(RestoredView restored) => Add(new RestoreTally
    {
        _written = restored.Keys,
        _expired = restored.ExpiredKeys,
        _readBack = restored.Keys,
        _userBytes = restored.Bytes,
    });

    public void Add(RestoreTally other)
    {
        Interlocked.Add(ref _written, other.Written);
        Interlocked.Add(ref _expired, other.Expired);
        Interlocked.Add(ref _kept, other.Kept);
        Interlocked.Add(ref _readBack, other.ReadBack);
        Interlocked.Add(ref _userBytes, other.UserBytes);
    }

    public void OnExpired() => Interlocked.Increment(ref _expired);

    public void OnKept(int keys) => Interlocked.Add(ref _kept, keys);

    public void OnReadBack(long keys) => Interlocked.Add(ref _readBack, keys);
}
