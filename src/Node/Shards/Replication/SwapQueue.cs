using System.Diagnostics.CodeAnalysis;

namespace ShardStore.Node.Shards.Replication;

/// <summary>A queue for many producers and one consumer, which takes over all that has arrived at once. It always fills
/// its two lists from the front, so they stay in the processor's cache. A ring buffer that a burst has enlarged would
/// not.</summary>
internal sealed class SwapQueue<T>
{
    private const int CapacityKept = 4096;

    private readonly Lock _gate = new();
    private List<T> _arriving = [];
    private List<T> _taken = [];
    private int _next;
    private volatile bool _hasArrivals;

    /// <summary>Consumer only.</summary>
    public bool IsEmpty => _next == _taken.Count && !_hasArrivals;

    /// <summary>Any thread. False if <paramref name="countMax"/> items are waiting already.</summary>
    public bool TryAdd(in T item, int countMax = int.MaxValue)
    {
        lock (_gate)
        {
            if (_arriving.Count + _taken.Count - Volatile.Read(ref _next) >= countMax)
                return false;
            _arriving.Add(item);
            _hasArrivals = true;
            return true;
        }
    }

    /// <summary>Consumer only.</summary>
    public bool TryTake([MaybeNullWhen(false)] out T item)
    {
        if (_next == _taken.Count && (_next > 0 || _hasArrivals))
            Swap();
        var hasItem = _next < _taken.Count;
        item = hasItem ? _taken[_next++] : default;
        return hasItem;
    }

    private void Swap()
    {
        lock (_gate)
        {
            _taken.Clear();
            (_taken, _arriving) = (_arriving, _taken.Capacity > CapacityKept ? [] : _taken);
            (_next, _hasArrivals) = (0, false);
        }
    }
}
