using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Transactions;

namespace ShardStore.Node.Hosting;

/// <summary>Runs the balancer, one round at a time: on the controller it gathers, forecasts, decides and acts, and on
/// the other voters it forecasts along. Between its regular rounds the controller continues as soon as a move ends or
/// the members change, because a drain or a repair consists of many moves and the policy allows few at once. A
/// saturated node is relieved as soon as its sample arrives, even during a round. The first loop takes a view and
/// proposes the results, and everything in between runs in the background.</summary>
internal sealed class BalancingLoop(MetadataAccess cluster, ControllerSeams parts)
{
    private const long TellPauseMs = 3_000;

    /// <summary>Continuing takes at most a fifth of a core, however large the cluster is.</summary>
    private const int RestPerWork = 4;
    private const long RestMicrosMin = 20_000;
    private const long RestMicrosMax = 1_000_000;

    private const int RoundsPerSlotQuery = 3;

    /// <summary>Held during the background work, so that <see cref="Stop"/> can wait for it.</summary>
    private readonly Lock _working = new();

    private volatile bool _isStopped;
    private volatile bool _isController;
    private bool _isSecondDue;
    private bool _hasChanged;
    private long _restUntilMicros;
    private long _nextRoundMs;
    private long _nextTellMs;
    private long _rounds;
    private long _saturatedSamples;
    private bool _isRelieving;

    /// <summary>The moves that have been proposed so far. A plan that does not know all of them is outdated.</summary>
    private long _proposedMoves;

    public bool IsWorking { get; private set; }

    /// <summary>Whether the cluster or a shutdown waits for the running round. Any thread.</summary>
    public bool IsAwaited => _isController || _isStopped;

    /// <summary>Moves that are proposed and not applied yet. The planner would not count them against its limits.
    /// </summary>
    public int Starting { get; private set; }

    /// <summary>The node has taken a sample. Seconds that pass during a round count as one.</summary>
    public void NoteSecond() => _isSecondDue = true;

    /// <summary>A failed move waits for the regular round, so that it is not repeated at once.</summary>
    public void OnChanged(MetaCommand? command) => _hasChanged |= cluster.Meta.IsLeader
        && command is AdvanceMigration { Next: MigrationStage.Done }
            or SetDraining or SetMaintenance or SetReplicaCount or ReportNode or RemoveNode or SetScaling;

    public void Tick(long nowMicros)
    {
        _isController = cluster.Meta.IsLeader;
        var mayPlan = Starting == 0;
        if (mayPlan && !_isRelieving && _saturatedSamples != parts.Balancer.SaturatedSamples)
            Relieve();
        if (IsWorking || nowMicros < _restUntilMicros || !(_isSecondDue || (mayPlan && _hasChanged)))
            return;
        var turn = new Turn(View(), _isSecondDue, mayPlan, _hasChanged);
        (IsWorking, _isSecondDue, _hasChanged) = (true, false, _hasChanged && !mayPlan);
        var known = _proposedMoves;
        cluster.Host.Background.Run(() => Work(turn), failure => Finish(turn, known, failure));
    }

    /// <summary>Any thread. When it returns, the models are no longer in use.</summary>
    public void Stop()
    {
        _isStopped = true;
        _working.EnterScope().Dispose();
    }

    /// <summary>A node that has exited counts as down only after many seconds, but its connection closes at once.
    /// </summary>
    private MetaView View()
    {
        var view = cluster.Meta.View(cluster.Routing.Map);
        return !view.IsLeader ? view : view with
        {
            Unreachable = [.. view.Nodes.Select(node => node.Number).Where(node => !cluster.Routing.IsReachable(node))],
        };
    }

    private void Relieve()
    {
        _saturatedSamples = parts.Balancer.SaturatedSamples;
        if (!cluster.Meta.IsLeader)
            return;
        _isRelieving = true;
        var (view, known, due) = (View(), _proposedMoves, new List<MetaCommand>());
        cluster.Host.Background.Run(
            () => due.AddRange(parts.Balancer.Relieve(view, parts.Clock.MonotonicMicros / 1000, parts.Clock.WallMs)),
            failure =>
            {
                _isRelieving = false;
                Propose(due, known);
                if (failure is not null)
                    ControllerLog.RoundFailed(parts.Logger, failure);
            });
    }

    private void Propose(List<MetaCommand> due, long knownMoves)
    {
        if (knownMoves != _proposedMoves)
            due.RemoveAll(command => command is StartMigration);
        foreach (var command in due.TakeWhile(_ => cluster.Meta.IsLeader))
        {
            Starting += command is StartMigration ? 1 : 0;
            _proposedMoves += command is StartMigration ? 1 : 0;
            cluster.Meta.Propose(command, result => OnAnswer(command, result));
        }
    }

    private void Work(Turn turn)
    {
        lock (_working)
        {
            if (_isStopped)
                return;
            var (monotonicMs, unixMs) = (parts.Clock.MonotonicMicros / 1000, parts.Clock.WallMs);
            if (turn.View.IsLeader)
                Lead(turn, monotonicMs, unixMs);
            else
                Follow(turn.View, monotonicMs, unixMs);
        }
    }

    private void Lead(Turn turn, long monotonicMs, long unixMs)
    {
        var view = turn.View;
        if (turn.IsSecond)
            Gather(turn, monotonicMs, unixMs);
        if (!turn.MayPlan || view.Map.Shards.IsEmpty || !view.KnowsAllHolders())
            return;
        if (turn.IsSecond && IsTime(monotonicMs))
        {
            turn.Round = parts.Balancer.Decide(view, monotonicMs, unixMs);
            turn.Due.AddRange(parts.Balancer.Due(view, turn.Round));
            parts.Balancer.Failures = parts.Balancer.Failures.AfterSuccess();
        }
        else if (turn.HasChanged)
        {
            turn.Due.AddRange(parts.Balancer.Continue(view, monotonicMs, unixMs));
            var workMicros = parts.Clock.MonotonicMicros - (1000 * monotonicMs);
            turn.RestMicros = Math.Clamp(RestPerWork * workMicros, RestMicrosMin, RestMicrosMax);
        }
    }

    private void Gather(Turn turn, long monotonicMs, long unixMs)
    {
        parts.Balancer.AddSamples(turn.View, monotonicMs, unixMs);
        turn.Due.AddRange(parts.Loads.TakeBatches(unixMs).Select(batch => new AppendHistory(batch)));
        // What was proposed needs a moment to be in the view.
        if (monotonicMs < _nextTellMs
            || NodeEvents.Of(turn.View, cluster.Routing.IsDown).ToArray() is not [_, ..] events)
            return;
        turn.Due.AddRange(events);
        _nextTellMs = monotonicMs + TellPauseMs;
    }

    private void Follow(MetaView view, long monotonicMs, long unixMs)
    {
        parts.Balancer.StepDown();
        // Only a voter can become the controller. A node that gains a vote forecasts from the replicated history.
        if (!view.Voters.Contains(cluster.Routing.SelfNode))
        {
            parts.Balancer.ObserveWithoutVote(view, monotonicMs);
            return;
        }
        parts.Balancer.Observe(view, monotonicMs);
        if (IsTime(monotonicMs))
            parts.Balancer.Follow(view, monotonicMs, unixMs);
    }

    /// <summary>Whether the next round is due; then the one after it waits for a fifth of a step.</summary>
    private bool IsTime(long monotonicMs)
    {
        if (monotonicMs < _nextRoundMs || parts.Loads.IsCatchingUp)
            return false;
        _nextRoundMs = monotonicMs + (long)(1000 * SnapshotBuilder.DecisionSeconds(parts.Loads.StepSeconds)) - 500;
        return true;
    }

    private void Finish(Turn turn, long knownMoves, Exception? failure)
    {
        (IsWorking, _restUntilMicros) = (false, cluster.Host.NowMicros + turn.RestMicros);
        Propose(turn.Due, knownMoves);
        if (failure is not null)
        {
            ControllerLog.RoundFailed(parts.Logger, failure);
            parts.Balancer.Failures = parts.Balancer.Failures.AfterFailure(failure);
        }
        else if (turn.Round is { } round && _rounds++ % RoundsPerSlotQuery == 0)
        {
            AskNodes(turn.View, round);
        }
    }

    /// <summary>The answers serve the following rounds.</summary>
    private void AskNodes(MetaView view, ControllerRound round)
    {
        JointUseQuery.Ask(cluster.Questions, view.Map, uses => parts.Balancer.JointUses = uses);
        var subnets = round.Snapshot.Policy.Topology.ClientSubnets;
        EntryNodeQuery.Ask(cluster.Questions, view.Map, subnets, entries => parts.Balancer.EntryNodes = entries);
        var slots = new SlotLoadQuery(cluster.Meta, cluster.Questions);
        foreach (var range in ShardLayouts.ToMeasure(round.Snapshot))
            slots.BySlot(range, loads => parts.Balancer.Layouts.Note(range, loads));
        if (Features.SlotHistory.IsEnabledAt(view.Level))
            slots.Recent(rates => SlotSeries.Record(parts.Loads, rates, parts.Clock.WallMs));
    }

    private void OnAnswer(MetaCommand command, MetaResult result)
    {
        if (command is MoveModel move)
            ControllerLog.ModelMoved(parts.Logger, move.Step, move.Number, result.Ok ? move.Reason : result.Error);
        if (command is not StartMigration)
            return;
        if (!result.Ok)
            ControllerLog.MoveRefused(parts.Logger, result.Error);
        Starting--;
    }

    /// <summary>What the loop hands to the background, and what it gets back.</summary>
    private sealed record Turn(MetaView View, bool IsSecond, bool MayPlan, bool HasChanged)
    {
        public List<MetaCommand> Due { get; } = [];
        public ControllerRound? Round { get; set; }
        public long RestMicros { get; set; }
    }
}

/// <summary>For the controller: which nodes went down or came back since the event log last said so.</summary>
internal static class NodeEvents
{
    public static IEnumerable<RecordEvent> Of(MetaView view, Func<int, bool> isDown)
    {
        var down = new HashSet<string>();
        foreach (var data in view.Events.Where(record => record.Kind == EventKinds.Node).Select(e => e.Data))
        {
            if (data?.Type == EventTypes.NodeDown)
                down.Add(data.Node!);
            else if (data?.Type == EventTypes.NodeUp)
                down.Remove(data.Node!);
        }
        foreach (var node in view.Nodes.Where(node => isDown(node.Number) != down.Contains(node.Name)))
        {
            var type = down.Contains(node.Name) ? EventTypes.NodeUp : EventTypes.NodeDown;
            yield return RecordEvent.Of(new EventFields(type) { Node = node.Name });
        }
    }
}
