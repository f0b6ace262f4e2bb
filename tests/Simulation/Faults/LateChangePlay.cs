using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Hosting;
using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Faults;

/// <summary>Delivers the request that adds the learner of a move after that move was rolled back, as if it had been
/// held up in an old connection or a paused controller.</summary>
public sealed class LateChangePlay(SimulatedCluster cluster) : Play(cluster)
{
    private readonly HashSet<long> _seen = [];
    private long _nextLookMicros;

    public override void OnTurn(SimulatedNode node)
    {
        if (IsOver || !node.Core!.Meta.IsLeader || World.NowMicros < _nextLookMicros)
            return;
        _nextLookMicros = World.NowMicros + 50_000;
        foreach (var move in node.Core.Meta.State.Migrations.Values)
        {
            if (move.Stage == MigrationStage.Failed && MigrationRules.CreatesReplica(move.Kind) && _seen.Add(move.Id)
                && World.Chance(0.2))
                World.Events.After(World.Between(0, 300_000), () => node.OnLoop(core => Deliver(core, move)));
        }
    }

    private void Deliver(NodeCore core, MigrationRecord move)
    {
        if (IsOver || core.Meta.State.Shards.GetValueOrDefault(move.Shard) is not { LeaderNode: > 0 } shard)
            return;
        World.Counters.Count("fault: a change of members arrives late");
        World.Note($"the request to add the learner of migration {move.Id} arrives late");
        var request = new MemberChange(shard.Id, AddLearner: move.ToReplica);
        core.Questions.Ask(shard.LeaderNode, ShardQuestions.ChangeMembers, request, _ => { });
    }
}
