namespace ShardStore.Engine;

/// <summary>Writes stream entries into a reply.</summary>
internal struct StreamEntryWriter(ReadContext context)
{
    private const int BatchBytesMax = 64 << 20;

    private long _bytes;

    /// <summary>Commands that hand out entries stop here and leave the rest for the next call. Reaching the limit of a
    /// reply would fail them after they have changed the group.</summary>
    public readonly bool IsFull => _bytes >= BatchBytesMax;

    /// <summary>With the option CLAIM, each entry also has its idle time and its number of earlier deliveries.
    /// </summary>
    public void Write(StreamValue stream, long rank, (long IdleMs, long Count)? history = null)
    {
        var entry = stream.Entries[rank];
        Begin(StreamId.Decode(entry.Key), entry.Value.Length, history is null ? 2 : 4);
        var fields = new StreamFields(entry.Value);
        context.Reply.WriteArrayHeader(fields.Count());
        foreach (var field in fields)
            context.Reply.WriteBulk(field);
        if (history is not var (idleMs, count))
            return;
        context.Reply.WriteInteger(idleMs);
        context.Reply.WriteInteger(count);
    }

    public void WriteDeleted(StreamId id)
    {
        Begin(id, 0);
        context.Reply.WriteNullArray();
    }

    /// <summary>Accounts for an ID that the caller writes.</summary>
    public void CountId() => _bytes += StreamId.Bytes + WorkBudget.Element;

    public void WriteArray(StreamValue stream, long first, long count, int step = 1)
    {
        context.Reply.WriteArrayHeader((int)count);
        for (long i = 0; i < count; i++)
            Write(stream, first + (i * step));
    }

    private void Begin(StreamId id, int bytes, int items = 2)
    {
        CountId();
        _bytes += bytes;
        context.CountElement(StreamId.Bytes + bytes);
        context.Reply.WriteArrayHeader(items);
        id.WriteTo(context.Reply);
    }
}

/// <summary>Enumerates the field names and values of a stored entry in turn.</summary>
internal ref struct StreamFields(ReadOnlySpan<byte> stored)
{
    private readonly ReadOnlySpan<byte> _stored = stored;
    private int _at;

    public ReadOnlySpan<byte> Current { get; private set; }

    public readonly StreamFields GetEnumerator() => this;

    public bool MoveNext()
    {
        if (_at == _stored.Length)
            return false;
        var length = (int)Varint.Read(_stored, ref _at);
        Current = _stored.Slice(_at, length);
        _at += length;
        return true;
    }

    public readonly int Count()
    {
        var count = 0;
        foreach (var _ in this)
            count++;
        return count;
    }
}
