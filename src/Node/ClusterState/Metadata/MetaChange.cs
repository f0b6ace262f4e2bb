using ShardStore.Node.ClusterState.Events;
using ShardStore.Storage;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>A command while it is applied: what it changes, with which entry of the log, and the time it counts as.
/// </summary>
internal readonly record struct MetaChange(MetaState State, IRecordWriter Store, ulong Index, long NowMs)
{
    public void Set(ClusterRecord cluster) => State.Set(Store, Index, cluster);

    public void Set(NodeRecord node) => State.Set(Store, Index, node);

    public void Set(ShardRecord shard) => State.Set(Store, Index, shard);

    public void Set(MigrationRecord migration) => State.Set(Store, Index, migration);

    public void Set(RecommendationRecord record) => State.Set(Store, Index, record, NowMs);

    public void Forget(RecommendationRecord record) => State.Forget(Store, Index, record.Id);

    public MetaResult Record(EventFields data) => Record(RecordEvent.Of(data));

    public MetaResult Record(RecordEvent entry)
    {
        var cluster = State.Cluster!;
        var record = new EventRecord(cluster.NextEvent, NowMs, entry.Kind, entry.Text) { Data = entry.Data };
        State.Set(Store, Index, record);
        Set(cluster with { NextEvent = cluster.NextEvent + 1 });
        return MetaResult.Success;
    }
}
