using System.Numerics;

namespace ShardStore.Engine;

/// <summary>Keeps decoded and verified pages for the next commands of one event loop. Every change to a page also gives
/// its collection's head a new version, and versions never repeat within a slot, so the head tells whether the pages
/// are still current.
/// <para>A command may be rolled back, or may have read pages while another thread wrote them. What it leaves here is
/// therefore dropped unless <see cref="Confirm"/> follows.</para></summary>
public sealed class PageCache
{
    private const int Collections = 64;
    private const int InnerPages = 2048;

    /// <summary>Enough for the ends of queues. The many leaves that are visited once stay in the processor's cache
    /// while they pass through.</summary>
    private const int Leaves = 32;

    /// <summary>Includes the small blocks of a <see cref="PagedString"/>.</summary>
    private const int LeafBytesMax = 8 * TreePage.BytesMax;

    private readonly Head[] _heads = new Head[Collections];
    private readonly Slot[] _leaves = new Slot[Leaves];
    private Slot[]? _inner;
    private ulong _unconfirmed;
    private long _lastStamp;

    /// <summary>Must precede each command.</summary>
    public void Begin()
    {
        for (; _unconfirmed != 0; _unconfirmed &= _unconfirmed - 1)
            _heads[BitOperations.TrailingZeroCount(_unconfirmed)] = default;
    }

    /// <summary>The command has seen one state of the store, and its changes will be kept.</summary>
    public void Confirm() => _unconfirmed = 0;

    /// <summary>Returns the stamp that the collection's pages have here, and whether it was last seen with this
    /// version. Otherwise, it is too rarely used or too often changed elsewhere for its pages to be kept.</summary>
    internal (long Stamp, bool IsKnown) Open(CollectionId id, ulong version)
    {
        var head = _heads[IndexOf(id)];
        var isKnown = head.Id == id && head.Version == version;
        var stamp = isKnown ? head.Stamp : ++_lastStamp;
        Claim(id, stamp);
        return (stamp, isKnown);
    }

    /// <summary>Until <see cref="Close"/>, whoever else opens the collection gets none of its pages.</summary>
    internal void Claim(CollectionId id, long stamp)
    {
        _heads[IndexOf(id)] = new Head(id, Version: null, stamp);
        _unconfirmed |= 1UL << IndexOf(id);
    }

    internal void Close(CollectionId id, long stamp, ulong version)
    {
        ref var head = ref _heads[IndexOf(id)];
        if (head.Stamp == stamp)
            head = head with { Version = version };
    }

    /// <summary>Exchanges an unused page for the wanted one. That leaves the cache, so it can be changed.</summary>
    internal bool TryTake(long stamp, long number, int height, ref TreePage page)
    {
        foreach (ref var slot in SlotsOf(stamp, number, height))
        {
            if (slot.Stamp != stamp || slot.Number != number)
                continue;
            (page, slot.Page, slot.Stamp) = (slot.Page!, page, 0);
            return true;
        }
        return false;
    }

    /// <summary>Exchanges a page that equals its record for an unused one.</summary>
    internal void Put(long stamp, ref TreePage page)
    {
        var bytesMax = page.IsLeaf ? LeafBytesMax : TreePage.RootBytesMax;
        if (page.StoredBytes == 0 || page.StoredBytes > bytesMax || page.IsDirty)
            return;
        page.LimitSpareRoom(bytesMax + TreePage.BytesMax);
        var slots = SlotsOf(stamp, page.Number, page.Height);
        // An empty slot has the lowest stamp, and an outdated page usually has a lower one than a current page.
        ref var slot = ref slots[slots[0].Stamp <= slots[1].Stamp ? 0 : 1];
        (slot.Stamp, slot.Number) = (stamp, page.Number);
        (page, slot.Page) = (slot.Page ?? new TreePage(), page);
        page.Reset();
    }

    private static int IndexOf(CollectionId id) =>
        Spread(id.Version + ((ulong)id.Slot << 40) + ((ulong)id.Ordinal << 32), Collections);

    /// <summary>Fibonacci hashing onto a power of two.</summary>
    private static int Spread(ulong value, int count) =>
        (int)((value * 0x9E37_79B9_7F4A_7C15) >> (64 - BitOperations.Log2((uint)count)));

    private Span<Slot> SlotsOf(long stamp, long number, int height)
    {
        var slots = height == 0 ? _leaves : _inner ??= new Slot[InnerPages];
        return slots.AsSpan(Spread((ulong)(number + (stamp << 32)), slots.Length) & ~1, 2);
    }

    private readonly record struct Head(CollectionId Id, ulong? Version, long Stamp);

    private struct Slot
    {
        public long Stamp;
        public long Number;
        public TreePage? Page;
    }
}
