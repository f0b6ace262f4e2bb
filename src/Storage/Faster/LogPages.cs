using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.InteropServices;
using FASTER.core;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>The ring of pages that holds the newest part of a FASTER log. FASTER leaves freed pages to the garbage
/// collector, which keeps them resident until it needs room. Here they are reused by any log of the process or returned
/// to the operating system, so that resident memory follows the budget.</summary>
internal sealed class LogPages
{
    private const int PooledBytes = 8 << 20;
    private static readonly ConcurrentDictionary<int, object> s_pools = new();

    private readonly LogAccessor<SpanByte, SpanByte> _log;
    private readonly object _allocator;
    private readonly object _ownPool;
    private readonly byte[]?[] _arrays;
    private readonly long[] _pointers;
    private readonly int _pageBytes;

    public LogPages(FasterKV<SpanByte, SpanByte> faster, int pageBytes)
    {
        (_log, _pageBytes) = (faster.Log, pageBytes);
        _allocator = Members.Allocator.GetValue(faster)!;
        _arrays = (byte[]?[])Members.Arrays.GetValue(_allocator)!;
        _pointers = (long[])Members.Pointers.GetValue(_allocator)!;
        _ownPool = Members.Pool.GetValue(_allocator)!;
        Members.Pool.SetValue(_allocator, s_pools.GetOrAdd(pageBytes, NewPool));
        // FASTER has a list of pending flushes per slot of the ring. It searches them by address, so one is enough.
        object[] flushes = (object[])Members.PendingFlushes.GetValue(_allocator)!;
        Array.Fill(flushes, flushes[0]);
        Limit(OlderPagesMax, isExceeded: false);
    }

    /// <summary>The most pages that can be kept in addition to the one that is being written.</summary>
    public int OlderPagesMax => _pointers.Length - 3;

    /// <summary>The writes of everything below it have ended. Any thread.</summary>
    public long FlushedUntilAddress => (long)Members.FlushedUntil.GetValue(_allocator)!;

    public byte[][] Arrays => [.. _arrays.OfType<byte[]>()];

    private static FasterInternals.LogMembers Members => FasterInternals.Instance.Log;

    public unsafe Span<byte> From(long address)
    {
        // FASTER makes both the page size and the ring size powers of two.
        int offset = (int)address & (_pageBytes - 1);
        long slot = (address >> int.TrailingZeroCount(_pageBytes)) & (_pointers.Length - 1);
        return new Span<byte>((byte*)_pointers[slot] + offset, _pageBytes - offset);
    }

    /// <summary>
    /// The same for another thread, without FASTER's epoch protection. The span keeps its array alive, but it is empty
    /// or shows another page if this one has been evicted.
    /// </summary>
    public ReadOnlySpan<byte> PeekFrom(long address)
    {
        int offset = (int)address & (_pageBytes - 1);
        long slot = (address >> int.TrailingZeroCount(_pageBytes)) & (_pointers.Length - 1);
        if (_arrays[slot] is not { } array)
            return [];
        long start = _pointers[slot] - Marshal.UnsafeAddrOfPinnedArrayElement(array, 0);
        return start < 0 || start > array.Length - _pageBytes
            ? []
            : array.AsSpan((int)start + offset, _pageBytes - offset);
    }

    /// <summary>Starts to flush and evict the pages beyond a limit. It does not wait for the flush, so it must be
    /// called again while the limit is exceeded.</summary>
    public void Limit(int olderPages, bool isExceeded)
    {
        int empty = _pointers.Length - 1 - olderPages;
        if (isExceeded || empty != _log.EmptyPageCount)
            _log.EmptyPageCount = empty;
    }

    /// <summary>Waits until the two slots that FASTER fills when it starts the next page are free. FASTER itself waits
    /// only for the first, and a reader's thread could still be freeing the second.</summary>
    public void WaitForRoom(LogDevice device)
    {
        long needed = ((_log.TailAddress / _pageBytes) - OlderPagesMax) * _pageBytes;
        SpinWait wait = default;
        while (needed > 0 && (long)Members.ClosedUntil.GetValue(_allocator)! < needed)
        {
            device.ThrowIfFailed();
            wait.SpinOnce();
            _log.EmptyPageCount = _log.EmptyPageCount;
        }
    }

    /// <summary>Returns the memory of the rest of a page, and of the next page, to the operating system. FASTER has
    /// filled both with zeros.</summary>
    public void ReleaseFrom(long tail)
    {
        Release(tail);
        Release(((tail / _pageBytes) + 1) * _pageBytes);
    }

    /// <summary>Returns the memory for a page of a log that is being opened, which the caller must fill. FASTER's own
    /// allocation would clear it twice, with a page fault for every 4 KiB.</summary>
    public Span<byte> Allocate(long address)
    {
        long slot = address / _pageBytes % _pointers.Length;
        if (_arrays[slot] is null)
        {
            byte[] array = GC.AllocateUninitializedArray<byte>(_pageBytes + (2 * (int)LogDevice.Sector), pinned: true);
            nint first = Marshal.UnsafeAddrOfPinnedArrayElement(array, 0);
            LibC.Populate(first, array.Length);
            (_arrays[slot], _pointers[slot]) = (array, (first + LogDevice.Sector - 1) & -LogDevice.Sector);
        }
        return From(address);
    }

    /// <summary>Sets the addresses of a new log whose pages from <paramref name="head"/> on have been filled. FASTER
    /// clears the rest of the last page.</summary>
    public void Restore(long begin, long head, long tail) =>
        Members.Reset.CreateDelegate<Action<long, long, long, long>>(_allocator)(tail, head, begin, tail);

    /// <summary>Must precede the disposal of FASTER, which would otherwise close the shared pool.</summary>
    public void LeavePool() => Members.Pool.SetValue(_allocator, _ownPool);

    /// <summary>Called once nothing reads or writes the pages. It would take too long for an event loop.</summary>
    public void ReleaseAll()
    {
        byte[][] arrays = Arrays;
        Reclaimer.Queue(() => Array.ForEach(arrays, LibC.GiveBack));
    }

    private static object NewPool(int pageBytes)
    {
        Type page = Members.PageArray.DeclaringType!;
        Delegate discard = typeof(LogPages).GetMethod(nameof(Discard), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(page).CreateDelegate(typeof(Action<>).MakeGenericType(page));
        return Members.NewPool.Invoke([PooledBytes / pageBytes, discard]);
    }

    private static void Discard<T>(T page) where T : struct =>
        LibC.GiveBack((byte[])Members.PageArray.GetValue(page)!);

    private void Release(long address)
    {
        long pointer = _pointers[address / _pageBytes % _pointers.Length];
        if (pointer != 0)
            LibC.GiveBack((nint)(pointer + (address % _pageBytes)), _pageBytes - (address % _pageBytes));
    }
}
