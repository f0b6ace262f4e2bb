using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ShardStore.Storage.Faster;

/// <summary>Keeps the newest pages of a log in memory, as many as the <see cref="StoreBudget"/> allows. Only the log's
/// own thread evicts pages, so that thread may read them without FASTER's protection.</summary>
internal sealed class LogMemory : IDisposable
{
    /// <summary>Freeing a page takes some tens of microseconds, and the log's thread may be an event loop.</summary>
    private const int EvictedPagesMax = 16;
    public const int PrefetchedLines = 4;
    private const long AgingMs = 1000;

    /// <summary>The weight loses 1/32 per second, which is a half-life of 22 s.</summary>
    private const int AgingDivisor = 32;

    private readonly ShardLog _log;
    private readonly LogPages _pages;
    private readonly StoreBudget _budget;
    private readonly long _pageBytes;
    private long _countedPageBytes;
    private long _countedIndexBytes;
    private long _countedComingBytes;
    private long _weight;
    private long _operationsSeen;
    private long _nextAgingMs;
    private long _tailAtAging;
    private long _nextPageAddress;

    /// <summary>The allocated memory beyond the end of the log has been returned to the operating system.</summary>
    private bool _isTrimmed;

    public LogMemory(ShardLog log, LogPages pages, StoreBudget budget)
    {
        (_log, _pages, _budget, _pageBytes) = (log, pages, budget, log.Shape.PageBytes);
        _nextPageAddress = _pageBytes;
        budget.AddLogs(1);
        AddWeight(1);
        Trim();
    }

    public bool IsEvicting { get; private set; }

    /// <summary>Returns the first address to load of a log that is being opened. The memory counts at once, because
    /// other logs may be opened at the same time.</summary>
    public long ReserveNewest(long begin, long tail)
    {
        long head = Math.Max(begin, ((tail / _pageBytes) - OlderPagesFor(_budget.InitialBytes)) * _pageBytes);
        Count(tail - head, _countedIndexBytes);
        return head;
    }

    public void OnRestored()
    {
        _nextPageAddress = ((_log.TailAddress / _pageBytes) + 1) * _pageBytes;
        Trim();
    }

    /// <summary>A page is freed only when the head has passed all of it.</summary>
    public bool Holds(long address) => address / _pageBytes >= _log.HeadAddress / _pageBytes;

    /// <summary>The bytes from an address that is in memory to the end of its page.</summary>
    public Span<byte> From(long address) => _pages.From(address);

    /// <summary>Starts to load a record into the processor's cache, so that the misses of several overlap.</summary>
    public unsafe void Prefetch(long address)
    {
        if (address < _log.HeadAddress)
            return;
        // A prefetch never faults, so it may reach beyond the page.
        CpuCache.Prefetch(Unsafe.AsPointer(ref MemoryMarshal.GetReference(From(address))), PrefetchedLines);
    }

    /// <summary>Called after each write.</summary>
    public void OnWritten()
    {
        long tail = _log.TailAddress;
        if (tail < _nextPageAddress)
            return;
        _nextPageAddress = ((tail / _pageBytes) + 1) * _pageBytes;
        _isTrimmed = false;
        CountUse();
        Adjust();
        _pages.WaitForRoom(_log.Device);
    }

    /// <summary>Returns true once per second.</summary>
    public bool Tick(long nowMs)
    {
        bool isAging = nowMs >= _nextAgingMs;
        if (isAging)
        {
            _nextAgingMs = nowMs + AgingMs;
            AddWeight(-(_weight / AgingDivisor));
            CountUse();
            if (!_isTrimmed && _tailAtAging == _log.TailAddress)
                Trim();
            _tailAtAging = _log.TailAddress;
        }
        if (isAging || IsEvicting || _budget.FreeBytes < 0)
            Adjust();
        return isAging;
    }

    /// <summary>Reports the log's current memory to the budget.</summary>
    public void Count()
    {
        long end = _isTrimmed ? _log.TailAddress : _nextPageAddress + _pageBytes;
        long pageBytes = end - (_log.HeadAddress / _pageBytes * _pageBytes);
        Count(pageBytes, _log.Index.Bytes + (_log.NextIndex?.Bytes ?? 0) + _log.Device.Checksums.Bytes);
        CountComing(_log.NextIndex?.UnpopulatedBytes ?? (_log.Index.IsNearlyCrowded ? 2 * _log.Index.TableBytes : 0));
    }

    public void Dispose()
    {
        Count(pageBytes: 0, indexBytes: 0);
        CountComing(0);
        AddWeight(-_weight);
        _budget.AddLogs(-1);
    }

    private void Count(long pageBytes, long indexBytes)
    {
        if (pageBytes != _countedPageBytes)
            _budget.AddPageBytes(pageBytes - _countedPageBytes);
        if (indexBytes != _countedIndexBytes)
            _budget.AddFixedBytes(indexBytes - _countedIndexBytes);
        (_countedPageBytes, _countedIndexBytes) = (pageBytes, indexBytes);
    }

    private void CountComing(long bytes)
    {
        if (bytes != _countedComingBytes)
            _budget.AddComingBytes(bytes - _countedComingBytes);
        _countedComingBytes = bytes;
    }

    private void Trim()
    {
        _pages.ReleaseFrom(_log.TailAddress);
        _isTrimmed = true;
        Count();
    }

    private void CountUse()
    {
        long operations = _log.Operations;
        // The count drops when readers are closed.
        AddWeight(Math.Max(0, operations - _operationsSeen));
        _operationsSeen = operations;
    }

    private void AddWeight(long weight)
    {
        _weight += weight;
        _budget.AddWeight(weight);
    }

    private void Adjust()
    {
        Count();
        long held = (_log.TailAddress / _pageBytes) - (_log.HeadAddress / _pageBytes);
        long change = _budget.LimitFor(_countedPageBytes, _weight) - _countedPageBytes;
        long allowed = held + Math.Max(-EvictedPagesMax, (long)Math.Floor((double)change / _pageBytes));
        IsEvicting = allowed < held && held > 0;
        _pages.Limit((int)Math.Clamp(allowed, 0, _pages.OlderPagesMax), isExceeded: allowed < held);
        Count();
    }

    private long OlderPagesFor(long bytes) => Math.Clamp((bytes / _pageBytes) - 1, 0, _pages.OlderPagesMax);
}
