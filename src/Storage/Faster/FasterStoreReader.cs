using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>Records of clients for another thread than the store's: what <see cref="ShardRecords"/> reads, with every
/// check made on a copy.</summary>
internal sealed class FasterStoreReader(ShardLog log, FasterKeyValueStore store) : IStoreReader
{
    /// <summary>A page of a collection has about 1 KiB, so its bytes can be loaded together with its header.</summary>
    private const int TreePageLines = 18;

    /// <summary>Enough for the lengths of most records.</summary>
    private const int FirstReadBytes = 64;

    private readonly LogReader _reader = log.Readers.Open();
    private readonly RecordCopy _copy = new();
    private readonly KeyRoom _key = new(sharesLongKeys: true);
    private readonly RecordBuffer _seen = new();

    public bool IsClosed => _reader.IsClosed;

    public StoreRead TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into, bool mayWait)
    {
        StoreLimits.Check(space, key.Length);
        DatabaseMap? map = store.Map;
        _copy.Begin(into);
        StoreRead read = Find(_key.Of(map is null ? space : map.Stored(space), key), mayWait, out RecordHeader header);
        if (read == StoreRead.Found && header.Format != RecordCodec.FormatWhole)
            read = ReadParts(key, header, into, mayWait);
        if (map is not null)
            into.RaiseVersion(map.VersionMin(space));
        // After a swap, the record may have been written for the other database.
        Volatile.ReadBarrier();
        return map == store.Map ? read : StoreRead.Unsure;
    }

    public bool IsSlow(KeySpace space, ReadOnlySpan<byte> key)
    {
        StoreLimits.Check(space, key.Length);
        _copy.Begin(_seen);
        StoreRead read = Find(_key.Of(store.Stored(space), key), mayWait: false, out RecordHeader header);
        _seen.Release();
        return read == StoreRead.Slow || (read == StoreRead.Found && header.Format != RecordCodec.FormatWhole
            && header.ValueBytes > StoreLimits.QuickValueBytesMax);
    }

    public bool IsOnDisk(KeySpace space, ReadOnlySpan<byte> key) => Touch(space, key, mayWait: false) == StoreRead.Slow;

    public void Prefetch(KeySpace space, ReadOnlySpan<byte> key) => Touch(space, key, mayWait: true);

    public void BeginPrefetch(KeySpace space, ReadOnlySpan<byte> key)
    {
        long address = log.Index.PeekHeadOf(HashIndex.HashOf(_key.Of(store.Stored(space), key)));
        if (address >= log.BeginAddress && address < log.HeadAddress)
            log.Device.TryBeginRead(address);
    }

    public long PrefetchIndex(KeySpace space, ReadOnlySpan<byte> key) =>
        key.Length > ShardRecords.PrefetchedKeyBytesMax ? 0 : log.Index.Prefetch(_key.Of(store.Stored(space), key));

    public unsafe void PrefetchRecord(long key)
    {
        long address = log.Index.PeekHeadOf(key);
        if (address < log.HeadAddress)
            return;
        ref byte record = ref MemoryMarshal.GetReference(log.Pages.PeekFrom(address));
        CpuCache.Prefetch(Unsafe.AsPointer(ref record), LogMemory.PrefetchedLines);
    }

    public void Dispose() => _reader.Dispose();

    private StoreRead Touch(KeySpace space, ReadOnlySpan<byte> key, bool mayWait)
    {
        StoreLimits.Check(space, key.Length);
        _copy.BeginWithoutValue();
        return Copy(_key.Of(store.Stored(space), key), mayWait);
    }

    private StoreRead Find(ReadOnlySpan<byte> storedKey, bool mayWait, out RecordHeader header)
    {
        header = default;
        StoreRead read = Copy(storedKey, mayWait);
        return read != StoreRead.Found || _copy.TryCheck(storedKey, out header) ? read : StoreRead.Unsure;
    }

    /// <summary>A record is usually the newest of its hash chain. It is then copied without a FASTER session, which
    /// costs more than the copy.</summary>
    private StoreRead Copy(ReadOnlySpan<byte> storedKey, bool mayWait)
    {
        long address = log.Index.PeekHeadOf(HashIndex.HashOf(storedKey));
        StoreRead read = address >= log.HeadAddress ? CopyResident(address, storedKey)
            : address >= log.BeginAddress ? CopyFromDisk(address, storedKey, mayWait)
            : StoreRead.Unsure;
        if (read == StoreRead.Unsure || IsClosed || log.Device.HasFailed)
            return _reader.TryFind(storedKey, _copy, mayWait);
        _reader.CountRead();
        return read;
    }

    /// <summary>The head address passes a page before that page is reused, so checking it afterward makes the copy
    /// valid.</summary>
    private unsafe StoreRead CopyResident(long address, ReadOnlySpan<byte> storedKey)
    {
        Volatile.ReadBarrier();
        ReadOnlySpan<byte> page = log.Pages.PeekFrom(address);
        if (storedKey[0] == (byte)KeySpace.Page)
            CpuCache.Prefetch(Unsafe.AsPointer(ref MemoryMarshal.GetReference(page)), TreePageLines);
        if (RawRecord.TryParse(page, address, out RawRecord record) > page.Length || !TryTake(record, storedKey))
            return StoreRead.Unsure;
        Volatile.ReadBarrier();
        return address >= Math.Max(log.HeadAddress, log.BeginAddress) ? StoreRead.Found : StoreRead.Unsure;
    }

    /// <summary>Each read reveals more of the record's length.</summary>
    private StoreRead CopyFromDisk(long address, ReadOnlySpan<byte> storedKey, bool mayWait)
    {
        long bytesMax = log.Shape.PageBytes - (address % log.Shape.PageBytes);
        StoreRead? read = null;
        for (long needed = Math.Min(FirstReadBytes, bytesMax); read is null && needed <= bytesMax;)
        {
            byte[] buffer = ArrayPool<byte>.Shared.Rent((int)needed);
            Span<byte> bytes = buffer.AsSpan(0, (int)needed);
            if (!log.Device.TryReadBeside(address, bytes, mayWait))
                read = mayWait ? StoreRead.Unsure : StoreRead.Slow;
            else if ((needed = RawRecord.TryParse(bytes, address, out RawRecord record)) <= bytes.Length)
                read = TryTake(record, storedKey) ? StoreRead.Found : StoreRead.Unsure;
            ArrayPool<byte>.Shared.Return(buffer);
        }
        return read ?? StoreRead.Unsure;
    }

    private bool TryTake(in RawRecord record, ReadOnlySpan<byte> storedKey)
    {
        if (record.Info.Invalid || record.Info.Tombstone || !record.Key.SequenceEqual(storedKey))
            return false;
        _copy.Take(record.Value);
        return true;
    }

    private StoreRead ReadParts(ReadOnlySpan<byte> key, in RecordHeader head, RecordBuffer into, bool mayWait)
    {
        if (!mayWait && into.Wanted.Within(head.ValueBytes).Length > StoreLimits.QuickValueBytesMax)
            return StoreRead.Slow;
        ValueRange range = RecordCodec.PartsAround(into.Wanted, head.ValueBytes);
        into.Reset(range, head.ValueBytes, head.Stamp.ExpireAtMs, head.Stamp.Sequence);
        uint running = RecordHash.CrcOfKey(head.Stamp, key);
        for (int filled = 0, part = range.Start / RecordCodec.PartBytesMax; filled < range.Length; part++)
        {
            _copy.BeginPart(into, filled);
            ReadOnlySpan<byte> storedKey = _key.OfPart(head.Stamp.Space, key, part);
            StoreRead read = Find(storedKey, mayWait, out RecordHeader header);
            if (read == StoreRead.Slow)
                return read;
            if (read != StoreRead.Found || !header.IsPartOf(head, bytesLeft: range.Length - filled))
                return StoreRead.Unsure;
            running = RecordHash.AppendPart(running, storedKey, header);
            filled += header.ValueBytes;
        }
        return !into.IsWhole || Crc32C.Finish(running) == head.Crc ? StoreRead.Found : StoreRead.Unsure;
    }
}
