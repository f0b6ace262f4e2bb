using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Looks after this node's part in the cluster's <see cref="CommandLevel"/>: it answers the questions of an
/// upgrade, and keeps the data directory at the finalized level. As the controller, it raises the metadata of an older
/// release to <see cref="CommandLevel.Previous"/>. It runs on the first loop.</summary>
public sealed class LevelKeeper(ReplicaHost host, MetaGroup meta, QuestionExchange questions, NodeRecord self,
    DirectoryLevel directory)
{
    private const long RetryMicros = 5_000_000;
    private long _nextWriteMicros;
    private bool _isMigrating;

    /// <summary>Clients and shards learn of a finalization at the tick after the metadata has applied it.</summary>
    private int _effectiveLevel;

    public void Serve()
    {
        questions.Serve(NodeQuestions.Describe, _ => Describe());
        questions.Serve(NodeQuestions.PrepareFinalization, (level, done) =>
        {
            if (level is not CommandLevel.Current)
                done(new Refusal($"its release cannot be finalized at level {level}"));
            else
                directory.Raise((int)level, host.Background, why => done(why is null ? Describe() : new Refusal(why)));
        });
    }

    public void Tick(long nowMicros)
    {
        _effectiveLevel = meta.State.FinalizedLevel;
        // The nodes of a new cluster, and those that join later, have not taken part in a finalization.
        if (directory.Level < meta.State.FinalizedLevel && nowMicros >= _nextWriteMicros)
        {
            _nextWriteMicros = nowMicros + RetryMicros;
            directory.Raise(meta.State.FinalizedLevel, host.Background, _ => { });
        }
        // No member needs to be asked first, because each raises its own directory before it connects.
        if (meta.State.Cluster is { FinalizedLevel: < CommandLevel.Previous } && meta.IsLeader && !_isMigrating)
        {
            _isMigrating = true;
            meta.Propose(
                new FinalizeUpgrade(CommandLevel.Previous, [.. meta.State.Nodes.Keys]), _ => _isMigrating = false);
        }
    }

    private NodeDescription Describe() =>
        new(NodeRelease.Own with { DirectoryLevel = directory.Level, FinalizedLevel = _effectiveLevel }, self.Zone);
}
