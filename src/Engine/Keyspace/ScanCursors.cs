using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Turns a store's cursors, which are too large and mean nothing to another replica, into numbers small
/// enough to travel inside a client's cursor. Remembers the newest <see cref="KeptMax"/>; an older or a foreign one is
/// answered by "start again": keys may then be seen twice, but none is missed.</summary>
public sealed class ScanCursors
{
    public const int KeptMax = 4096;

    /// <summary>Bits of a token.</summary>
    public const int TokenBits = 39;

    /// <summary>No token has this bit, so the caller may use it.</summary>
    public const ulong UnusedBit = 1UL << (TokenBits - TagBits - 1);

    private const int TagBits = 16;
    private const ulong NumberMask = UnusedBit - 1;

    // Grows with use, because most shards are never scanned.
    private readonly Dictionary<ulong, (ulong Number, KeyCursor Cursor)> _kept = [];
    private readonly ulong _tag;
    private ulong _next = 1;

    /// <param name="tag">Different for each replica and start; 16 bits are used.</param>
    public ScanCursors(int tag) => _tag = (ulong)(ushort)tag;

    /// <summary>The token for a store's cursor; 0 at the end of a scan.</summary>
    public ulong Remember(KeyCursor storeCursor)
    {
        if (storeCursor == default)
            return 0;
        var number = _next++ & NumberMask;
        if (number == 0)
            number = _next++ & NumberMask;
        _kept[number % KeptMax] = (number, storeCursor);
        return (_tag << (TokenBits - TagBits)) | number;
    }

    /// <summary>The store's cursor, or the start for a token this replica does not know.</summary>
    public KeyCursor Recall(ulong token)
    {
        var number = token & NumberMask;
        var isOurs = token >> (TokenBits - TagBits) == _tag;
        return isOurs && _kept.TryGetValue(number % KeptMax, out var kept) && kept.Number == number
            ? kept.Cursor
            : default;
    }
}
