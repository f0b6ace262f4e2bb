using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using FASTER.core;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>FASTER's hash index, in mapped memory. FASTER's own takes 8 MiB of heap per store, cannot be enumerated,
/// and grows only in one pause that duplicates the entries of all records on disk.
/// <para>A bucket holds seven entries and the number of its overflow bucket. An entry holds a tag, which is the top 14
/// bits of a hash, and the address of the newest record with that bucket and tag. Each record links to the one before
/// it. Those links remain valid in any larger index, so an index is built by adding the log's records in order.</para>
/// <para>Other threads than the log's own may only call <see cref="PeekHeadOf"/>.</para></summary>
internal sealed unsafe class HashIndex
{
    /// <summary>The low bits of a hash that the largest index uses.</summary>
    public const int BucketBitsMax = 26;

    public const long TableBytesMax = (long)BucketBytes << BucketBitsMax;

    public const int PrefetchedRecords = 32;

    private const int BucketBytes = 64;
    private const int EntriesPerBucket = 7;
    private const int TagShift = 48;
    private const long AddressMask = (1L << TagShift) - 1;
    private const int HashToTagShift = 50;

    /// <summary>FASTER allocates overflow buckets in blocks of this size, always one block ahead.</summary>
    private const int BlockBytes = 65_536 * BucketBytes;
    private const int MappedBlocks = 2;

    /// <summary>Bucket number 0 means "none", so FASTER leaves the first ones unused.</summary>
    private const int ReservedBuckets = 16;

    private readonly MappedMemory _memory;
    private readonly object _allocator;
    private readonly nint[] _blocks;
    private readonly Func<long> _allocate;
    private readonly Func<int> _allocated;
    private readonly SpaceBuckets?[] _spaces = new SpaceBuckets?[StoredKey.PartFlag];

    public HashIndex(long tableBytes)
    {
        TableBytes = tableBytes;
        _memory = new MappedMemory(tableBytes + (MappedBlocks * BlockBytes));
        _blocks = new nint[Math.Clamp(4 * tableBytes / BlockBytes, 64, 4096)];
        _allocator = NewAllocator();
        _allocate = FasterInternals.Instance.Overflow.Allocate.CreateDelegate<Func<long>>(_allocator);
        _allocated = FasterInternals.Instance.Overflow.Allocated.CreateDelegate<Func<int>>(_allocator);
    }

    public long TableBytes { get; }
    public long Buckets => TableBytes / BucketBytes;
    public long Bytes => TableBytes - UnpopulatedBytes + ((long)_allocated() * BucketBytes);

    /// <summary>The end of the table that <see cref="Populate"/> has yet to make resident. It takes no memory.
    /// </summary>
    public long UnpopulatedBytes { get; set; }

    /// <summary>An eighth of the buckets overflow at about five entries per bucket.</summary>
    public bool IsCrowded => _allocated() > Buckets / 8;

    /// <summary>A twentieth do so at about four, so at most a quarter more keys make the index grow.</summary>
    public bool IsNearlyCrowded => _allocated() > Buckets / 20;

    public static long HashOf(ReadOnlySpan<byte> storedKey)
    {
        fixed (byte* pinned = storedKey)
            return Utility.HashBytes(pinned, storedKey.Length);
    }

    /// <summary>Before a whole log is added. Page faults and TLB misses would otherwise take most of that time.
    /// </summary>
    public void PrepareToFill() => _memory.PreferHugePages(TableBytes);

    public void Populate(long bytes)
    {
        bytes = Math.Min(bytes, UnpopulatedBytes);
        _memory.Populate(TableBytes - UnpopulatedBytes, bytes);
        UnpopulatedBytes -= bytes;
    }

    public long BucketOf(long hash) => hash & (Buckets - 1);

    /// <summary>Null if the index has never held a record of the space.</summary>
    public SpaceBuckets? BucketsOf(KeySpace space) => _spaces[(int)space];

    /// <summary>Must be called for every key that becomes live.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Mark(byte space, long hash) => (_spaces[space] ??= new SpaceBuckets(Buckets)).Mark(BucketOf(hash));

    /// <summary>Starts to load a key's bucket into the processor's cache, and returns its hash.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long Prefetch(ReadOnlySpan<byte> storedKey)
    {
        long hash = HashOf(storedKey);
        Prefetch(hash);
        return hash;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Prefetch(long hash) => CpuCache.Prefetch(Bucket(BucketOf(hash)));

    /// <summary>Does so for the next records of a walk that runs ahead of another one.</summary>
    public void Prefetch(ref PageWalk ahead, int records)
    {
        for (; records > 0 && ahead.TryNext(out RawRecord record); records--)
            Prefetch(record.Key);
    }

    /// <summary>Makes the records of a walk the newest of their chains, and returns the address that follows them.
    /// The buckets of a group of records are prefetched together, so that their cache misses overlap.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public long AddAll(PageWalk walk, ExpiryIndex? expiries = null)
    {
        Span<(long Hash, long Address)> group = stackalloc (long, long)[PrefetchedRecords];
        int count;
        do
        {
            for (count = 0; count < group.Length && walk.TryNext(out RawRecord record);)
            {
                if (record.Info.Invalid)
                    continue;
                long hash = Prefetch(record.Key);
                group[count++] = (hash, record.Address);
                if (record.IsKey)
                    Mark(record.Key[0], hash);
                if (expiries is not null && record.ExpireAtMs is var expireAtMs and not 0)
                    expiries.Add(record.Address, expireAtMs);
            }
            foreach (var (hash, address) in group[..count])
                Add(hash, address);
        }
        while (count == group.Length);
        return walk.Next;
    }

    /// <summary>Makes a record the newest of its chain.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(long hash, long address)
    {
        long tag = hash >>> HashToTagShift;
        for (long* bucket = Bucket(BucketOf(hash)); ; bucket = OverflowOf(bucket))
        {
            for (int slot = 0; slot < EntriesPerBucket; slot++)
            {
                if (bucket[slot] != 0 && bucket[slot] >>> TagShift != tag)
                    continue;
                bucket[slot] = (tag << TagShift) | address;
                return;
            }
            if (bucket[EntriesPerBucket] == 0)
                bucket[EntriesPerBucket] = _allocate();
        }
    }

    /// <summary>The address of the newest record in a key's chain, which may belong to another key; 0 if the chain is
    /// empty.</summary>
    public long HeadOf(ReadOnlySpan<byte> storedKey) => HeadOf(HashOf(storedKey));

    public long HeadOf(long hash)
    {
        for (long* bucket = Bucket(BucketOf(hash)); bucket != null; bucket = OverflowOf(bucket))
        {
            for (int slot = 0; slot < EntriesPerBucket; slot++)
            {
                if (bucket[slot] != 0 && bucket[slot] >>> TagShift == hash >>> HashToTagShift)
                    return bucket[slot] & AddressMask;
            }
        }
        return 0;
    }

    /// <summary>The same for another thread. If the index has been released meanwhile, the result may wrongly be 0.
    /// </summary>
    public long PeekHeadOf(long hash)
    {
        long head = 0;
        for (long* bucket = Bucket(BucketOf(hash)); bucket != null; bucket = OverflowOf(bucket))
        {
            foreach (long entry in new ReadOnlySpan<long>(bucket, EntriesPerBucket))
                head = Math.Max(head, entry >>> TagShift == hash >>> HashToTagShift ? entry : 0);
            if (head != 0)
                break;
        }
        GC.KeepAlive(this);
        return head & AddressMask;
    }

    /// <summary>Adds the address of the newest record of each chain in a bucket.</summary>
    public void CopyHeads(long number, List<long> into)
    {
        for (long* bucket = Bucket(number); bucket != null; bucket = OverflowOf(bucket))
        {
            for (int slot = 0; slot < EntriesPerBucket; slot++)
            {
                if (bucket[slot] != 0)
                    into.Add(bucket[slot] & AddressMask);
            }
        }
    }

    /// <summary>Replaces FASTER's index. No session may be in use meanwhile, and <see cref="Add"/> must not be called
    /// afterwards.</summary>
    public void InstallIn(FasterKV<SpanByte, SpanByte> faster)
    {
        FasterInternals.IndexMembers members = FasterInternals.Instance.Index;
        Array tables = (Array)members.Tables.GetValue(faster)!;
        object table = tables.GetValue(0)!;
        members.Size.SetValue(table, Buckets);
        members.SizeMask.SetValue(table, Buckets - 1);
        members.SizeBits.SetValue(table, BitOperations.Log2((ulong)Buckets));
        members.Array.SetValue(table, null);
        members.Address.SetValue(table, Pointer.Box((void*)_memory.Address, members.Address.FieldType));
        tables.SetValue(table, 0);
        members.Overflow.SetValue(faster, _allocator);
    }

    /// <summary>Returns the memory to the operating system, in the background if there is much of it.</summary>
    public void Release()
    {
        if (TableBytes < BlockBytes)
            Clear();
        else
            ThreadPool.QueueUserWorkItem(static index => index.Clear(), this, preferLocal: false);
    }

    /// <summary>The blocks on the heap would stay resident until the garbage collector needs their room.</summary>
    private void Clear()
    {
        _memory.Clear();
        for (int block = MappedBlocks; block < _blocks.Length && _blocks[block] != 0; block++)
            LibC.GiveBack(_blocks[block], BlockBytes);
        GC.KeepAlive(this);
    }

    private long* Bucket(long number) => (long*)(_memory.Address + (number * BucketBytes));

    private long* OverflowOf(long* bucket)
    {
        long number = Volatile.Read(ref bucket[EntriesPerBucket]) & AddressMask;
        return number == 0 ? null : (long*)(_blocks[number >> 16] + ((number & 0xFFFF) * BucketBytes));
    }

    /// <summary>FASTER's allocator of overflow buckets, but with its first two blocks in mapped memory. It needs a
    /// block's array only to free a bucket, which happens only when two writers race.</summary>
    private object NewAllocator()
    {
        FasterInternals.OverflowMembers members = FasterInternals.Instance.Overflow;
        object allocator = RuntimeHelpers.GetUninitializedObject(FasterInternals.Instance.Index.Overflow.FieldType);
        Type blockType = members.Arrays.FieldType.GetElementType()!;
        Array arrays = Array.CreateInstance(blockType, _blocks.Length);
        for (int block = 0; block < MappedBlocks; block++)
        {
            arrays.SetValue(Array.CreateInstanceFromArrayType(blockType, 0), block);
            _blocks[block] = _memory.Address + (nint)TableBytes + (block * BlockBytes);
        }
        members.Arrays.SetValue(allocator, arrays);
        members.Pointers.SetValue(allocator, _blocks);
        members.RecordSize.SetValue(allocator, BucketBytes);
        members.IsPinned.SetValue(allocator, true);
        members.Count.SetValue(allocator, ReservedBuckets);
        members.WriteCacheLevel.SetValue(allocator, -1);
        members.FreeList.SetValue(allocator, new System.Collections.Concurrent.ConcurrentQueue<long>());
        return allocator;
    }
}
