using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Transactions;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Hosting;

/// <summary>Runs the balancer, one round at a time: on the controller it gathers, forecasts, decides and acts, and on
/// the other nodes it forecasts along. Between its regular rounds the controller continues as soon as a move ends or
/// the members change, because a drain or a repair consists of many moves and the policy allows few at once.</summary>
internal sealed class BalancingLoop(ControllerParts parts, IClock clock, ILogger logger)
{
    private const long TellPauseMs = 3_000;

    /// <summary>Continuing takes at most a fifth of a core, however large the cluster is.</summary>
    private const int RestPerWork = 4;

    private const int RoundsPerSlotQuery = 3;

    private static readonly TimeSpan s_askTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_restMin = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_restMax = TimeSpan.FromSeconds(1);

    private readonly Channel<bool> _wake =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private bool _isSecondDue;
    private bool _hasChanged;

    /// <summary>Moves that are proposed and not applied yet. The planner would not count them against its limits.
    /// </summary>
    private int _starting;

    private long _nextRoundMs;
    private long _nextTellMs;
    private long _rounds;

    /// <summary>A second has passed. Seconds that pass during a round count as one.</summary>
    public void NoteSecond()
    {
        Volatile.Write(ref _isSecondDue, true);
        _wake.Writer.TryWrite(true);
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        parts.Core.Meta.Machine.Changed += OnChanged;
        await using var registration = stopping.Register(() => _wake.Writer.TryComplete());
        await foreach (var _ in _wake.Reader.ReadAllAsync(CancellationToken.None))
        {
            try
            {
                await TurnAsync(stopping);
            }
            catch (TimeoutException)
            {
                ControllerLog.LoopSlow(logger, s_askTimeout.TotalSeconds);
            }
            catch (Exception failure)
            {
                ControllerLog.RoundFailed(logger, failure);
                parts.Balancer.Failures = parts.Balancer.Failures.AfterFailure(failure);
            }
        }
    }

    /// <summary>On the first loop. A failed move waits for the regular round, so that it is not repeated at once.
    /// </summary>
    private void OnChanged(MetaCommand? command)
    {
        if (!parts.Core.Meta.IsLeader || command is not (AdvanceMigration { Next: MigrationStage.Done }
            or SetDraining or SetMaintenance or SetReplicaCount or ReportNode or RemoveNode or SetScaling))
            return;
        Volatile.Write(ref _hasChanged, true);
        _wake.Writer.TryWrite(true);
    }

    private async Task TurnAsync(CancellationToken stopping)
    {
        var isSecond = Interlocked.Exchange(ref _isSecondDue, false);
        // Both are read before the view is taken, so that the view shows what they stand for.
        var mayPlan = Volatile.Read(ref _starting) == 0;
        var hasChanged = mayPlan && Interlocked.Exchange(ref _hasChanged, false);
        if (stopping.IsCancellationRequested || !(isSecond || hasChanged))
            return;
        var view = await parts.Loops.AskFirstAsync(
            () => parts.Core.Meta.View(parts.Core.Routing.Map), s_askTimeout, CancellationToken.None);
        var (monotonicMs, unixMs) = (clock.MonotonicMicros / 1000, clock.WallMs);
        if (!view.IsLeader)
        {
            Follow(view, monotonicMs, unixMs);
            return;
        }
        if (isSecond)
            Gather(view, monotonicMs, unixMs);
        if (!mayPlan || view.Map.Shards.IsEmpty || !view.KnowsAllHolders())
            return;
        if (isSecond && IsTime(monotonicMs))
            Decide(view, monotonicMs, unixMs);
        else if (hasChanged)
            await ContinueAsync(view, stopping);
    }

    private void Decide(MetaView view, long monotonicMs, long unixMs)
    {
        var round = parts.Balancer.Decide(view, monotonicMs, unixMs);
        Propose(parts.Balancer.Due(view, round));
        parts.Balancer.Failures = parts.Balancer.Failures.AfterSuccess();
        if (_rounds++ % RoundsPerSlotQuery != 0)
            return;
        // The answers serve the following rounds.
        parts.Core.Hosts.First.Mailbox.Post(
            () => JointUseQuery.Ask(parts.Core.Questions, view.Map, uses => parts.Balancer.JointUses = uses));
        parts.Core.Hosts.First.Mailbox.Post(
            () => EntryNodeQuery.Ask(parts.Core.Questions, view.Map, entries => parts.Balancer.EntryNodes = entries));
        foreach (var range in ShardLayouts.ToMeasure(round.Snapshot))
        {
            parts.Core.Hosts.First.Mailbox.Post(() => new SlotLoadQuery(parts.Core.Meta, parts.Core.Questions)
                .BySlot(range, loads => parts.Balancer.Layouts.Note(range, loads)));
        }
    }

    private async Task ContinueAsync(MetaView view, CancellationToken stopping)
    {
        var beganMicros = clock.MonotonicMicros;
        Propose(parts.Balancer.Continue(view, beganMicros / 1000, clock.WallMs));
        var rest = TimeSpan.FromMicroseconds(RestPerWork * (clock.MonotonicMicros - beganMicros));
        await Task.Delay(TimeSpan.FromTicks(Math.Clamp(rest.Ticks, s_restMin.Ticks, s_restMax.Ticks)), stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Gather(MetaView view, long monotonicMs, long unixMs)
    {
        parts.Balancer.AddSamples(view, monotonicMs, unixMs);
        Propose(parts.Loads.TakeBatches(unixMs).Select(batch => new AppendHistory(batch)));
        // What was proposed needs a moment to be in the view.
        if (monotonicMs < _nextTellMs || NodeEvents.Of(view, parts.Core.Routing.IsDown).ToArray() is not [_, ..] events)
            return;
        Propose(events);
        _nextTellMs = monotonicMs + TellPauseMs;
    }

    private void Follow(MetaView view, long monotonicMs, long unixMs)
    {
        parts.Balancer.StepDown();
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

    private void Propose(IEnumerable<MetaCommand> commands)
    {
        foreach (var command in commands)
        {
            if (command is StartMigration)
                Interlocked.Increment(ref _starting);
            parts.Core.Hosts.First.Mailbox.Post(() =>
            {
                if (parts.Core.Meta.IsLeader)
                    parts.Core.Meta.Propose(command, result => OnAnswer(command, result));
                else
                    OnAnswer(command, MetaResult.Undecided("this node is no longer the controller"));
            });
        }
    }

    private void OnAnswer(MetaCommand command, MetaResult result)
    {
        if (command is MoveModel move)
            ControllerLog.ModelMoved(logger, move.Step, move.Number, result.Ok ? move.Reason : result.Error);
        if (command is not StartMigration)
            return;
        if (!result.Ok)
            ControllerLog.MoveRefused(logger, result.Error);
        if (Interlocked.Decrement(ref _starting) == 0)
            _wake.Writer.TryWrite(true);
    }
}

/// <summary>For the controller: which nodes went down or came back since the event log last said so.</summary>
internal static class NodeEvents
{
    public static IEnumerable<RecordEvent> Of(MetaView view, Func<int, bool> isDown)
    {
        var down = new HashSet<string>();
        foreach (var data in view.Events.Where(record => record.Kind == EventKinds.Node).Select(e => e.Fields()))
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
