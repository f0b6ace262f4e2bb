using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>Records of clients for another thread than the store's: what <see cref="ShardRecords"/> reads, with every
/// check made on a copy. It has no FASTER session, because FASTER's epoch protection lacks the barriers that ARM64
/// needs, and could let a session read a page that is being freed. Instead, it reads only through arrays, which stay
/// valid, and checks afterward that they were not reused.</summary>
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

    public void Dispose() => _reader.Close();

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

    private StoreRead Copy(ReadOnlySpan<byte> storedKey, bool mayWait)
    {
        if (IsClosed)
            return StoreRead.Unsure;
        _reader.CountRead();
        var (index, begin) = (log.Index, log.BeginAddress);
        Volatile.ReadBarrier();
        long address = index.PeekHeadOf(HashIndex.HashOf(storedKey));
        Volatile.ReadBarrier();
        StoreRead? read = null;
        while (read is null && address >= begin)
        {
            read = address >= log.HeadAddress
                ? CopyResident(ref address, storedKey) : CopyFromDisk(ref address, storedKey, mayWait);
        }
        Volatile.ReadBarrier();
        if (IsClosed || log.Device.HasFailed || index != log.Index)
            return StoreRead.Unsure;
        // A record may have been moved from before the new begin to the end after its place was looked up.
        return read ?? (begin == log.BeginAddress ? StoreRead.Missing : StoreRead.Unsure);
    }

    /// <summary>The head address passes a page before that page is reused, so checking it afterward makes the copy
    /// valid. Returns null if the search continues at <paramref name="address"/>.</summary>
    private unsafe StoreRead? CopyResident(ref long address, ReadOnlySpan<byte> storedKey)
    {
        ReadOnlySpan<byte> page = log.Pages.PeekFrom(address);
        if (storedKey[0] == (byte)KeySpace.Page)
            CpuCache.Prefetch(Unsafe.AsPointer(ref MemoryMarshal.GetReference(page)), TreePageLines);
        StoreRead? read = RawRecord.TryParse(page, address, out RawRecord record) > page.Length
            ? StoreRead.Unsure : Examine(record, storedKey);
        Volatile.ReadBarrier();
        if (address < log.HeadAddress)
            return null;
        address = record.Info.PreviousAddress;
        return read;
    }

    /// <summary>The same for a record on disk. Each read reveals more of its length.</summary>
    private StoreRead? CopyFromDisk(ref long address, ReadOnlySpan<byte> storedKey, bool mayWait)
    {
        long bytesMax = log.Shape.PageBytes - (address % log.Shape.PageBytes);
        for (long needed = Math.Min(FirstReadBytes, bytesMax); needed <= bytesMax;)
        {
            byte[] buffer = ArrayPool<byte>.Shared.Rent((int)needed);
            try
            {
                Span<byte> bytes = buffer.AsSpan(0, (int)needed);
                if (!log.Device.TryReadBeside(address, bytes, mayWait))
                    return mayWait ? StoreRead.Unsure : StoreRead.Slow;
                if ((needed = RawRecord.TryParse(bytes, address, out RawRecord record)) > bytes.Length)
                    continue;
                address = record.Info.PreviousAddress;
                return Examine(record, storedKey);
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
        return StoreRead.Unsure;
    }

    /// <summary>Returns null if the record belongs to another key of the hash chain.</summary>
    private StoreRead? Examine(in RawRecord record, ReadOnlySpan<byte> storedKey)
    {
        if (!record.Key.SequenceEqual(storedKey))
            return record.Info.PreviousAddress < record.Address ? null : StoreRead.Unsure;
        if (record.Info.Invalid || record.Info.Tombstone)
            return record.Info.Invalid ? StoreRead.Unsure : StoreRead.Missing;
        _copy.Take(record.Value);
        return StoreRead.Found;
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
