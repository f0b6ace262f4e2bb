namespace ShardStore.Storage;

/// <summary>The position of <see cref="IKeyValueStore.ScanKeys"/>. Only the store that returned it can interpret it.
/// The default value starts a scan, and is returned when the scan is complete.</summary>
public readonly record struct KeyCursor(ulong Position, long Boundary = 0);
