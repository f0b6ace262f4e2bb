using System.Text.Json.Serialization;
using ShardStore.Engine;
using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Control.Archive;

/// <summary>Identifies the history of a shard's log up to some index. The term is not enough, because a disk that was
/// restored from a snapshot reaches the same terms and indexes again. The last write tells such histories apart, since
/// it contains its leader's time.</summary>
/// <param name="Term">The term of the entry at that index.</param>
/// <param name="WriteIndex">No later entry up to that index is a write.</param>
/// <param name="Checksum">Of the write at <paramref name="WriteIndex"/>, or null if the log lacked that entry.</param>
internal sealed record LogAnchor(ulong Term, ulong WriteIndex, uint? Checksum)
{
    private const ulong SearchedEntriesMax = 256;

    /// <summary>More than the parts of the largest write.</summary>
    private const ulong SearchedPartsMax = 2048;

    /// <summary>The time of the write, if its kind has one.</summary>
    public long? TimeMs { get; init; }

    /// <summary>If the write has no time, as a later part of a large one, the last entry before it that has one. It is
    /// null if the log lacked that entry, and in the anchors of release 1.4.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimedEntry? Timed { get; init; }

    /// <summary>Returns null if the log does not reach from at most that index to at least that index.</summary>
    public static LogAnchor? At(AppendLog log, int shard, ulong index)
    {
        if (!log.TryGetTag((ulong)shard, index, out var term))
            return null;
        var at = index;
        for (; at > 0 && index - at < SearchedEntriesMax && TryRead(log, shard, at) is { } record; at--)
        {
            var payload = record.Payload.Span;
            if ((EntryKind)record.Kind == EntryKind.Command
                && EntryCodec.KindOf(payload) is not (null or ShardEntryKind.Marker or ShardEntryKind.Seal))
            {
                return new(term, at, Crc32C.Compute(payload))
                {
                    TimeMs = EntryCodec.TimeOf(payload),
                    Timed = HasTime(record) ? null : TimedBefore(log, shard, at),
                };
            }
        }
        return new(term, at, Checksum: null);
    }

    /// <summary>Both anchors must be for the same index. They are compared as far back as both logs reached.</summary>
    public bool Contradicts(LogAnchor other) => Term != other.Term || (Checksum, other.Checksum) switch
    {
        (null, null) => false,
        (_, null) => WriteIndex > other.WriteIndex,
        (null, _) => other.WriteIndex > WriteIndex,
        _ => (WriteIndex, Checksum) != (other.WriteIndex, other.Checksum)
            || (Timed is not null && other.Timed is not null && Timed != other.Timed),
    };

    private static bool HasTime(LogRecord record) => (EntryKind)record.Kind == EntryKind.Command
        && (EntryCodec.TimeOf(record.Payload.Span) is not null
            || (EntryParts.IsPart(record.Payload.Span) && EntryParts.IsFirst(record.Payload.Span)));

    private static TimedEntry? TimedBefore(AppendLog log, int shard, ulong index)
    {
        for (var at = index - 1; at > 0 && index - at < SearchedPartsMax && TryRead(log, shard, at) is { } record; at--)
        {
            if (HasTime(record))
                return new TimedEntry(at, Crc32C.Compute(record.Payload.Span));
        }
        return null;
    }

    private static LogRecord? TryRead(AppendLog log, int shard, ulong index)
    {
        var records = new List<LogRecord>();
        try
        {
            return log.Read((ulong)shard, index, index, bytesMax: 1, records) > 0 ? records[0] : null;
        }
        // The log reports the corruption itself, and then truncates the entry.
        catch (StorageCorruptException)
        {
            return null;
        }
    }
}

internal sealed record TimedEntry(ulong Index, uint Checksum);
