namespace ShardStore.Storage;

/// <summary>Damaged or foreign data on disk or in a stream. The message names the file, the offset and what was
/// expected there.</summary>
public sealed class StorageCorruptException(string file, long offset, string expected, Exception? inner = null)
    : Exception($"{file}: corrupt data at offset {offset}: expected {expected}", inner)
{
    public string File { get; } = file;
    public long Offset { get; } = offset;

    /// <summary>Set if a store cannot be opened although the manifest of its checkpoint is intact.</summary>
    public CheckpointState? Checkpoint { get; internal set; }
}
