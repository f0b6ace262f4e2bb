using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>The part of the cluster metadata that is about splits and merges. Immutable, so any thread may keep it.
/// </summary>
public sealed record ReshardState
{
    public const int RecordsKept = 200;
    public static readonly ReshardState Empty = new();

    /// <summary>The newest splits and merges, by id.</summary>
    public ImmutableSortedDictionary<long, ReshardRecord> Records { get; private init; } =
        ImmutableSortedDictionary<long, ReshardRecord>.Empty;

    /// <summary>Groups that have replicas but are not in the slot map: children before the switch, and parents after
    /// it.</summary>
    public ImmutableSortedDictionary<int, ShardRecord> Unmapped { get; private init; } =
        ImmutableSortedDictionary<int, ShardRecord>.Empty;

    /// <summary>Kept for good, because policies and requests may still name these ids.</summary>
    public ImmutableDictionary<int, ShardRange> Retired { get; private init; } =
        ImmutableDictionary<int, ShardRange>.Empty;

    public ImmutableSortedDictionary<int, ShardOrigin> Origins { get; private init; } =
        ImmutableSortedDictionary<int, ShardOrigin>.Empty;

    public CrossedCuts Crossings { get; private init; } = CrossedCuts.None;

    /// <summary>Only one runs at a time, because each doubles its shard on every node that holds it.</summary>
    public ReshardRecord? Active => LastId > 0 && Records[LastId] is { IsOver: false } last ? last : null;

    public bool HasFailedSince(int shard, double unixMs) => Records.Values.Any(
        record => record.Stage == ReshardStage.Failed && record.Shards.Contains(shard) && record.EndedMs > unixMs);

    public long LastId { get; private init; }

    internal ReshardState With(MetaChange change, ReshardRecord record)
    {
        MetaState.Put(change.Store, change.Index, $"reshard/{record.Id:d10}", record, MetaJson.Default.ReshardRecord);
        Delete(change, $"reshard/{record.Id - RecordsKept:d10}");
        return this with
        {
            Records = Records.SetItem(record.Id, record).Remove(record.Id - RecordsKept),
            LastId = record.Id,
        };
    }

    internal ReshardState WithUnmapped(MetaChange change, ShardRecord shard)
    {
        MetaState.Put(change.Store, change.Index, $"unmapped/{shard.Id:d5}", shard, MetaJson.Default.ShardRecord);
        return this with { Unmapped = Unmapped.SetItem(shard.Id, shard) };
    }

    internal ReshardState WithoutUnmapped(MetaChange change)
    {
        foreach (var id in Unmapped.Keys)
            Delete(change, $"unmapped/{id:d5}");
        return this with { Unmapped = Unmapped.Clear() };
    }

    internal ReshardState WithRetired(MetaChange change, ShardRange range)
    {
        MetaState.Put(change.Store, change.Index, $"retired/{range.Id:d5}", range, MetaJson.Default.ShardRange);
        return this with { Retired = Retired.SetItem(range.Id, range) };
    }

    internal ReshardState WithoutRetired(MetaChange change, int shard)
    {
        Delete(change, $"retired/{shard:d5}");
        return this with { Retired = Retired.Remove(shard) };
    }

    internal ReshardState With(MetaChange change, ShardOrigin origin)
    {
        MetaState.Put(change.Store, change.Index, $"origin/{origin.Shard:d5}", origin, MetaJson.Default.ShardOrigin);
        return this with { Origins = Origins.SetItem(origin.Shard, origin) };
    }

    /// <summary>Forgets where retired shards came from, once the load history no longer reaches back that far.
    /// </summary>
    internal ReshardState WithoutOriginsBefore(MetaChange change, long unixMs)
    {
        int[] old = [.. Origins.Keys.Where(id => Retired.ContainsKey(id) && Origins[id].CreatedMs < unixMs)];
        foreach (var id in old)
            Delete(change, $"origin/{id:d5}");
        return this with { Origins = Origins.RemoveRange(old) };
    }

    internal ReshardState With(MetaChange change, CrossedCuts crossings)
    {
        change.Store.Put(KeySpace.User, "crossings"u8, crossings.Bytes, 0, change.Index);
        return this with { Crossings = crossings };
    }

    /// <summary>Adds a stored record, if it is of a kind that belongs here.</summary>
    internal ReshardState WithStored(string kind, ReadOnlySpan<byte> value)
    {
        switch (kind)
        {
            case "reshard":
                var record = JsonSerializer.Deserialize(value, MetaJson.Default.ReshardRecord)!;
                return this with { Records = Records.SetItem(record.Id, record), LastId = Math.Max(LastId, record.Id) };
            case "unmapped":
                var shard = JsonSerializer.Deserialize(value, MetaJson.Default.ShardRecord)!;
                return this with { Unmapped = Unmapped.SetItem(shard.Id, shard) };
            case "retired":
                var range = JsonSerializer.Deserialize(value, MetaJson.Default.ShardRange);
                return this with { Retired = Retired.SetItem(range.Id, range) };
            case "origin":
                var origin = JsonSerializer.Deserialize(value, MetaJson.Default.ShardOrigin)!;
                return this with { Origins = Origins.SetItem(origin.Shard, origin) };
            default:
                return kind == "crossings" ? this with { Crossings = new CrossedCuts(value.ToArray()) } : this;
        }
    }

    private static void Delete(MetaChange change, string key) =>
        change.Store.Delete(KeySpace.User, Encoding.ASCII.GetBytes(key), change.Index);
}
