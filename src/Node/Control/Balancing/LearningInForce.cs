using ShardStore.Balancer;
using ShardStore.Balancer.Learning;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Runs the tuning agent on the controller: feeds it the samples of all nodes, and turns what it learns into
/// metadata commands. A new controller continues from the stored record. Not thread-safe.</summary>
internal sealed class LearningInForce(ClusterTelemetry telemetry, LoadKeeper loads)
{
    private const long SampleAgeMsMax = 3_000;

    private readonly Dictionary<int, uint> _sequences = [];
    private TuningAgent? _agent;
    private SetLearning? _unsaved;

    /// <summary>The policy to plan with.</summary>
    public BalancingPolicy Tune(MetaView view, BalancingPolicy policy) => AgentOf(view, policy)?.Tune(policy) ?? policy;

    /// <summary>Passes one second's samples to the agent.</summary>
    /// <param name="second">The nodes, the shards and the policy.</param>
    public void Observe(MetaView view, ClusterSnapshot second, long nowMonotonicMs, long unixMs)
    {
        if (AgentOf(view, second.Policy) is not { } agent)
            return;
        var outcomes = new List<NodeOutcome>();
        foreach (var known in telemetry.Nodes().Where(known => known.AgeMs(nowMonotonicMs) <= SampleAgeMsMax))
        {
            var sample = known.Utilization;
            if (sample.Sequence != _sequences.GetValueOrDefault(sample.Node))
                outcomes.Add(OutcomeOf(sample, second.Policy.Agent));
            _sequences[sample.Node] = sample.Sequence;
        }
        var seen = second with { InFlight = MoveRecords.InFlight(view), RecentMoves = MoveRecords.Finished(view) };
        agent.Observe(seen, outcomes, unixMs, seconds: 1);
    }

    /// <param name="seen">What the planner sees in this round.</param>
    public void Learn(MetaView view, ClusterSnapshot seen, long unixMs)
    {
        if (_agent is null || !_agent.TryLearn(seen))
            return;
        var (state, hand, choices) = (_agent.State, _agent.HandUnder(seen.Policy), view.Learning?.Choices ?? []);
        if (choices is not [.., var last] || (last.Setting, last.Hand) != (state.Choice, hand))
            choices = choices.Add(new(unixMs, state.Choice, hand, state.Belief.Knee(), seen.Policy.Version));
        var record = new LearningRecord { State = state, Choices = [.. choices.TakeLast(LearningRecord.ChoicesKept)] };
        _unsaved = new SetLearning(record.ToJson());
    }

    /// <summary>The command that stores what was learned since the last call, if anything.</summary>
    public SetLearning? TakeUnsaved()
    {
        (var command, _unsaved) = (_unsaved, null);
        return command;
    }

    /// <summary>This node is no longer the controller.</summary>
    public void StepDown() => (_agent, _unsaved) = (null, null);

    private TuningAgent? AgentOf(MetaView view, BalancingPolicy policy) =>
        _agent = policy.Learning == LearningMode.Off ? null
            : _agent ?? new TuningAgent(view.Learning?.State ?? new LearningState());

    private NodeOutcome OutcomeOf(NodeUtilization sample, AgentRules rules)
    {
        // CPU is smoothed as it is for the planner. Otherwise a checkpoint, which makes one second both busy and slow,
        // would look like a knee.
        var cpu = loads.RecentCpu(sample.Node) is [.., var smoothed] ? smoothed : sample.CpuShare;
        var errors = sample.ErrorsPerSecond;
        // Rejected requests are not counted as operations.
        var requests = Math.Max(sample.OpsPerSecond, errors);
        var outcome = NodeOutcome.OfSecond(
            new NodeId(sample.Node), cpu, sample.RequestMicrosP99 / 1000.0, errors > 0 ? errors / requests : 0, rules);
        return outcome with { OpsPerSecond = requests, WritesPerSecond = sample.WritesPerSecond };
    }
}
