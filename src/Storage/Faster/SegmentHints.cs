using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardStore.Storage.Checkpoints;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>What opening a store needs to know of a full segment, so that it need not read the values: the checksums
/// of its blocks, and what its records add to the hash index and the expiry index. All of it can be rebuilt from the
/// segment.
/// <para>Layout: a <see cref="Header"/>, an entry (u64) for each record, an <see cref="Expiry"/> for each block with a
/// TTL, the checksum of each block (u32), the number of records that begin in each block (u16), and a CRC32C.
/// </para></summary>
internal sealed class SegmentHints(int segment, long segmentBytes)
{
    private const uint Magic = 0x4948_5353; // "SSHI"
    private const int Version = 1;
    private const int BlockBytes = LogChecksums.BlockBytes;
    private const int PrefetchedEntries = 32;

    // An entry is a hash. The bits that no index uses hold the record's offset in its block, and its key space.
    private const int OffsetShift = HashIndex.BucketBitsMax;
    private const int SpaceShift = OffsetShift + 12;
    private const long FieldsMask = ((1L << 20) - 1) << OffsetShift;
    private const byte NoKey = byte.MaxValue;

    private readonly List<long> _entries = [];
    private readonly List<Expiry> _expiries = [];
    private readonly List<uint> _blockCrcs = [];
    private readonly ushort[] _counts = new ushort[segmentBytes / BlockBytes];

    /// <summary>Adds the next page, and verifies its records. They are not looked at again when they are copied.
    /// </summary>
    public void AddPage(ReadOnlySpan<byte> page, ReadOnlySpan<uint> blockCrcs, string path)
    {
        PageWalk walk = new(page, (long)_blockCrcs.Count * BlockBytes, path);
        _blockCrcs.AddRange(blockCrcs);
        while (walk.TryNext(out RawRecord record))
        {
            if (record.Info.Invalid)
                continue;
            if (!record.Info.Tombstone && !StoredKey.IsPad(record.Key))
                record.ReadHeader(path);
            var (block, offset) = Math.DivRem(record.Address, BlockBytes);
            long space = record.IsKey ? record.Key[0] : NoKey;
            long hash = HashIndex.HashOf(record.Key);
            _entries.Add((hash & ~FieldsMask) | (offset << OffsetShift) | (space << SpaceShift));
            _counts[block]++;
            if (record.ExpireAtMs is not (var expireAtMs and not 0))
                continue;
            if (_expiries is [.., var last] && last.Offset / BlockBytes == block)
                _expiries[^1] = last with { AtMs = Math.Min(last.AtMs, expireAtMs) };
            else
                _expiries.Add(new Expiry(record.Address, expireAtMs));
        }
    }

    public void WriteTo(Action<ReadOnlySpan<byte>> append)
    {
        uint crc = 0;
        Write<Header>([new(Magic, Version, segment, _entries.Count, _expiries.Count, _counts.Length)]);
        Write<long>(CollectionsMarshal.AsSpan(_entries));
        Write<Expiry>(CollectionsMarshal.AsSpan(_expiries));
        Write<uint>(CollectionsMarshal.AsSpan(_blockCrcs));
        Write<ushort>(_counts);
        Write<uint>([crc]);

        void Write<T>(ReadOnlySpan<T> items) where T : struct
        {
            append(MemoryMarshal.AsBytes(items));
            crc = Crc32C.Compute(MemoryMarshal.AsBytes(items), crc);
        }
    }

    /// <summary>Adds a segment to a log that is being opened. Returns false, and changes nothing, if the hints are
    /// corrupt or do not describe the checkpoint's pages.</summary>
    public static bool TryLoad(ReadOnlySpan<byte> file, int segment, CheckpointManifest manifest, ShardLog log)
    {
        if (file.Length < Unsafe.SizeOf<Header>() + sizeof(uint)
            || Crc32C.Compute(file[..^sizeof(uint)]) != MemoryMarshal.Read<uint>(file[^sizeof(uint)..]))
            return false;
        Header header = Take<Header>(ref file, 1)[0];
        if ((header.Magic, header.Version, header.Segment, (long)header.Blocks)
            != (Magic, Version, segment, manifest.SegmentBytes / BlockBytes))
            return false;
        ReadOnlySpan<long> entries = Take<long>(ref file, header.Entries);
        ReadOnlySpan<Expiry> expiries = Take<Expiry>(ref file, header.Expiries);
        long start = segment * manifest.SegmentBytes;
        if (!TryAddChecksums(Take<uint>(ref file, header.Blocks), start, manifest, log.Device.Checksums))
            return false;
        AddToIndex(entries, Take<ushort>(ref file, header.Blocks), start, manifest.BeginAddress, log.Index);
        foreach (var (offset, atMs) in expiries)
        {
            if (start + offset >= manifest.FirstByte)
                log.Expiries.Add(start + offset, atMs);
        }
        return true;
    }

    private static ReadOnlySpan<T> Take<T>(ref ReadOnlySpan<byte> rest, int count) where T : struct
    {
        ReadOnlySpan<T> items = MemoryMarshal.Cast<byte, T>(rest)[..count];
        rest = rest[(count * Unsafe.SizeOf<T>())..];
        return items;
    }

    private static bool TryAddChecksums(
        ReadOnlySpan<uint> blockCrcs, long start, CheckpointManifest manifest, LogChecksums checksums)
    {
        int pageBlocks = manifest.PageBytes / BlockBytes;
        int first = (int)(Math.Max(0, manifest.FirstByte - start) / BlockBytes);
        for (int block = first; block < blockCrcs.Length; block += pageBlocks)
        {
            long page = (start + ((long)block * BlockBytes)) / manifest.PageBytes;
            if (blockCrcs[block + pageBlocks - 1] != manifest.PageCrcs[page - manifest.FirstPage])
                return false;
        }
        for (int block = first; block < blockCrcs.Length; block += pageBlocks)
            checksums.AddPage(start + ((long)block * BlockBytes), blockCrcs.Slice(block, pageBlocks).ToArray());
        return true;
    }

    // Recovery finishes before tiered compilation would optimize this loop.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void AddToIndex(
        ReadOnlySpan<long> entries, ReadOnlySpan<ushort> counts, long start, long begin, HashIndex index)
    {
        for (int block = 0, next = 0; block < counts.Length; block++)
        {
            for (int end = next + counts[block]; next < end; next++)
            {
                if (next + PrefetchedEntries < entries.Length)
                    index.Prefetch(entries[next + PrefetchedEntries]);
                long entry = entries[next];
                long address = start + ((long)block * BlockBytes) + ((entry >> OffsetShift) & (BlockBytes - 1));
                if (address < begin)
                    continue;
                if ((byte)(entry >> SpaceShift) is var space and not NoKey)
                    index.Mark(space, entry);
                index.Add(entry, address);
            }
        }
    }

    private readonly record struct Header(uint Magic, int Version, int Segment, int Entries, int Expiries, int Blocks);

    /// <summary>The offset in the segment of a block's first record with a TTL, and the earliest time in the block.
    /// </summary>
    private readonly record struct Expiry(long Offset, long AtMs);
}
