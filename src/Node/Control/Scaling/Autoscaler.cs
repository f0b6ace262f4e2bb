using System.Diagnostics;
using ShardStore.Balancer;
using ShardStore.Balancer.Scaling;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Scaling;

/// <summary>What a background task of the controller reads and does. The calls are thread-safe, and throw
/// <see cref="TimeoutException"/> if the node's event loop does not answer.</summary>
public interface IControllerSource
{
    IClock Clock { get; }

    ClusterTelemetry Telemetry { get; }

    /// <summary>Null on a node that is not the controller, and until its first decision.</summary>
    ControllerRound? LatestRound { get; }

    Task<MetaView> ViewAsync(CancellationToken cancellation);

    /// <summary>Changes the cluster metadata, from any node.</summary>
    Task<MetaResult> ProposeAsync(MetaCommand command, CancellationToken cancellation);

    /// <summary>Sends a request to any member. The reply says so if the member did not answer.</summary>
    Task<Answer<TReply>> AskAsync<TRequest, TReply>(
        int node, Question<TRequest, TReply> question, TRequest request, CancellationToken cancellation);
}

/// <summary>Carries out the <see cref="ScaleSteps"/> while this node is the controller.</summary>
internal sealed class Autoscaler(IControllerSource source, IScaleProvider? provider)
{
    // Only executed requests count as demand, so a cluster that rejects many looks idle.
    private const double ErrorShareMax = 0.05;
    private const double ErrorsPerSecondMax = 10;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>The notice covers three failed readiness probes of the Kubernetes manifests.</summary>
    private static readonly TimeSpan s_releaseNotice = TimeSpan.FromSeconds(10);

    /// <summary>The last time at which the measured load could not be trusted. Null while another node is the
    /// controller.</summary>
    private (long AtMs, string Cause)? _disturbance;
    private (long AtMs, int Nodes) _recommended;
    private ControllerRound? _handled;
    private volatile string? _waitsBecause;

    /// <summary>Why the cluster does not change its size although it should.</summary>
    public string? WaitsBecause => _waitsBecause;

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                if (await TurnAsync(stop))
                    continue;
            }
            catch (TimeoutException)
            {
                _handled = null;
            }
            await Polling.NextAsync(s_pause, stop);
        }
    }

    /// <summary>Returns whether the record has changed.</summary>
    internal async Task<bool> TurnAsync(CancellationToken stop)
    {
        if (source.LatestRound is not { } round)
        {
            (_disturbance, _handled, _waitsBecause) = (null, null, null);
            return false;
        }
        if (_disturbance is null)
            (_disturbance, _recommended) = ((round.AtMs, "the controller changed"), (round.AtMs, 0));
        if (ReferenceEquals(round, _handled))
            return false;
        var (view, policy) = (await source.ViewAsync(stop), round.Snapshot.Policy);
        _handled = view.Scaling.Operation is null ? round : null;
        if (!view.IsLeader || !Features.Autoscaling.IsEnabledAt(view.Level)
            || policy.Version != (view.Policy?.Version ?? 0))
            return false;
        if (round.Scaling is { } outlook && policy.Scaling.Mode == ScalingMode.Recommend)
            await RecommendAsync(outlook, stop);
        var step = await NextAsync(view, round, stop);
        if (RemovedBy(step, view) is { } leaver && Features.GracefulRemoval.IsEnabledAt(view.Level)
            && await source.AskAsync(leaver.Number, NodeQuestions.ReleaseClients, s_releaseNotice, stop)
                is { IsUnanswered: true } or { Value: true })
            step = new ScaleStep(WaitsBecause: $"{leaver.Name} has not disconnected its clients yet");
        _waitsBecause = step.WaitsBecause;
        if (step.Change is not { } change || !(await source.ProposeAsync(change, stop)).Ok)
            return false;
        _handled = null;
        if (step.CallsProvider)
            await CallAsync(change.Record, policy.Scaling, stop);
        return true;
    }

    private static NodeRecord? RemovedBy(ScaleStep step, MetaView view) =>
        view.Scaling.Operation is { Stage: ScaleStage.Draining } drain
        && step.Change?.Record.Operation?.Stage == ScaleStage.Stopping
            ? view.Nodes.FirstOrDefault(node => node.Number == drain.Node)
            : null;

    private async Task<ScaleStep> NextAsync(MetaView view, ControllerRound round, CancellationToken stop)
    {
        var rules = round.Snapshot.Policy.Scaling;
        var plan = round.Scaling?.Version == view.Scaling.Version && round.Snapshot.Nodes.Length == view.Nodes.Length
            ? round.Scaling
            : null;
        var conditions = new ScaleConditions();
        if (rules.Mode == ScalingMode.Automatic)
        {
            if (provider is null)
                return new ScaleStep(WaitsBecause: $"the controller has no provider; {ScaleProviders.Advice}");
            conditions = WithHistory(ScaleConditions.Of(view, round, provider.Stoppable(view.Nodes)), view, round);
            if (view.Scaling.Operation?.Stage == ScaleStage.Draining || plan?.Target.Nodes < view.Nodes.Length)
                conditions = await WithReleasesAsync(conditions, view, stop);
        }
        return new ScaleSteps(view, rules, plan, conditions, source.Clock.WallMs).Next();
    }

    private ScaleConditions WithHistory(ScaleConditions conditions, MetaView view, ControllerRound round)
    {
        var loads = view.Nodes.Select(node => source.Telemetry.Node(node.Number)?.Utilization ?? default).ToArray();
        var fault = conditions.Fault
            ?? (loads.Any(load => load.IsDamaged || load.IsDiskLow) ? "a node has a full disk or corrupt data" : null);
        var errorsMax = Math.Max(ErrorsPerSecondMax, ErrorShareMax * loads.Sum(load => load.OpsPerSecond));
        if (fault is not null)
            _disturbance = (round.AtMs, "a node was unavailable");
        else if (loads.Sum(load => load.ErrorsPerSecond ?? 0) > errorsMax)
            _disturbance = (round.AtMs, "requests were rejected");
        var restart = view.Events.LastOrDefault(happened => happened.Kind == EventKinds.Restart);
        if (restart?.AtMs > _disturbance!.Value.AtMs)
            _disturbance = (restart.AtMs, "a node restarted");
        var (atMs, cause) = _disturbance.Value;
        var calm = ScalePlanner.LookBackSeconds(round.Snapshot.Policy);
        return conditions with
        {
            Fault = fault,
            AgainstDrain = conditions.AgainstDrain
                ?? (round.AtMs - atMs < 1000 * calm ? $"{cause} within the last {calm:0} s" : null),
        };
    }

    /// <summary>The question also finds a failed node long before it counts as down.</summary>
    private async Task<ScaleConditions> WithReleasesAsync(
        ScaleConditions conditions, MetaView view, CancellationToken stop)
    {
        var answers = await Task.WhenAll(view.Nodes.Select(async node =>
            (node.Name, (await source.AskAsync(node.Number, NodeQuestions.Describe, default, stop)).Value?.Release)));
        var isUpgrading = view.FinalizedLevel < CommandLevel.Current
            || answers.Any(answer => answer.Release is { } release && release.Version != NodeRelease.Own.Version);
        return conditions with
        {
            Fault = conditions.Fault ?? (isUpgrading ? "an upgrade is in progress" : null),
            Doubt = answers.Where(answer => answer.Release is null)
                .Select(answer => $"{answer.Name} does not answer").FirstOrDefault(),
        };
    }

    private async Task CallAsync(ScalingRecord record, ScalingRules rules, CancellationToken stop)
    {
        // Only a view that follows the commit lists every node that joined before it.
        var view = await source.ViewAsync(stop);
        if (view.Scaling.Version != record.Version)
            return;
        string? failure = null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(TimeSpan.FromSeconds(rules.ProviderTimeoutSeconds));
        var (began, watching) = (Stopwatch.GetTimestamp(), WatchCallAsync(view, limit));
        try
        {
            await provider!.ScaleAsync(
                ScaleRequest.Of(view),
                async () => (await source.ProposeAsync(new SetScaling(record.Version, record), limit.Token)).Ok,
                limit.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            var seconds = Math.Min(rules.ProviderTimeoutSeconds, Stopwatch.GetElapsedTime(began).TotalSeconds);
            failure = $"{provider!.Name} did not finish within {seconds:0} s";
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            failure = $"{provider!.Name} failed: {problem.Message}";
        }
        finally
        {
            await limit.CancelAsync();
        }
        if (await watching)
            return;
        // If another controller has continued meanwhile, the version has changed and this is refused.
        var steps = new ScaleSteps(view, rules, plan: null, new ScaleConditions(), source.Clock.WallMs);
        await source.ProposeAsync(steps.AfterCall(failure).Change!, stop);
    }

    /// <summary>Cancels a call that is no longer wanted, and then returns true. It also cancels one that would stop a
    /// node that has joined meanwhile, which counts as a timeout.</summary>
    private async Task<bool> WatchCallAsync(MetaView before, CancellationTokenSource call)
    {
        var token = call.Token;
        while (!token.IsCancellationRequested)
        {
            try
            {
                await Polling.NextAsync(s_pause, token);
                var view = await source.ViewAsync(token);
                var isAbandoned = view.Scaling.Version != before.Scaling.Version
                    || source.LatestRound is { Snapshot.Policy.Scaling.Mode: not ScalingMode.Automatic };
                var hasNewMember = view.Nodes.Any(node => before.Nodes.All(known => known.Number != node.Number));
                if (!isAbandoned && !(hasNewMember && before.Scaling.Operation!.Stage == ScaleStage.Stopping))
                    continue;
                await call.CancelAsync();
                return isAbandoned;
            }
            catch (Exception unanswered) when (unanswered is TimeoutException or OperationCanceledException)
            {
                // The node's loop is busy, or the call has ended.
                continue;
            }
        }
        return false;
    }

    private async Task RecommendAsync(ScaleOutlook outlook, CancellationToken stop)
    {
        var (target, nodes) = (outlook.Target, outlook.Input.Nodes);
        if (!outlook.IsCalibrated || target.Nodes == (_recommended.Nodes > 0 ? _recommended.Nodes : nodes)
            || outlook.AtMs - _recommended.AtMs < 1000 * ScalePlanner.LookBackSeconds(outlook.Input.Policy))
            return;
        _recommended = (outlook.AtMs, target.Nodes);
        var fields = new EventFields(EventTypes.ScalingRecommended)
        {
            Count = target.Nodes,
            PreviousCount = nodes,
            Detail = target.Reason,
        };
        await source.ProposeAsync(RecordEvent.Of(fields), stop);
    }
}
