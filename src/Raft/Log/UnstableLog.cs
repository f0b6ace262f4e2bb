namespace ShardStore.Raft;

/// <summary>The tail of the log that is not durable here yet. Its first entry always follows the last durable one.
/// </summary>
internal sealed class UnstableLog
{
    private readonly List<LogEntry> _entries = [];

    // How many of the entries a Ready has carried out. Invariant: 0 <= _handedOut <= _entries.Count.
    private int _handedOut;
    private long _handedOutBytes;

    public int Count => _entries.Count;

    public LogEntry Last => _entries[^1];

    public LogEntry this[int offset] => _entries[offset];

    public void Add(in LogEntry entry) => _entries.Add(entry);

    /// <summary>Whether an entry can be handed out while at most so many bytes may be on their way to the disk.
    /// </summary>
    public bool HasNew(long bytesMax) => _handedOut < _entries.Count && _handedOutBytes < bytesMax;

    /// <summary>How many entries will have been handed out after the next <see cref="HandOut"/>.</summary>
    public int CountWithin(long bytesMax)
    {
        int count = _handedOut;
        for (long bytes = _handedOutBytes; count < _entries.Count && bytes < bytesMax; count++)
        {
            bytes += _entries[count].Payload.Length;
        }

        return count;
    }

    public void HandOut(List<LogEntry> into, long bytesMax)
    {
        for (; HasNew(bytesMax); _handedOut++)
        {
            into.Add(_entries[_handedOut]);
            _handedOutBytes += _entries[_handedOut].Payload.Length;
        }
    }

    /// <summary>The first <paramref name="count"/> entries became durable.</summary>
    public void DropFirst(int count)
    {
        Invariant.Check(count <= _handedOut, "only entries that were handed out become durable");
        ForgetBytes(0, count);
        _entries.RemoveRange(0, count);
        _handedOut -= count;
    }

    /// <summary>A conflict: keeps only the first <paramref name="count"/> entries.</summary>
    public void Keep(int count)
    {
        ForgetBytes(count, _handedOut);
        _entries.RemoveRange(count, _entries.Count - count);
        _handedOut = Math.Min(_handedOut, count);
    }

    private void ForgetBytes(int from, int end)
    {
        for (int at = from; at < end; at++)
        {
            _handedOutBytes -= _entries[at].Payload.Length;
        }
    }
}
