using System.Numerics;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>A connection's requests in the order they came: added at the tail, taken from the head once the request
/// there is done, so replies leave in order although they are completed in any. The requests are reused; a connection
/// that sends few at a time has few. Loop of the connection only.</summary>
internal sealed class RequestRing(int size, IRequestOwner owner)
{
    private const int SlotsMin = 16;

    private readonly int _mask = size - 1;
    private ClientRequest?[] _slots = new ClientRequest?[Math.Min(size, SlotsMin)];
    private int _head;
    private int _tail;

    /// <summary>The memory of the requests between head and tail.</summary>
    public long StartedBytes { get; private set; }

    /// <summary>The memory of the other requests, as of their last use.</summary>
    public long SpareBytes { get; private set; }

    /// <summary><see cref="Next"/> if it exists already.</summary>
    public ClientRequest? NextOrNull => !IsFull && (_tail & _mask) < _slots.Length ? _slots[_tail & _mask] : null;

    public bool IsEmpty => _head == _tail;
    public bool IsFull => Count > _mask;
    public int Count => _tail - _head;

    /// <summary>The request to fill next. The ring is not full.</summary>
    public ClientRequest Next
    {
        get
        {
            if (_tail == _slots.Length && _slots.Length <= _mask)
                Array.Resize(ref _slots, _slots.Length * 2);
            return _slots[_tail & _mask] ??= new ClientRequest(owner);
        }
    }

    /// <summary>Puts <see cref="Next"/> behind the others, before anyone can complete it.</summary>
    public void Publish()
    {
        var request = _slots[_tail++ & _mask]!;
        SpareBytes -= request.CountedBytes;
        StartedBytes += request.CountedBytes = request.MemoryBytes;
    }

    /// <summary>Counts memory that a published request has gained, until it is released.</summary>
    public void Grow(ClientRequest request, long bytes)
    {
        request.CountedBytes += bytes;
        StartedBytes += bytes;
    }

    /// <summary>Drops the requests that are kept for reuse.</summary>
    public void Trim(bool keepsNext)
    {
        var next = keepsNext ? NextOrNull : null;
        if (SpareBytes == (next?.CountedBytes ?? 0) && (keepsNext || NextOrNull is null))
            return;
        var length = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Max(Count + 1, SlotsMin));
        var slots = new ClientRequest?[Math.Min(size, length)];
        for (var i = 0; i < Count; i++)
            slots[i] = _slots[(_head + i) & _mask];
        if (next is not null)
            slots[Count] = next;
        (_slots, _head, _tail, SpareBytes) = (slots, 0, Count, next?.CountedBytes ?? 0);
    }

    /// <summary>Prefetches the request that will be filled next.</summary>
    public void PrefetchNext() => _slots[_tail & (_slots.Length - 1)]?.Prefetch();

    /// <summary>The oldest request if its reply is complete.</summary>
    public ClientRequest? DoneHead()
    {
        if (IsEmpty)
            return null;
        var request = _slots[_head & _mask]!;
        if (!request.IsDone)
            return null;
        if (Count > 1)
            _slots[(_head + 1) & _mask]!.Prefetch();
        return request;
    }

    /// <summary>Frees the complete replies after the client has left.</summary>
    public void DiscardReplies()
    {
        for (var i = _head; i != _tail; i++)
        {
            if (_slots[i & _mask] is { IsDone: true } request)
                request.Reply.Clear();
        }
    }

    /// <summary>Gives the head back for reuse.</summary>
    public void ReleaseHead()
    {
        var request = _slots[_head++ & _mask]!;
        request.Release();
        StartedBytes -= request.CountedBytes;
        SpareBytes += request.CountedBytes = request.MemoryBytes;
        if (!IsEmpty)
            return;
        // To the front again, which is still in the processor's cache. What is being received moves along.
        var next = _tail & _mask;
        if (next < _slots.Length)
            (_slots[0], _slots[next]) = (_slots[next], _slots[0]);
        _head = _tail = 0;
    }
}
