using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Control.Scaling;

/// <summary>Carries out the <see cref="ScaleSteps"/> while this node is the controller, one at a time: it asks the
/// nodes, decides in the background, commits the step, and then calls the provider. Owned by the first loop.</summary>
internal sealed class Autoscaler(
    MetadataAccess cluster, BalancerService balancer, ScaleDecider decider, Action<Exception> onFailure)
{
    /// <summary>The notice covers three failed readiness probes of the Kubernetes manifests.</summary>
    private static readonly TimeSpan s_releaseNotice = TimeSpan.FromSeconds(10);

    private ControllerRound? _handled;
    private long _nextLookMicros;
    private bool _isBusy;
    private volatile ProviderCall? _call;
    private volatile bool _isStopped;
    private volatile string? _waitsBecause;

    /// <summary>Why the cluster does not change its size although it should. Any thread.</summary>
    public string? WaitsBecause => _waitsBecause;

    public bool IsCalling => _call is not null;

    public void Tick(long nowMicros)
    {
        if (_isStopped)
            return;
        if (_call is { } call)
            Watch(call, nowMicros);
        else if (!_isBusy && nowMicros >= _nextLookMicros)
            Look(nowMicros);
    }

    public void OnJoinDeferred() => _call?.NoteWaitingNode();

    /// <summary>Any thread. The next controller repeats a call that is canceled here.</summary>
    public Task StopAsync()
    {
        _isStopped = true;
        return _call?.StopAsync() ?? Task.CompletedTask;
    }

    private void Look(long nowMicros)
    {
        _nextLookMicros = nowMicros + (1000 * decider.Timing.PauseMs);
        var round = balancer.Latest;
        decider.Observe(round);
        if (round is null)
            (_handled, _waitsBecause) = (null, null);
        if (round is null || ReferenceEquals(round, _handled))
            return;
        var view = cluster.Meta.View(cluster.Routing.Map);
        _handled = view.Scaling.Operation is null ? round : null;
        // A demoted cluster would shrink, and be overloaded when it serves again.
        if (view.Role.Role is not (ClusterRole.Primary or ClusterRole.Standby) && view.Scaling.Operation is null)
            return;
        if (!view.IsLeader || !view.HasAllInitialNodes
            || round.Snapshot.Policy.Version != (view.Policy?.Version ?? 0))
            return;
        if (decider.Recommend(round) is { } recommendation)
            cluster.Meta.Propose(recommendation, _ => { });
        _isBusy = true;
        cluster.Questions.Gather(
            decider.NodesToAsk(view, round), NodeQuestions.Describe, default,
            answers => Decide(view, round, [.. answers.Select(each => each.Answer.Value?.Release)]));
    }

    private void Decide(MetaView view, ControllerRound round, NodeRelease?[] releases)
    {
        var step = new ScaleStep();
        cluster.Host.Background.Run(
            () => step = decider.Next(view, round, releases, cluster.Host.Clock.WallMs),
            failure =>
            {
                if (failure is not null)
                    onFailure(failure);
                ReleaseClients(step, view, released => Commit(released, view, round.Snapshot.Policy.Scaling));
            });
    }

    /// <summary>Postpones a step that removes a node until that node has no clients.</summary>
    private void ReleaseClients(ScaleStep step, MetaView view, Action<ScaleStep> done)
    {
        if (view.Scaling.Operation is not { Stage: ScaleStage.Draining } drain
            || step.Change?.Record.Operation?.Stage != ScaleStage.Stopping
            || view.Nodes.FirstOrDefault(node => node.Number == drain.Node) is not { } leaver)
        {
            done(step);
            return;
        }
        cluster.Questions.Ask(leaver.Number, NodeQuestions.ReleaseClients, s_releaseNotice, hasClients => done(
            hasClients is { IsUnanswered: true } or { Value: true }
                ? new ScaleStep(WaitsBecause: $"{leaver.Name} has not disconnected its clients yet")
                : step));
    }

    private void Commit(ScaleStep step, MetaView before, ScalingRules rules)
    {
        _waitsBecause = step.WaitsBecause;
        if (step.Change is not { } change)
        {
            _isBusy = false;
            return;
        }
        Propose(change, () =>
        {
            // Only a view that follows the commit lists every node that joined before it.
            if (step.CallsProvider && cluster.Meta.View(cluster.Routing.Map) is var view
                && view.Scaling.Version == change.Record.Version)
                Call(view, rules, before.Scaling.Operation!.ClosedUntilMs);
        });
    }

    private void Call(MetaView view, ScalingRules rules, long earlierClosedUntilMs)
    {
        var call = _call = new ProviderCall(decider.Provider!, view, rules, cluster.Host.NowMicros, new())
        {
            EarlierClosedUntilMs = earlierClosedUntilMs,
        };
        var unchanged = new SetScaling(view.Scaling.Version, view.Scaling);
        if (!_isStopped)
        {
            call.Start(cluster.Host.Background, () => cluster.Host.CallAsync<bool>(
                done => cluster.Meta.Propose(unchanged, result => done(result.Ok))));
        }
    }

    private void Watch(ProviderCall call, long nowMicros)
    {
        var isAbandoned = cluster.Meta.State.Cluster?.Scaling?.Version != call.View.Scaling.Version
            || balancer.Latest is { Snapshot.Policy.Scaling.Mode: not ScalingMode.Automatic };
        if (!call.HasEnded)
        {
            if (isAbandoned || call.IsOverdue(nowMicros, decider.Timing))
                call.Cancel(cluster.Host.Background);
            return;
        }
        _call = null;
        if (isAbandoned)
            return;
        // If another controller continues meanwhile, the version changes and this is refused.
        var steps = new ScaleSteps(call.View, call.Rules, plan: null, new ScaleConditions(), cluster.Host.Clock.WallMs)
        {
            Timing = decider.Timing,
        };
        Propose(steps.AfterCall(call.FailureAt(nowMicros, onFailure), call.EarlierClosedUntilMs).Change!, () => { });
    }

    private void Propose(SetScaling change, Action committed)
    {
        _isBusy = true;
        cluster.Meta.Propose(change, result =>
        {
            _isBusy = false;
            if (!result.Ok)
                return;
            (_handled, _nextLookMicros) = (null, 0);
            committed();
        });
    }
}
