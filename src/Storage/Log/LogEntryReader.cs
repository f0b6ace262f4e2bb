namespace ShardStore.Storage.Log;

/// <summary>Reads the entries of an <see cref="AppendLog"/> from its cache or its segments, on any thread. A segment is
/// pinned while it is read, so that the log's gate is not held across I/O.</summary>
internal sealed class LogEntryReader(LogState state, LogCounters counters)
{
    public int Read(ulong stream, ulong from, ulong to, long bytesMax, List<LogRecord> into)
    {
        var start = into.Count;
        List<UncachedEntry>? uncached = null;
        lock (state.Gate)
        {
            if (state.Index.Find(stream) is not { } found || !found.Holds(from))
                return 0;
            var bytes = 0L;
            for (var position = from; position <= to && found.Holds(position); position++)
            {
                ref var slot = ref found[position];
                bytes += slot.PayloadBytes;
                if (into.Count > start && bytes > bytesMax)
                    break;
                into.Add(new LogRecord(position, slot.Tag, slot.Kind, slot.Payload));
                if (slot.IsCached)
                    continue;
                slot.Segment!.Pins++;
                (uncached ??= []).Add(new UncachedEntry(into.Count - 1, slot));
            }
        }
        if (uncached is not null)
            ReadUncached(stream, uncached, into);
        return into.Count - start;
    }

    // An entry cannot be read. Its neighbours in the segment are given up with it: whoever checkpoints past one passes
    // them too, and a disk with a bad spot is not asked for each of them.
    public void GiveUp(ulong stream, LogSegment segment, StorageCorruptException failure)
    {
        lock (state.Gate)
        {
            state.Evacuation.TryAdd(segment.Number, failure);
            if (state.Index.Find(stream) is { } found)
                state.Evacuation.GiveUp(stream, found.LastIn(segment));
        }
    }

    private void ReadUncached(ulong stream, List<UncachedEntry> uncached, List<LogRecord> into)
    {
        try
        {
            foreach (var entry in uncached)
            {
                var record = into[entry.At];
                var payload = ReadPayload(entry.Slot, stream, record.Position);
                into[entry.At] = record with { Payload = payload };
                counters.CountDiskRead();
            }
        }
        finally
        {
            lock (state.Gate)
            {
                foreach (var entry in uncached)
                    entry.Slot.Segment!.Pins--;
            }
        }
    }

    private ReadOnlyMemory<byte> ReadPayload(in LogSlot slot, ulong stream, ulong position)
    {
        try
        {
            return LogRecordReader.ReadPayload(slot, state.Salt, stream, position);
        }
        catch (StorageCorruptException damage)
        {
            GiveUp(stream, slot.Segment!, damage);
            throw;
        }
    }

    private readonly record struct UncachedEntry(int At, LogSlot Slot);
}
