namespace ShardStore.Engine;

/// <summary>Serializes a collection in the plain RDB encodings, which Redis converts to its compact ones.</summary>
internal readonly struct CollectionDump(ReadContext context, Collection collection)
{
    private readonly RdbWriter _payload = new();

    public ReadOnlySpan<byte> Write()
    {
        if (collection.Type == KeyType.Hash)
            WriteHash();
        else if (collection.Type is KeyType.Json or KeyType.BloomFilter)
            RdbModules.Write(context, collection, _payload);
        else if (collection.Type == KeyType.Stream)
            new StreamDump(context, new StreamValue(collection), _payload).Write();
        else
            WriteElements();
        return DumpFormat.Finish(_payload, collection.DueAtMs == 0 ? DumpFormat.Redis70 : DumpFormat.Redis74);
    }

    private void WriteElements()
    {
        var type = collection.Type switch
        {
            KeyType.List => RdbType.List,
            KeyType.Set => RdbType.Set,
            _ => RdbType.SortedSet,
        };
        _payload.WriteByte((byte)type);
        _payload.WriteLength((ulong)collection.Count);
        for (long rank = 0; rank < collection.Count; rank++)
        {
            WriteString(type == RdbType.List ? collection.Elements[rank].Value : collection.MemberAt(rank));
            if (type == RdbType.SortedSet)
                _payload.WriteInt64(BitConverter.DoubleToInt64Bits(Score.Decode(collection.Elements[rank].Value)));
        }
    }

    /// <summary>Expiry times are relative to the earliest one, plus 1, because 0 means none.</summary>
    private void WriteHash()
    {
        var (fields, earliestMs) = (new HashFields(collection, context.Keys), collection.DueAtMs);
        _payload.WriteByte((byte)(earliestMs == 0 ? RdbType.Hash : RdbType.ExpiringHash));
        if (earliestMs != 0)
            _payload.WriteInt64(earliestMs);
        _payload.WriteLength((ulong)collection.Count);
        var order = new NaturalOrder(collection, stackalloc int[NaturalOrder.RoomFor(collection, context.Level)]);
        for (long i = 0; i < collection.Count; i++)
        {
            var field = fields[order[i]];
            if (earliestMs != 0)
                _payload.WriteLength(field.ExpireAtMs == 0 ? 0 : (ulong)(field.ExpireAtMs - earliestMs + 1));
            WriteString(collection.MemberAt(order[i]));
            WriteString(field.Value);
        }
    }

    private void WriteString(ReadOnlySpan<byte> text)
    {
        context.Hold(text.Length);
        _payload.WriteString(text);
    }
}
