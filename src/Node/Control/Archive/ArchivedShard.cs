using ShardStore.Engine;

namespace ShardStore.Node.Control.Archive;

/// <summary>What a repository has of one shard: its bases, oldest first, and the log that follows them.</summary>
internal sealed record ArchivedShard(int Timeline, ShardRange Range, ShardBase[] Bases)
{
    /// <summary>The last archived entry.</summary>
    public ulong Index { get; init; }

    /// <summary>The anchor at <see cref="Index"/>. It is null if release 1.3.0 has archived that entry.</summary>
    public LogAnchor? Anchor { get; init; }

    /// <summary>The nodes keep the later entries, in order to compare the anchor and to upload them.</summary>
    public ulong ReleasedIndex =>
        Anchor is { Checksum: not null } anchor ? (anchor.Timed?.Index ?? anchor.WriteIndex) - 1
        : Anchor?.WriteIndex ?? Index;

    /// <summary>All entries up to this time are archived.</summary>
    public long ThroughMs { get; init; }

    /// <summary>The size of the log since the last snapshot.</summary>
    public long LogBytes { get; init; }

    /// <inheritdoc cref="LogSpan.SealedMs"/>
    public long? SealedMs { get; init; }

    public bool IsReplaced => Bases[^1].End is not null;

    /// <summary>The last time that can be reached from a base.</summary>
    public long UntilMs(ShardBase from) => from.End?.TimeMs ?? ThroughMs;

    public ulong LastIndex(ShardBase from) => from.End?.Index ?? Index;

    public ShardBase? BaseAt(long timeMs) =>
        Bases.LastOrDefault(each => each.FromMs <= timeMs && timeMs <= UntilMs(each));

    /// <summary>The base from which the last archived entry is reached most quickly.</summary>
    public ShardBase FinalBase() => Bases.Last(each => each.Index <= Index);

    public ArchivedShard With(LogSpan span, long sequence) => span.First != Index + 1 || IsReplaced ? this : this with
    {
        Index = span.Last,
        Anchor = span.Anchor,
        LogBytes = LogBytes + span.Bytes,
        SealedMs = SealedMs ?? span.SealedMs,
        Bases = Array.ConvertAll(Bases, each => each is { FirstManifest: null, End: null } && each.Index < span.Last
            ? each with { FirstManifest = sequence } : each),
    };

    public ArchivedShard With(ArchivedSnapshot snapshot)
    {
        var added = snapshot.Base with { FirstManifest = snapshot.Base.Index < Index ? snapshot.Sequence : null };
        if (IsReplaced)
            return this;
        var before = snapshot.FollowsGap && added.Index > Index
            ? EndedAt(ThroughMs) with { Index = added.Index, Anchor = added.Anchor } : this;
        return before with { Bases = [.. before.Bases, added], LogBytes = 0 };
    }

    public ArchivedShard EndedAt(long timeMs) => this with
    {
        Bases = Array.ConvertAll(Bases, each => each with { End = each.End ?? new LogEnd(Index, timeMs) }),
    };

    /// <summary>The bases that are needed for the times from <paramref name="oldestMs"/> on.</summary>
    public IEnumerable<ShardBase> BasesSince(long oldestMs) =>
        Bases.Where(each => each.FromMs > oldestMs || each == BaseAt(oldestMs));
}

/// <summary>A state onto which a shard's log is replayed: a snapshot, or the final contents of its parents.</summary>
internal sealed record ShardBase(ulong Index, long FromMs)
{
    public Blob? Snapshot { get; init; }

    public ulong ContentHash { get; init; }

    /// <summary>Is set for a snapshot, unless release 1.3.0 has taken it.</summary>
    public LogAnchor? Anchor { get; init; }

    public int[] Parents { get; init; } = [];

    /// <summary>No earlier manifest has entries that follow this base. It is null while there are none.</summary>
    public long? FirstManifest { get; init; }

    /// <summary>Is set once a gap, a split or a merge has ended the log that follows.</summary>
    public LogEnd? End { get; init; }
}

internal sealed record LogEnd(ulong Index, long TimeMs);
