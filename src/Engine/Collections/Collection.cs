using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>A value other than a plain string while one command uses it: a few counters and trees, whose meaning
/// depends on the type. A command that has changed a collection must save it, and must not have it open twice.
/// <para>The key's own record is the head. It consists of varints and pages: the size of the other pages and, unless
/// that is 0, their id and last number; the time at which an element expires next; the number of counters and the
/// counters; the number of trees and their roots. The roots of a small collection are leaves, so it is one record.
/// </para></summary>
internal sealed class Collection
{
    /// <summary>Every element must fit into a request, so that a backup can be restored.</summary>
    public const int ElementBytesMax = 29 << 20;

    public const int TreesMax = 7;
    public const int CountersMax = 8;

    private const int HeaderBytesMax = (7 + CountersMax) * Varint.BytesMax;

    private readonly CollectionPages _pages = new();
    private readonly CountedTree[] _trees = new CountedTree[TreesMax];
    private readonly long[] _counters = new long[CountersMax];
    private readonly RecordBuffer _keyRoom = new();
    private readonly RecordBuffer _valueRoom = new();
    private int _treeCount;
    private long _storedDueAtMs;
    private long _storedBytes;

    public KeyReader Keys { get => _pages.Keys; set => _pages.Keys = value; }

    /// <summary>Links the collections that a <see cref="CollectionPool"/> has lent to one command.</summary>
    public Collection? LentBefore { get; set; }

    public KeyType Type { get; set; }

    /// <summary>The key holds this collection. Otherwise, saving it replaces whatever the key holds.</summary>
    public bool Exists { get; private set; }

    /// <summary>The key's expiry time, or 0. Unit: Unix milliseconds.</summary>
    public long ExpireAtMs { get; set; }

    /// <summary>The earliest expiry time of an element, or 0. Unit: Unix milliseconds.</summary>
    public long DueAtMs { get; set; }

    public Span<long> Counters => _counters;

    /// <summary>The first tree, which has one entry per element.</summary>
    public CountedTree Elements => Tree(0);

    public long Count => Elements.Count;
    public int TreeCount => _treeCount;

    /// <summary>The number of entries in all trees.</summary>
    public long EntryCount
    {
        get
        {
            long count = 0;
            foreach (var tree in _trees.AsSpan(0, _treeCount))
                count += tree.Count;
            return count;
        }
    }

    public CollectionId Id => _pages.Id;
    public long PageBytes => _pages.Bytes;
    public bool IsPaged => _pages.Bytes > 0;

    private Keyspace Writable => (Keyspace)Keys;

    private KeyType Tag => Type == KeyType.Hash && _treeCount > HashFields.LongValuesTree
        && _trees[HashFields.LongValuesTree].Count > 0 ? KeyType.HashWithLongValues : Type;

    /// <summary>Only for a head that has pages.</summary>
    public static (CollectionId Id, long LastNumber) PagesOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> head)
    {
        var at = 0;
        Varint.Read(head, ref at);
        var id = new CollectionId(HashSlot.Of(key), (ulong)Varint.Read(head, ref at), (int)Varint.Read(head, ref at));
        return (id, Varint.Read(head, ref at));
    }

    public static long PageBytesOf(ReadOnlySpan<byte> head)
    {
        var at = 0;
        return Varint.Read(head, ref at);
    }

    public static long DueAtMsOf(ReadOnlySpan<byte> head) => ReadUpToCounters(head, out _);

    public static int TreeCountOf(ReadOnlySpan<byte> head)
    {
        ReadUpToCounters(head, out var at);
        for (int skipped = head[at++]; skipped > 0; skipped--)
            Varint.Read(head, ref at);
        return head[at];
    }

    public CountedTree Tree(int index)
    {
        for (; _treeCount <= index; _treeCount++)
            _trees[_treeCount] ??= new CountedTree(_pages);
        return _trees[index];
    }

    /// <summary>Room in which to build the key of an entry. It is valid until the next call.</summary>
    public Span<byte> KeyRoom(int length) => _keyRoom.Reset(length, expireAtMs: 0, sequence: 0);

    /// <summary>Room in which to build the value of an entry. It is valid until the next call or save.</summary>
    public Span<byte> ValueRoom(int length) => _valueRoom.Reset(length, expireAtMs: 0, sequence: 0);

    public Collection Create(ReadOnlySpan<byte> key, KeyType type)
    {
        (Type, _pages.Id) = (type, new CollectionId(HashSlot.Of(key), 0, 0));
        return this;
    }

    public Collection Load(ReadOnlySpan<byte> key, RecordBuffer record)
    {
        Create(key, record.Type);
        (Exists, ExpireAtMs) = (true, record.ExpireAtMs);
        var head = record.Value;
        var at = 0;
        Keys.Budget.Charge(head.Length);
        if ((_pages.Bytes = Varint.Read(head, ref at)) > 0)
        {
            _pages.Id = new(_pages.Id.Slot, (ulong)Varint.Read(head, ref at), (int)Varint.Read(head, ref at));
            _pages.LastNumber = Varint.Read(head, ref at);
        }
        _storedBytes = _pages.Bytes + head.Length;
        DueAtMs = _storedDueAtMs = Varint.Read(head, ref at);
        foreach (ref var counter in _counters.AsSpan(0, head[at++]))
            counter = Varint.Read(head, ref at);
        for (int i = 0, trees = head[at++]; i < trees; i++)
            at += Tree(i).Load(head[at..]);
        return this;
    }

    /// <inheritdoc cref="CollectionPages.UseCache"/>
    public Collection UseCache(ulong version)
    {
        if (IsPaged && Keys.Pages is { } cache)
            _pages.UseCache(cache, version);
        return this;
    }

    /// <summary>Lets a new collection keep the TTL of the one that it will replace, whose elements must not expire.
    /// If that one has no pages to release, its record is simply overwritten.</summary>
    public void Succeed(RecordBuffer head) => (ExpireAtMs, Exists) = (head.ExpireAtMs, PageBytesOf(head.Value) == 0);

    /// <summary>Creates an empty paged string that will overwrite the record of a plain one.</summary>
    public Collection Succeed(ReadOnlySpan<byte> key, RecordBuffer plain)
    {
        (Exists, ExpireAtMs, _storedBytes) = (true, plain.ExpireAtMs, plain.WholeLength);
        return Create(key, KeyType.PagedString);
    }

    /// <summary>Stores the changes and sends a keyspace notification, unless its name is empty. Only a stream, a
    /// string or an unfinished value can exist without elements; any other collection is deleted.</summary>
    public void Save(ReadOnlySpan<byte> key, ReadOnlySpan<byte> eventName)
    {
        var existed = Exists;
        var isKept = Count > 0 || Type is KeyType.Stream or KeyType.PagedString or KeyType.Unfinished;
        if (isKept && existed)
            Writable.PutRecord(Keys.Space, key, EncodeHead(), ExpireAtMs, Tag);
        else if (isKept)
            Writable.Put(key, EncodeHead(), ExpireAtMs, Tag);
        else if (existed)
            Writable.DeleteRecord(Keys.Space, key);
        _pages.OnSaved();
        SetDeadline(key, DueAtMs);
        if ((isKept || existed) && !eventName.IsEmpty)
            Writable.Notify(Type.EventKind, eventName, key);
        if (!isKept && (existed || Writable.Delete(key)))
            Writable.Notify(KeyEventKinds.Generic, "del"u8, key);
        (Exists, ExpireAtMs) = (isKept, isKept ? ExpireAtMs : 0);
    }

    /// <summary>The same for a command that may have left the content as it was. Redis still counts that as a write,
    /// but change streams do not.</summary>
    public void Save(ReadOnlySpan<byte> key, ReadOnlySpan<byte> eventName, bool isChange)
    {
        var capture = Writable.Capture;
        capture?.IsPaused = !isChange && Features.ResilientStreams.IsEnabledAt(Keys.Level);
        try
        {
            Save(key, eventName);
        }
        finally
        {
            capture?.IsPaused = false;
        }
    }

    /// <summary>Gives the collection to another key of the same slot, without touching its pages.</summary>
    public void Rename(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, int database)
    {
        SetDeadline(from, 0);
        Writable.DeleteRecord(Keys.Space, from);
        Exists = false;
        using var selection = Keys.Select(database);
        Save(to, []);
    }

    public void CopyFrom(Collection source)
    {
        (ExpireAtMs, DueAtMs) = (source.ExpireAtMs, source.DueAtMs);
        source.Counters.CopyTo(_counters);
        for (var i = 0; i < source._treeCount; i++)
            Tree(i).Append(source._trees[i]);
    }

    /// <summary>Releases the other records of a collection whose head is gone, or will never be saved.</summary>
    public void Abandon(ReadOnlySpan<byte> key)
    {
        SetDeadline(key, 0);
        var trees = FlushTrees();
        if (IsPaged)
            PageReclaimer.Schedule(Writable, _pages, trees);
    }

    /// <summary>Prepares the object for another collection.</summary>
    public void Reset()
    {
        for (; _treeCount > 0; _treeCount--)
            _trees[_treeCount - 1].Reset();
        Counters.Clear();
        (Exists, ExpireAtMs, DueAtMs, _storedDueAtMs, _storedBytes) = (false, 0, 0, 0, 0);
        _pages.Reset();
        _keyRoom.Release();
        _valueRoom.Release();
    }

    /// <summary>Returns the time at which an element expires next.</summary>
    private static long ReadUpToCounters(ReadOnlySpan<byte> head, out int at)
    {
        at = 0;
        for (var skipped = Varint.Read(head, ref at) > 0 ? 3 : 0; skipped > 0; skipped--)
            Varint.Read(head, ref at);
        return Varint.Read(head, ref at);
    }

    private void SetDeadline(ReadOnlySpan<byte> key, long dueAtMs)
    {
        if (dueAtMs == _storedDueAtMs)
            return;
        if (dueAtMs == 0)
            Writable.DeleteRecord(Databases.DeadlinesOf(Keys.Database), key);
        else
            Writable.PutRecord(Databases.DeadlinesOf(Keys.Database), key, [], dueAtMs);
        _storedDueAtMs = dueAtMs;
    }

    /// <summary>Returns the trees up to the last one that has entries.</summary>
    private ReadOnlySpan<CountedTree> FlushTrees()
    {
        var used = 0;
        for (var i = 0; i < _treeCount; i++)
        {
            _trees[i].Flush();
            used = _trees[i].Count > 0 ? i + 1 : used;
        }
        return _trees.AsSpan(0, used);
    }

    private ReadOnlySpan<byte> EncodeHead()
    {
        var trees = FlushTrees();
        var head = ValueRoom(HeaderBytesMax + ((trees.Length + 1) * TreePage.RootBytesMax));
        var at = 0;
        Varint.Write(head, ref at, _pages.Bytes);
        if (IsPaged)
        {
            Varint.Write(head, ref at, (long)_pages.Id.Version);
            Varint.Write(head, ref at, _pages.Id.Ordinal);
            Varint.Write(head, ref at, _pages.LastNumber);
        }
        Varint.Write(head, ref at, DueAtMs);
        var counters = Counters[..(Counters.LastIndexOfAnyExcept(0) + 1)];
        head[at++] = (byte)counters.Length;
        foreach (var counter in counters)
            Varint.Write(head, ref at, counter);
        head[at++] = (byte)trees.Length;
        foreach (var tree in trees)
        {
            tree.Root.Encode(head.Slice(at, tree.Root.Bytes));
            at += tree.Root.Bytes;
        }
        Keys.Budget.Caused.AddBytes(_pages.Bytes + at - _storedBytes);
        _storedBytes = _pages.Bytes + at;
        // Most changes keep the padded size, which lets FASTER overwrite the record in place.
        var padding = at <= 256 ? 32 : 128;
        head.Slice(at, padding).Clear();
        return head[..((at + padding - 1) & -padding)];
    }
}
