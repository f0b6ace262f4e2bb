namespace ShardStore.Storage.Faster;

/// <summary>What FASTER asked the disk for on a reader's thread. It asks while it holds back the reuse of log memory,
/// which the writer waits for: so the disk is read only after FASTER has returned, or not at all.</summary>
internal sealed class DeferredRead(LogDevice device)
{
    [ThreadStatic]
    private static DeferredRead? t_current;

    private DiskRead? _read;

    /// <summary>That of the reader at work on this thread.</summary>
    public static DeferredRead? Current
    {
        get => t_current;
        set => t_current = value;
    }

    /// <summary>A read was left out or went wrong since <see cref="Restart"/>: FASTER's answer means nothing.</summary>
    public bool IsCutShort { get; private set; }

    public void Restart()
    {
        IsCutShort = false;
        _read = null;
    }

    public void Keep(in DiskRead read) => _read = read;

    /// <summary>FASTER may ask for more before this returns: a longer piece, or the next record with this
    /// hash.</summary>
    public void Finish(bool mayWait)
    {
        while (_read is { } read)
        {
            _read = null;
            if (!device.TryReadBeside(read.Address, read.Bytes, mayWait))
                CutShort(read);
            read.Callback(0, (uint)read.Length, read.Context);
        }
    }

    /// <summary>Zeros are a record without a key or a record before it, which ends the search.</summary>
    private void CutShort(in DiskRead read)
    {
        IsCutShort = true;
        read.Bytes.Clear();
    }
}
