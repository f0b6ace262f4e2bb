using System.Buffers.Binary;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Identifies the pages of a collection. The versions of a slot never repeat, even across splits and merges,
/// and the ordinal distinguishes the collections that one transaction creates.</summary>
internal readonly record struct CollectionId(int Slot, ulong Version, int Ordinal)
{
    public const int KeyBytes = 22;

    public static CollectionId OfKey(ReadOnlySpan<byte> key) => new(BinaryPrimitives.ReadUInt16LittleEndian(key),
        BinaryPrimitives.ReadUInt64LittleEndian(key[2..]), BinaryPrimitives.ReadInt32LittleEndian(key[10..]));

    public static long PageOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64LittleEndian(key[14..]);

    /// <summary>The key of a page: slot (u16), version (u64), ordinal (i32) and page number (i64).</summary>
    public ReadOnlySpan<byte> KeyOf(long page, Span<byte> into)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(into, (ushort)Slot);
        BinaryPrimitives.WriteUInt64LittleEndian(into[2..], Version);
        BinaryPrimitives.WriteInt32LittleEndian(into[10..], Ordinal);
        BinaryPrimitives.WriteInt64LittleEndian(into[14..], page);
        return into[..KeyBytes];
    }
}

/// <summary>Reads, writes and numbers the pages of one collection, which are records in <see cref="KeySpace.Page"/>.
/// </summary>
internal sealed class CollectionPages
{
    /// <summary>FASTER overwrites a record in place only if its size stays the same.</summary>
    private const int PaddingBytes = 256;

    /// <summary>A long element has a leaf to itself. Commands on its neighbors read only this much of it.</summary>
    private static readonly ValueRange s_start = new(0, 16 << 10);

    private readonly byte[] _key = new byte[CollectionId.KeyBytes];
    private readonly RecordBuffer _record = new();
    private PageCache? _cache;
    private long _stamp;
    private ulong _version;
    private bool _isCached;

    public KeyReader Keys { get; set; } = null!;
    public WorkBudget Budget => Keys.Budget;

    /// <summary>Only its slot is set until the first page is allocated.</summary>
    public CollectionId Id { get; set; }

    public long LastNumber { get; set; }

    /// <summary>The total size of the stored pages.</summary>
    public long Bytes { get; set; }

    private Keyspace Writable => (Keyspace)Keys;

    /// <summary>Shares pages with other commands until <see cref="Reset"/>, which the same thread must call.</summary>
    public void UseCache(PageCache cache, ulong version)
    {
        (_cache, _version) = (cache, version);
        (_stamp, _isCached) = cache.Open(Id, version);
    }

    /// <summary>All changed pages and the head have been written.</summary>
    public void OnSaved()
    {
        _cache?.Claim(Id, _stamp);
        _version = Writable.Version;
    }

    /// <summary>Replaces a page that is no longer needed by an unused one, or leaves it to be overwritten.</summary>
    public void Release(ref TreePage page)
    {
        if (_isCached)
            _cache!.Put(_stamp, ref page);
    }

    public void Reset()
    {
        _cache?.Close(Id, _stamp, _version);
        (Bytes, LastNumber, _cache, _isCached) = (0, 0, null, false);
        _record.Release();
    }

    public long Allocate()
    {
        if (LastNumber == 0)
            Id = Writable.NewCollectionId(Id.Slot);
        return ++LastNumber;
    }

    /// <summary>A reader on another thread may see pages of different states. Checking each page against its parent
    /// keeps such a read within the tree's bounds until its result is discarded.</summary>
    public void ReadChild(TreePage parent, int child, ref TreePage into)
    {
        var number = parent.ChildAt(child);
        Release(ref into);
        if (_isCached && _cache!.TryTake(_stamp, number, parent.Height - 1, ref into))
            Budget.Charge(into.StoredBytes);
        else
            Read(number, into, parent is { Height: 1 } && parent.ElementsAt(child) == 1 ? s_start : ValueRange.All);
        if (into.Height != parent.Height - 1 || into.Elements != parent.ElementsAt(child))
            throw Corrupt(into.Number, $"a page with {parent.ElementsAt(child)} elements, found {into.Elements}");
    }

    public void Read(long number, TreePage into, ValueRange wanted)
    {
        if (!Keys.TryReadPage(Id.KeyOf(number, _key), _record, wanted))
            throw Corrupt(number, "a page, found none");
        Budget.Charge(_record.Length);
        into.Decode(_record.Value, number, _record.IsWhole ? null : this);
        into.StoredBytes = _record.WholeLength;
    }

    public void ReadRest(TreePage leaf)
    {
        Read(leaf.Number, leaf, ValueRange.All);
        if (leaf is not { IsLeaf: true, Count: 1 })
            throw Corrupt(leaf.Number, $"a leaf with one element, found {leaf.Elements}");
    }

    /// <summary>Does nothing if the page is unchanged.</summary>
    public void Write(TreePage page)
    {
        if (!page.IsDirty)
            return;
        var stored = _record.Reset((page.Bytes + PaddingBytes - 1) & -PaddingBytes, expireAtMs: 0, sequence: 0);
        page.Encode(stored);
        Writable.PutRecord(KeySpace.Page, Id.KeyOf(page.Number, _key), stored, expireAtMs: 0);
        Bytes += stored.Length - page.StoredBytes;
        (page.StoredBytes, page.IsDirty) = (stored.Length, false);
    }

    /// <summary>Deletes the page's record. Its entries stay in memory.</summary>
    public void Free(TreePage page)
    {
        if (page.StoredBytes > 0)
            Delete(page.Number);
        Bytes -= page.StoredBytes;
        (page.Number, page.StoredBytes, page.IsDirty) = (TreePage.Unnumbered, 0, false);
    }

    public void Delete(long number) => Writable.DeleteRecord(KeySpace.Page, Id.KeyOf(number, _key));

    private StorageCorruptException Corrupt(long number, string expected) =>
        new($"collection {Id.Version}.{Id.Ordinal} of slot {Id.Slot}", number, expected);
}
