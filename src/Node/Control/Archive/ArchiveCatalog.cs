using System.Globalization;
using System.Text.Json.Serialization;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Control.Archive;

/// <summary>The summary of a repository's manifests. At any time, at most one shard covers a slot, and the time is
/// restorable if every slot is covered. Immutable.</summary>
internal sealed record ArchiveCatalog(string ClusterId)
{
    /// <summary>The number of the last manifest.</summary>
    public long Sequence { get; init; }

    public int Timeline { get; init; }

    /// <inheritdoc cref="ArchiveManifest.Writer"/>
    public long Writer { get; init; }

    public long OldestMs { get; init; }

    public VersionBound Versions { get; init; }

    /// <summary>Sorted by timeline and id, so parents precede their children.</summary>
    public ArchivedShard[] Shards { get; init; } = [];

    public MetadataVersion[] Metadata { get; init; } = [];

    /// <inheritdoc cref="ArchiveManifest.Splitting"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Succession? Splitting { get; init; }

    /// <inheritdoc cref="ArchiveManifest.Load"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? Load { get; init; }

    /// <summary>The highest <see cref="ArchiveManifest.Level"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Level { get; init; }

    /// <summary>The newest time that was restorable before the cluster reached that level.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long BeforeLevelMs { get; init; }

    /// <inheritdoc cref="ArchiveManifest.Demotion"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Demotion? Demotion { get; init; }

    /// <inheritdoc cref="ArchiveManifest.PromotedBy"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PromotedBy { get; init; }

    /// <summary>No restore needs an earlier manifest, or a log segment with a lower number.</summary>
    public long FirstManifest =>
        Shards.SelectMany(shard => shard.Bases).Min(each => each.FirstManifest) ?? Sequence + 1;

    public Dictionary<int, ArchivedShard> ShardsOf(int timeline) =>
        Shards.Where(shard => shard.Timeline == timeline).ToDictionary(shard => shard.Range.Id);

    public MetadataVersion MetadataAt(long timeMs) =>
        Metadata.LastOrDefault(version => version.FromMs <= timeMs) ?? Metadata[0];

    /// <summary>The names of the snapshots and metadata objects that are in use.</summary>
    public IEnumerable<string> BaseObjects() => Shards.SelectMany(shard => shard.Bases)
        .SelectMany(each => each.Snapshot?.Names() ?? [])
        .Concat(Metadata.Select(version => version.Name));

    public ArchiveCatalog With(ArchiveManifest manifest)
    {
        var shards = ShardsOf(manifest.Timeline);
        foreach (var segment in manifest.Segments)
        {
            foreach (var span in segment.Spans.Where(span => shards.ContainsKey(span.Shard)))
                shards[span.Shard] = shards[span.Shard].With(span, segment.Sequence);
        }
        foreach (var snapshot in manifest.Snapshots)
        {
            shards[snapshot.Range.Id] = shards.GetValueOrDefault(snapshot.Range.Id)?.With(snapshot)
                ?? new(manifest.Timeline, snapshot.Range, [snapshot.Base])
                {
                    Index = snapshot.Base.Index,
                    Anchor = snapshot.Base.Anchor,
                    ThroughMs = snapshot.Base.FromMs - ClusterClock.AgreementMs,
                };
        }
        foreach (var watermark in manifest.Watermarks)
        {
            foreach (var id in watermark.Shards)
                shards[id] = shards[id] with { ThroughMs = Math.Max(shards[id].ThroughMs, watermark.TimeMs) };
        }
        foreach (var succession in manifest.Successions)
            Replace(shards, succession, manifest.Timeline);
        var earlier = Shards.Where(shard => shard.Timeline != manifest.Timeline);
        var next = this with
        {
            Sequence = Sequence + 1,
            Timeline = manifest.Timeline,
            Writer = manifest.Writer,
            Level = Math.Max(Level, manifest.Level),
            BeforeLevelMs = manifest.Level > Level ? NewestMs() : BeforeLevelMs,
            Demotion = manifest.Demotion?.Follows(Demotion) == true ? manifest.Demotion : Demotion,
            PromotedBy = manifest.PromotedBy,
            Versions = Versions.Join(manifest.Versions),
            Shards = [.. earlier, .. shards.Values.OrderBy(shard => shard.Range.Id)],
            Metadata = manifest.Metadata is { } version ? [.. Metadata, version] : Metadata,
            Splitting = manifest.Splitting,
            Load = manifest.Load ?? Load,
        };
        return manifest.OldestMs is { } oldestMs ? next.Since(oldestMs) : next;
    }

    /// <summary>The newest time that can be restored, or 0.</summary>
    public long NewestMs() => Windows() is [.., var last] ? last.ToUnixMs : 0;

    /// <summary>Whether a time, which may be 0, can be restored.</summary>
    public bool Contains(long timeMs) =>
        Array.Exists(Windows(), window => window.FromUnixMs <= timeMs && timeMs <= window.ToUnixMs);

    /// <summary>The periods that can be restored, oldest first.</summary>
    public RestoreWindow[] Windows()
    {
        var slotChanges = new SortedDictionary<long, int>();
        foreach (var shard in Shards)
        {
            var (slots, nextMs) = (shard.Range.LastSlot - shard.Range.FirstSlot + 1, OldestMs);
            foreach (var each in shard.Bases)
            {
                var (fromMs, endMs) = (Math.Max(each.FromMs, nextMs), shard.UntilMs(each) + 1);
                if (fromMs >= endMs)
                    continue;
                slotChanges[fromMs] = slotChanges.GetValueOrDefault(fromMs) + slots;
                slotChanges[endMs] = slotChanges.GetValueOrDefault(endMs) - slots;
                nextMs = endMs;
            }
        }
        var (windows, covered, sinceMs) = (new List<RestoreWindow>(), 0, 0L);
        foreach (var (timeMs, change) in slotChanges.Where(each => each.Value != 0))
        {
            if (covered == ShardMap.SlotCount)
                windows.Add(new RestoreWindow(sinceMs, timeMs - 1));
            (covered, sinceMs) = (covered + change, timeMs);
        }
        return [.. windows];
    }

    /// <summary>No entry of a parent is later than the time at which the children take over, and none of a child is
    /// earlier.</summary>
    private static void Replace(Dictionary<int, ArchivedShard> shards, Succession succession, int timeline)
    {
        var parents = Array.ConvertAll(succession.Parents, id => shards[id]);
        var fromMs = parents.Max(each => Math.Max(each.SealedMs!.Value, each.ThroughMs + 1));
        var inherited = new ShardBase(0, fromMs) { Parents = succession.Parents };
        foreach (var parent in parents)
            shards[parent.Range.Id] = parent.EndedAt(fromMs - 1);
        foreach (var child in succession.Children)
            shards[child.Id] = new(timeline, child, [inherited]) { ThroughMs = fromMs - 1 };
    }

    private ArchiveCatalog Since(long oldestMs)
    {
        var (kept, parents) = (new Stack<ArchivedShard>(), new HashSet<(int Timeline, int Id)>());
        foreach (var shard in Enumerable.Reverse(Shards))
        {
            ShardBase[] inherited = parents.Contains((shard.Timeline, shard.Range.Id)) ? [shard.FinalBase()] : [];
            ShardBase[] bases = [.. shard.Bases.Intersect(shard.BasesSince(oldestMs).Concat(inherited))];
            parents.UnionWith(bases.SelectMany(each => each.Parents).Select(id => (shard.Timeline, id)));
            if (bases.Length > 0)
                kept.Push(shard with { Bases = bases });
        }
        var first = Array.IndexOf(Metadata, MetadataAt(oldestMs));
        return this with { OldestMs = oldestMs, Shards = [.. kept], Metadata = Metadata[first..] };
    }
}

/// <summary>Every time in this period, including both ends, can be restored.</summary>
public sealed record RestoreWindow(long FromUnixMs, long ToUnixMs)
{
    /// <summary>The ISO 8601 form, which a restore accepts.</summary>
    public static string Format(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
        .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public override string ToString() => $"{Format(FromUnixMs)} to {Format(ToUnixMs)}";
}
