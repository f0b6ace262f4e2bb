using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Standby;

/// <summary>Reads the load that the primary has archived, and turns it into history for the ids that its shards will
/// have after a promotion. Used by one task at a time, and between them by the loop.</summary>
internal sealed class LoadFollower(LoadKeeper? loads)
{
    private (string[] Names, int NewestShard) _read = ([], 0);

    public PrimaryLoad Load { get; private set; } = new(null);

    /// <summary>The batches that the standby's history lacks.</summary>
    public Queue<AppendHistory> Missing { get; } = [];

    /// <summary>It does not prevent a promotion.</summary>
    public string? Problem { get; private set; }

    public async Task ReadAsync(
        ArchiveView view, ImmutableArray<StandbyShard> shards, long nowMs, CancellationToken stop)
    {
        if (loads is not { IsCatchingUp: false } || view.Catalog.Load is not { } names || shards.IsEmpty
            || Missing.Count > 0)
            return;
        var newestShard = shards.Max(shard => shard.Id);
        try
        {
            foreach (var name in names.Except(newestShard == _read.NewestShard ? _read.Names : []))
            {
                var archived = await view.Repository.ReadAsync(name, ArchiveJson.Default.ArchivedLoad, stop);
                Load = new PrimaryLoad(archived);
                Problem = Import(loads, archived, shards, nowMs);
            }
            _read = (names, newestShard);
        }
        catch (RepositoryException failure)
        {
            Problem = $"the load history cannot be read: {failure.Message}";
        }
    }

    private string? Import(LoadKeeper into, ArchivedLoad archived, ImmutableArray<StandbyShard> shards, long nowMs)
    {
        if (archived.StepSeconds != into.StepSeconds)
        {
            return $"the load history cannot be used, because the primary's forecast step is {archived.StepSeconds} s "
                + $"and this cluster's is {into.StepSeconds} s; give both the same";
        }
        if (!LoadBatchReader.TryRead(archived.History, out var blocks, out var error))
            return error;
        var (ids, import) = (shards.ToDictionary(each => each.Source.Id, each => each.Id), new LoadImport(into, nowMs));
        foreach (var block in blocks.Where(block => block.Kind != SeriesKind.Shard || ids.ContainsKey(block.Ids[0])))
        {
            var id = block.Kind == SeriesKind.Shard ? ids[block.Ids[0]] : block.Ids[0];
            import.Add(new MeasureKey(block.Kind, id, new LoadMeasure(block.Metric)), block.FirstBucket, block.Codes);
        }
        foreach (var batch in import.Batches())
            Missing.Enqueue(new AppendHistory(batch) { IsImport = true });
        return null;
    }
}
