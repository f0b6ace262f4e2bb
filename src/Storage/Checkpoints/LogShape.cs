using System.Numerics;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Checkpoints;

/// <summary>Sizes of a log. Page and segment are fixed when it is created. The index may grow, but never
/// shrink: chains of a smaller index would miss records that a bigger one had parted.</summary>
internal sealed record LogShape(int PageBytes, long SegmentBytes, long IndexBytes, long MemoryBytes)
{
    private const int KeyBytesInIndex = 13;

    /// <summary>Of a page, or the log, what FASTER counts beside key and value: head, lengths, rounding, header.
    /// </summary>
    public const int RecordOverheadBytes = 48;

    /// <inheritdoc cref="StoreOptions.Key"/>
    public EncryptionKey? Key { get; init; }

    public SegmentFormat Segments => new(SegmentBytes, Key);

    public static LogShape New(StoreOptions options) =>
        new(options.PageBytes, options.SegmentBytes, options.IndexBytes, options.MemoryBytes) { Key = options.Key };

    public static long IndexBytesFor(long records) =>
        Math.Min((long)BitOperations.RoundUpToPowerOf2((ulong)(records * KeyBytesInIndex)), StoreOptions.IndexBytesMax);

    /// <summary>The shape to open a log with: its own page and segment, memory by option, an index for its keys.
    /// </summary>
    public static LogShape Reopened(StoreOptions options, CheckpointManifest manifest)
    {
        long wanted = Math.Max(options.IndexBytes, IndexBytesFor(manifest.Counters.RecordCount));
        return new LogShape(manifest.PageBytes, manifest.SegmentBytes, Math.Max(wanted, manifest.IndexBytes),
            Math.Max(options.MemoryBytes, 8L * manifest.PageBytes))
        {
            Key = options.Key,
        };
    }
}
