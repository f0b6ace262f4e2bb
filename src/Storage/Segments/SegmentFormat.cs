using ShardStore.Storage.Encryption;

namespace ShardStore.Storage.Segments;

/// <summary>What is needed to open the segments of a store's log.</summary>
/// <param name="Bytes">The addresses that each segment covers.</param>
/// <param name="Key">Null if they are not encrypted.</param>
internal readonly record struct SegmentFormat(long Bytes, EncryptionKey? Key);
