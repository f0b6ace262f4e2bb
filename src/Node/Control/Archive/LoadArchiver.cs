using System.Text.Json;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Archive;

/// <summary>What a standby needs to know about the load of its primary.</summary>
/// <param name="StepSeconds">The forecast step.</param>
/// <param name="ReplicaCount">That of the primary.</param>
/// <param name="Shards">Those that the history names.</param>
/// <param name="History">A batch of load history.</param>
internal sealed record ArchivedLoad(int StepSeconds, int ReplicaCount, ShardCores[] Shards, byte[] History)
{
    /// <inheritdoc cref="ScaleOutlook.PeakCores"/>
    public double? PeakCores { get; init; }
}

/// <summary>Writes the load history to the repository after each forecast step. One object has all of it, and a second
/// one the steps that have followed, so most uploads are small. Used by one task at a time.</summary>
internal sealed class LoadArchiver(BalancerService balancer, LoadKeeper loads)
{
    /// <summary>Six hours by default.</summary>
    private const int RecentStepsMax = 72;

    /// <summary>A cluster with several hundred shards archives only its latest days, which take 16 MiB.</summary>
    private const int CodesMax = 8 << 20;

    private static readonly LoadMetric[] s_shardMetrics = [.. LoadMeasure.OfShards.Select(measure => measure.Whole)];

    private (string[] Names, long WholeEnd, Past Past, Present Present)? _saved;

    /// <summary>Returns the new <see cref="ArchiveManifest.Load"/>, or null if the catalog's is current.</summary>
    public async Task<string[]?> SaveAsync(
        Repository repository, ArchiveCatalog catalog, MetaView view, long nowMs, CancellationToken stop)
    {
        if (loads.IsCatchingUp || view.Map.Shards.IsEmpty)
            return null;
        var (round, past) = (balancer.Latest, PastOf(view.Map));
        var present = new Present(
            EndOf(view.Map), round?.Snapshot.Policy.Version, round?.Scaling is { IsCalibrated: true });
        // The manifest that was to name the last objects may have been rejected.
        var saved = _saved is { } last && last.Names.SequenceEqual(catalog.Load ?? []) && last.Past == past
            && present.End - last.WholeEnd <= RecentStepsMax ? _saved : null;
        if (saved?.Present == present)
            return null;
        var load = new ArchivedLoad(
            loads.StepSeconds, view.ReplicaCount,
            [.. view.Map.Shards.Select(shard => ShardCores.Of(shard.Range, loads, round, nowMs))],
            Encode(view.Map, saved?.WholeEnd ?? 0, present.End))
        {
            PeakCores = round?.Scaling?.PeakCores,
        };
        var name = repository.NewName(Repository.Load, catalog.Sequence + 1);
        var json = JsonSerializer.SerializeToUtf8Bytes(load, ArchiveJson.Default.ArchivedLoad);
        await repository.WriteAsync(name, json, stop);
        _saved = (saved is null ? [name] : [saved.Value.Names[0], name], saved?.WholeEnd ?? present.End, past, present);
        return _saved.Value.Names;
    }

    private static MeasureKey OpsOf(ShardEntry shard) => new(SeriesKind.Shard, shard.Id, LoadMeasure.Ops);

    private Past PastOf(ShardMap map) =>
        new(map.Shards.Max(shard => shard.Id), map.Shards.Sum(shard => loads.PastChanges(OpsOf(shard))));

    private long EndOf(ShardMap map) => map.Shards
        .Select(shard => loads.Series(OpsOf(shard), loads.StepSeconds, bucketsMax: 1))
        .Max(last => (last.StartUnixMs / (1000L * loads.StepSeconds)) + last.Values.Length);

    /// <summary>The series of a shard include what it has inherited, because the standby knows no parents.</summary>
    private byte[] Encode(ShardMap map, long first, long end)
    {
        SeriesKey[] keys =
        [
            .. from shard in map.Shards from metric in s_shardMetrics select OpsOf(shard).Of(metric),
            .. loads.Keys().Where(key => key.Kind is SeriesKind.Slots or SeriesKind.Tenant),
        ];
        first = Math.Max(first, end - (CodesMax / keys.Length));
        return loads.Encode([
            .. from key in keys
               let measure = new MeasureKey(key.Kind, key.Id, new LoadMeasure(key.Metric))
               let series = loads.Series(measure, loads.StepSeconds, firstBucket: first)
               where series.Values.Length > 0
               select LoadBlock.Of(
                   key, loads.StepSeconds, series.StartUnixMs / (1000L * loads.StepSeconds),
                   Array.ConvertAll(series.Values, value => LoadCode.Of(value)))]);
    }

    /// <summary>Changes with a split, a merge or an import, after which the whole history is archived again.</summary>
    private readonly record struct Past(int NewestShard, int Changes);

    private readonly record struct Present(long End, long? PolicyVersion, bool IsSized);
}
