using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Looks after this node's part in the cluster's <see cref="CommandLevel"/>: it answers the questions of an
/// upgrade, and keeps the data directory at the finalized level. It also restores the levels that other nodes have
/// reported, because a replica of an older release does not store them. It runs on the first loop.</summary>
public sealed class LevelKeeper(ReplicaHost host, MetaGroup meta, ControlPlane control, NodeRecord self,
    DirectoryLevel directory)
{
    /// <summary>Longer than a node that has just started takes to report itself.</summary>
    private const long PeriodMicros = 5_000_000;
    private readonly HashSet<int> _reminded = [];
    private long _nextMicros;
    private long _nextWriteMicros;
    private int _asked;

    /// <summary>The reply to <see cref="ControlKind.TellLevel"/>. Release 1.2.0 reports the index as this node's level,
    /// so the index must not be the supported one.</summary>
    public ControlReply Describe(ControlRequest request) => new()
    {
        Id = request.Id,
        Ok = true,
        Index = CommandLevel.Automatic,
        Zone = self.Zone,
        Release = NodeRelease.Own with { DirectoryLevel = directory.Level, FinalizedLevel = meta.State.FinalizedLevel },
    };

    /// <summary>Handles <see cref="ControlKind.PrepareFinalization"/>.</summary>
    public void Prepare(ControlRequest request, Action<ControlReply> done)
    {
        if (request.Index is <= CommandLevel.Automatic or > CommandLevel.Current)
        {
            done(ControlPlane.Failure(request.Id, $"its release cannot be finalized at level {request.Index}"));
            return;
        }
        directory.Raise((int)request.Index, host.Background, problem =>
            done(problem is null ? Describe(request) : ControlPlane.Failure(request.Id, problem)));
    }

    public void Tick(long nowMicros)
    {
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
            control.Ask(node.Number, new ControlRequest { Id = 0, Kind = ControlKind.TellLevel }, OnAnswer);
    }

    private void OnAnswer(ControlReply reply)
    {
        if (!reply.Ok || !meta.State.Nodes.TryGetValue(_asked, out var node))
            return;
        if ((int)reply.Index <= node.Level && !LacksLimits(node))
            return;
        _reminded.Add(node.Number);
        meta.Propose(new ReportNode(node with { Level = (int)reply.Index }), _ => _nextMicros = 0);
    }

    /// <summary>They were lost in the same way. A node that finds itself reported without them reports anew.</summary>
    private bool LacksLimits(NodeRecord node) => node.Limits is null && !_reminded.Contains(node.Number)
        && meta.State.Nodes.GetValueOrDefault(self.Number)?.Limits is not null;
}
