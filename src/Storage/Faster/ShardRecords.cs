using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>Records of clients over the log: stamps, checks and counters, and long values in parts. Every write looks
/// at the old record first, to take it out of the counters.</summary>
internal sealed class ShardRecords(ShardLog log, in StoreCounters counters, long[]? databaseBytes)
{
    /// <summary>Hashing a longer key twice would cost more than the cache misses.</summary>
    public const int PrefetchedKeyBytesMax = 128;

    private readonly ReadSink _sink = new();
    private StoreCounters _counters = counters.Snapshot();
    private readonly KeyRoom _key = new();
    private byte[] _record = new byte[1024];

    public StoreCounters Counters => _counters;

    public DatabaseSizes Sizes { get; } = new(log, databaseBytes);

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        StoreLimits.Check(space, key.Length);
        _sink.Begin(into);
        if (!log.TryFind(KeyOf(space, key), _sink))
            return false;
        if (_sink.Header.Format == RecordCodec.FormatHead)
            ReadParts(key, _sink.Header, into);
        return true;
    }

    public int? LengthOf(KeySpace space, ReadOnlySpan<byte> key)
    {
        StoreLimits.Check(space, key.Length);
        return TryFindHeader(space, key, out RecordHeader header) ? header.ValueBytes : null;
    }

    /// <summary>Returns the key's hash.</summary>
    public long PrefetchIndex(KeySpace space, ReadOnlySpan<byte> key) =>
        key.Length > PrefetchedKeyBytesMax ? 0 : log.Index.Prefetch(KeyOf(space, key));

    /// <summary>Returns the sequence of the replaced record, or 0. That record is copied if it has a tag.</summary>
    public ulong Put(
        in RecordStamp stamp, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, RecordBuffer? tagged = null)
    {
        StoreLimits.Check(stamp.Space, key.Length);
        StoreLimits.CheckValue(value.Length, stamp.ExpireAtMs);
        int parts = RecordCodec.PartsOf(value.Length);
        uint crc = parts == 0 ? RecordHash.Crc(stamp, key, value) : PutParts(stamp, key, value);
        ReadOnlySpan<byte> stored = parts == 0 ? Whole(stamp, crc, value) : Head(stamp, crc, value.Length, key);
        ReadOnlySpan<byte> storedKey = KeyOf(stamp.Space, key);
        bool wasAwaited = Sizes.Awaits(storedKey);
        _sink.Begin(tagged, onlyIfTagged: true);
        bool replaces = log.Replace(storedKey, stored, _sink);
        RecordHeader old = _sink.Header;
        long size = key.Length + value.Length + (parts == 0 ? RecordTag.OwnedBytes(stamp.Sequence, value) : 0);
        // A record that was overwritten in place is still ahead of the measurement.
        if (!wasAwaited || !Sizes.Awaits(storedKey))
            Sizes.Add(stamp.Space, replaces && !wasAwaited ? size - SizeOfOld(key) : size);
        for (int part = parts; part < old.Parts; part++)
            DeletePart(stamp.Space, key, part);
        if (replaces)
            _counters.Remove(old.Stamp, old.Crc, key.Length, old.ValueBytes);
        _counters.Add(stamp, crc, key.Length, value.Length);
        return replaces ? old.Stamp.Sequence : 0;
    }

    public bool Delete(KeySpace space, ReadOnlySpan<byte> key)
    {
        StoreLimits.Check(space, key.Length);
        if (!TryFindHeader(space, key, out RecordHeader old))
            return false;
        ReadOnlySpan<byte> storedKey = KeyOf(space, key);
        if (!Sizes.Awaits(storedKey))
            Sizes.Add(space, -SizeOfOld(key));
        log.Delete(storedKey);
        for (int part = 0; part < old.Parts; part++)
            DeletePart(space, key, part);
        _counters.Remove(old.Stamp, old.Crc, key.Length, old.ValueBytes);
        return true;
    }

    private long SizeOfOld(ReadOnlySpan<byte> key) => key.Length + _sink.Header.ValueBytes + _sink.OwnedBytes;

    private bool TryFindHeader(KeySpace space, ReadOnlySpan<byte> key, out RecordHeader header)
    {
        _sink.Begin(null);
        bool found = log.TryFind(KeyOf(space, key), _sink);
        header = found ? _sink.Header : default;
        return found;
    }

    private void ReadParts(ReadOnlySpan<byte> key, RecordHeader head, RecordBuffer into)
    {
        ValueRange range = RecordCodec.PartsAround(into.Wanted, head.ValueBytes);
        into.Reset(range, head.ValueBytes, head.Stamp.ExpireAtMs, head.Stamp.Sequence);
        uint running = RecordHash.CrcOfKey(head.Stamp, key);
        for (int filled = 0, part = range.Start / RecordCodec.PartBytesMax; filled < range.Length; part++)
        {
            ReadOnlySpan<byte> storedKey = PartKeyOf(head.Stamp.Space, key, part);
            _sink.BeginPart(into.MemoryFrom(filled));
            bool found = log.TryFind(storedKey, _sink);
            RecordHeader header = _sink.Header;
            // The sink must not keep a large buffer alive.
            _sink.EndPart();
            if (!found || !header.IsPartOf(head, bytesLeft: range.Length - filled))
                throw new StorageCorruptException(log.Directory, _sink.Address, $"part {part} of {head.Parts}");
            running = RecordHash.AppendPart(running, storedKey, header);
            filled += header.ValueBytes;
        }
        if (into.IsWhole && Crc32C.Finish(running) != head.Crc)
            throw new StorageCorruptException(log.Directory, _sink.Address, $"a value of {into.Length} bytes");
    }

    /// <summary>Returns the CRC of the whole record.</summary>
    private uint PutParts(in RecordStamp stamp, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        uint running = RecordHash.CrcOfKey(stamp, key);
        for (int part = 0; !value.IsEmpty; part++)
        {
            ReadOnlySpan<byte> bytes = value[..Math.Min(RecordCodec.PartBytesMax, value.Length)];
            ReadOnlySpan<byte> storedKey = PartKeyOf(stamp.Space, key, part);
            RecordStamp partStamp = new((KeySpace)storedKey[0], stamp.Sequence, 0);
            uint crc = RecordHash.Crc(partStamp, storedKey[1..], bytes);
            RecordHeader header = new(RecordCodec.FormatPart, partStamp, crc, bytes.Length, Parts: 0);
            running = RecordHash.AppendPart(running, storedKey, header);
            log.Upsert(storedKey, Encode(RecordCodec.FormatPart, partStamp, crc, bytes));
            value = value[bytes.Length..];
        }
        return Crc32C.Finish(running);
    }

    private void DeletePart(KeySpace space, ReadOnlySpan<byte> key, int part) =>
        log.Delete(PartKeyOf(space, key, part));

    private ReadOnlySpan<byte> Whole(in RecordStamp stamp, uint crc, ReadOnlySpan<byte> value) =>
        Encode(RecordCodec.FormatWhole, stamp, crc, value);

    private ReadOnlySpan<byte> Head(in RecordStamp stamp, uint crc, int valueBytes, ReadOnlySpan<byte> key)
    {
        Span<byte> head = _record.AsSpan(0, RecordCodec.HeadBytes);
        RecordCodec.WriteHeader(head, RecordCodec.FormatHead, stamp, crc);
        RecordCodec.WriteHead(head, KeyOf(stamp.Space, key), valueBytes, RecordCodec.PartsOf(valueBytes));
        return head;
    }

    private ReadOnlySpan<byte> Encode(byte format, in RecordStamp stamp, uint crc, ReadOnlySpan<byte> value)
    {
        int length = RecordCodec.HeaderBytes + value.Length;
        if (_record.Length < length)
            _record = new byte[Math.Max(length, _record.Length * 2)];
        RecordCodec.WriteHeader(_record, format, stamp, crc);
        value.CopyTo(_record.AsSpan(RecordCodec.HeaderBytes));
        return _record.AsSpan(0, length);
    }

    private ReadOnlySpan<byte> KeyOf(KeySpace space, ReadOnlySpan<byte> key) => _key.Of(space, key);

    private ReadOnlySpan<byte> PartKeyOf(KeySpace space, ReadOnlySpan<byte> key, int part) =>
        _key.OfPart(space, key, part);
}
