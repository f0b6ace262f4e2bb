namespace ShardStore.Engine;

/// <summary>Serializes a stream as Redis 7.0 does, or as Redis 8.6 does if it has state for XADD IDMP.
/// <see cref="RdbStreamParser"/> describes the format.</summary>
internal readonly struct StreamDump(ReadContext context, StreamValue stream, RdbWriter payload)
{
    private readonly bool _hasProducers = Features.DumpedProducers.IsEnabledAt(context.Level)
        && new StreamProducers(stream.Collection).HasState(context.NowMs);

    public void Write()
    {
        payload.WriteByte((byte)(_hasProducers ? RdbType.StreamWithProducers : RdbType.CountedStream));
        payload.WriteLength((ulong)stream.BlockCount);
        for (long rank = 0; rank < stream.Count; rank += StreamValue.BlockEntries)
            WriteBlock(rank, Math.Min(StreamValue.BlockEntries, stream.Count - rank));
        payload.WriteLength((ulong)stream.Count);
        WriteId(stream.LastId);
        WriteId(stream.FirstId);
        WriteId(stream.MaxDeletedId);
        payload.WriteLength((ulong)stream.AddedCount);
        for (var (rank, end) = Begin(stream.Groups); rank < end; rank++)
        {
            WriteName(stream.Groups.NameAt(rank));
            WriteGroup(ConsumerGroup.At(stream, rank));
        }
        if (_hasProducers)
            new StreamProducers(stream.Collection).Dump(context, payload);
    }

    /// <summary>The block has no shared field names, so each entry lists its own.</summary>
    private void WriteBlock(long first, long count)
    {
        var (block, firstId) = (new ListpackWriter(), stream.IdAt(first));
        block.AddIntegers(count, 0, 0, 0);
        for (var rank = first; rank < first + count; rank++)
        {
            var entry = stream.Entries[rank];
            var fields = new StreamFields(entry.Value);
            var (id, words) = (StreamId.Decode(entry.Key), fields.Count());
            context.Hold(entry.Value.Length + words);
            block.AddIntegers(0, (long)(id.Ms - firstId.Ms), (long)(id.Sequence - firstId.Sequence), words / 2);
            foreach (var field in fields)
                block.AddString(field);
            block.AddIntegers(4 + words);
        }
        payload.WriteLength(StreamId.Bytes);
        WriteRawId(firstId);
        block.WriteTo(payload);
    }

    /// <summary>The format has no entries without an owner, so released ones go to the consumer with an empty name.
    /// <see cref="CollectionLoader"/> recognizes them by their time, which is 0.</summary>
    private void WriteGroup(ConsumerGroup group)
    {
        List<StreamId> released = [];
        WriteId(group.LastDeliveredId);
        payload.WriteLength((ulong)group.ReadCount);
        for (var (rank, end) = Begin(group.Pending); rank < end; rank++)
        {
            var delivery = group.DeliveryAt(group.Pending, rank);
            context.Hold(StreamId.Bytes);
            WriteRawId(delivery.Id);
            if (delivery.IsReleased)
                released.Add(delivery.Id);
            payload.WriteInt64(delivery.ReportedTimeMs);
            payload.WriteLength((ulong)delivery.Count);
        }
        var addsConsumer = released.Count > 0 && group.FindConsumer([]) is null;
        var (first, last) = Begin(group.Consumers, addsConsumer ? 1 : 0);
        for (var rank = addsConsumer ? first - 1 : first; rank < last; rank++)
        {
            var consumer = rank < first ? new Consumer(stream, Number: 0, SeenMs: 0) : group.ConsumerAt(rank);
            WriteName(rank < first ? [] : group.Consumers.NameAt(rank));
            payload.WriteInt64(consumer.SeenMs);
            if (_hasProducers)
                payload.WriteInt64(consumer.ActiveMs);
            for (var (owned, ownedEnd) = Begin(consumer.Owned, released.Count); owned < ownedEnd; owned++)
                WriteRawId(consumer.Owned.IdAt(owned));
            foreach (var id in released)
                WriteRawId(id);
            released.Clear();
        }
    }

    /// <summary>Writes the size of a section, and returns its ranks.</summary>
    private (long Start, long End) Begin(TreeSection section, int added = 0)
    {
        payload.WriteLength((ulong)(section.Count + added));
        return (section.Start, section.End);
    }

    private void WriteName(ReadOnlySpan<byte> name)
    {
        context.Hold(name.Length);
        payload.WriteString(name);
    }

    private void WriteId(StreamId id)
    {
        payload.WriteLength(id.Ms);
        payload.WriteLength(id.Sequence);
    }

    private void WriteRawId(StreamId id) => payload.WriteRaw(id.Encode(stackalloc byte[StreamId.Bytes]));
}
