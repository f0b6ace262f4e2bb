using ShardStore.Engine;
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

    public MetaResult Record(EventFields data) =>
        Record(EventTypes.KindOf(data.Type), LegacyEventWriter.Text(data), data);

    /// <summary>Adds to the event log. Replicas compare content hashes, so the fields are stored only once every node
    /// stores them, and the text of an event that an earlier release also writes must never change.</summary>
    public MetaResult Record(string kind, string text, EventFields? data = null)
    {
        var cluster = State.Cluster!;
        var isKnownToAll = State.Level >= CommandLevel.Release12
            || Features.AbsentNodes.IsEnabledAt(State.FinalizedLevel);
        var stored = isKnownToAll ? data : null;
        State.Set(Store, Index, new EventRecord(cluster.NextEvent, NowMs, kind, text) { Data = stored });
        Set(cluster with { NextEvent = cluster.NextEvent + 1 });
        return MetaResult.Success;
    }
}
