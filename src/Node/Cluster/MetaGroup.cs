namespace ShardStore.Node.Cluster;

/// <summary>The cluster's own state on this node, and the way any node changes it.</summary>
public sealed class MetaGroup(
    int node, IMetaConsensus consensus, MetaStateMachine machine, ControlPlane control)
{
    public IMetaConsensus Consensus => consensus;

    public MetaStateMachine Machine => machine;

    public MetaState State => machine.State;

    /// <summary>True when this node leads and has applied everything before its own term.</summary>
    public bool IsLeader => consensus.IsLeader;

    public int LeaderNode => consensus.LeaderNode;

    /// <summary>Proposes here or at the leader. <paramref name="done"/> is called on the loop, exactly once.</summary>
    public void Propose(MetaCommand command, Action<MetaResult> done)
    {
        if (IsLeader)
            consensus.Propose(command, done);
        else if (LeaderNode == 0 || LeaderNode == node)
            done(MetaResult.NotProposed("the metadata group currently has no leader; try again"));
        else
            ProposeThere(command, done);
    }

    private void ProposeThere(MetaCommand command, Action<MetaResult> done)
    {
        var request = new ControlRequest { Id = 0, Kind = ControlKind.ProposeMeta, Command = command };
        control.Ask(LeaderNode, request, reply => done(
            reply.Meta ?? (reply.MayBeDone ? MetaResult.Undecided(reply.Error) : MetaResult.NotProposed(reply.Error))));
    }
}
