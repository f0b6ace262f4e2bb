using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Turns a store's cursors, which mean nothing to another replica, into tokens that travel inside a client's
/// cursor. A compact cursor is part of its token. Of the others, the newest <see cref="KeptMax"/> are remembered, and a
/// scan whose cursor was forgotten starts again with compact ones, so it ends whatever other scans do. A token of
/// another replica also starts again: keys may then be seen twice, but none is missed.</summary>
public sealed class ScanCursors
{
    public const int KeptMax = 4096;

    /// <summary>Bits of a token.</summary>
    public const int TokenBits = 39;

    /// <summary>No token has this bit, so the caller may use it.</summary>
    public const ulong UnusedBit = 1UL << (TokenBits - TagBits - 1);

    private const int TagBits = 16;
    private const ulong CompactBit = 1UL << KeyCursor.CompactBits;
    private const ulong NumberMask = CompactBit - 1;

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
        if (storeCursor.IsCompact)
            return (_tag << (TokenBits - TagBits)) | CompactBit | storeCursor.Position;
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
        if (token == 0 || token >> (TokenBits - TagBits) != _tag)
            return default;
        if ((token & CompactBit) != 0)
            return new KeyCursor(number);
        return _kept.TryGetValue(number % KeptMax, out var kept) && kept.Number == number
            ? kept.Cursor
            : KeyCursor.CompactStart;
    }
}
