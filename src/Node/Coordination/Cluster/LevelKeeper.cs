using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Looks after this node's part in the cluster's <see cref="CommandLevel"/>: it answers the questions of an
/// upgrade, and keeps the data directory at the finalized level. It also restores the levels that other nodes have
/// reported, because a replica of an older release does not store them. It runs on the first loop.</summary>
public sealed class LevelKeeper(ReplicaHost host, MetaGroup meta, QuestionExchange questions, NodeRecord self,
    DirectoryLevel directory)
{
    /// <summary>Longer than a node that has just started takes to report itself.</summary>
    private const long PeriodMicros = 5_000_000;
    private readonly HashSet<int> _reminded = [];
    private long _nextMicros;
    private long _nextWriteMicros;
    private int _asked;

    /// <summary>Clients and shards learn of a finalization at the tick after the metadata has applied it.</summary>
    private int _effectiveLevel;

    public void Serve()
    {
        questions.Serve(NodeQuestions.Describe, _ => Describe());
        questions.Serve(NodeQuestions.PrepareFinalization, (level, done) =>
        {
            if (level is <= CommandLevel.Automatic or > CommandLevel.Current)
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
            _nextWriteMicros = nowMicros + PeriodMicros;
            directory.Raise(meta.State.FinalizedLevel, host.Background, _ => { });
        }
        if (nowMicros < _nextMicros)
            return;
        var isFirst = _nextMicros == 0;
        _nextMicros = nowMicros + PeriodMicros;
        if (!isFirst)
            AskNextNode();
    }

    private NodeDescription Describe() =>
        new(NodeRelease.Own with { DirectoryLevel = directory.Level, FinalizedLevel = _effectiveLevel }, self.Zone);

    private void AskNextNode()
    {
        // One at a time, in turns: one that is down must not keep the others from being asked.
        var behind = meta.State.Nodes.Values.Where(node => node.Level < CommandLevel.Automatic || LacksLimits(node))
            .ToArray();
        if (behind.Length == 0)
            return;
        var node = behind.FirstOrDefault(node => node.Number > _asked) ?? behind[0];
        _asked = node.Number;
        if (node.Number != self.Number)
            questions.Ask(node.Number, NodeQuestions.Describe, default, OnAnswer);
    }

    private void OnAnswer(Answer<NodeDescription> answer)
    {
        var level = Math.Min(answer.Value?.Release.SupportedLevel ?? 0, CommandLevel.Automatic);
        if (level == 0 || !meta.State.Nodes.TryGetValue(_asked, out var node))
            return;
        if (level <= node.Level && !LacksLimits(node))
            return;
        _reminded.Add(node.Number);
        meta.Propose(new ReportNode(node with { Level = level }), _ => _nextMicros = 0);
    }

    /// <summary>They were lost in the same way. A node that finds itself reported without them reports anew.</summary>
    private bool LacksLimits(NodeRecord node) =>
        node is { Limits: null, IsAbsent: false } && !_reminded.Contains(node.Number)
        && meta.State.Nodes.GetValueOrDefault(self.Number)?.Limits is not null;
}
