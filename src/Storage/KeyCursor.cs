namespace ShardStore.Storage;

/// <summary>The position of <see cref="IKeyValueStore.ScanKeys"/>. Only the store that returned it can interpret it.
/// The default value starts a scan, and is returned when the scan is complete.</summary>
public readonly record struct KeyCursor(ulong Position, long Boundary = 0)
{
    public const int CompactBits = 21;

    /// <summary>Starts a <see cref="IKeyValueStore.ScanSpace"/> that returns only compact cursors, even if that takes
    /// more disk reads.</summary>
    public static KeyCursor CompactStart => new(0, Boundary: -1);

    /// <summary>Starts a <see cref="IKeyValueStore.ScanKeys"/> that reads the records in the order of the log. That is
    /// faster, but may return a rewritten key twice.</summary>
    public static KeyCursor LogOrderStart => new(0, Boundary: -2);

    /// <summary>The cursor is small enough for a client to carry it.</summary>
    public bool IsCompact => Boundary == 0 && Position >> CompactBits == 0;
}
