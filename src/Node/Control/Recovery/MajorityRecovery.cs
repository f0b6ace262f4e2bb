using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Recovery;

/// <summary>A node's part in the recovery from a lost majority. It needs only the connections between the survivors.
/// The metadata is recovered first, which removes the lost nodes, and then the shards. Thread-safe.</summary>
public sealed class MajorityRecovery
{
    private static readonly Question<bool, SurvivorReport> s_report =
        Formats.Json<bool, SurvivorReport>(ControlKind.ReportSurvivor, () => RecoveryJson.Default);

    private static readonly Question<RecoveryOrder, bool> s_order =
        Formats.Json<RecoveryOrder, bool>(ControlKind.ForceRecovery, () => RecoveryJson.Default);

    private static readonly Question<TraceQuery, TraceReport> s_traces =
        Formats.Json<TraceQuery, TraceReport>(ControlKind.TraceTransactions, () => RecoveryJson.Default);

    private readonly MetadataAccess _access;
    private readonly Func<IEnumerable<int>> _peers;
    private int _isRestarting;

    /// <param name="hosts">The node's loops.</param>
    /// <param name="access">Its metadata.</param>
    /// <param name="peers">The other nodes that it knows.</param>
    /// <param name="restartWith">Stores an order, and makes the node restart.</param>
    internal MajorityRecovery(
        ReplicaHosts hosts, MetadataAccess access, Func<IEnumerable<int>> peers, Action<RecoveryOrder> restartWith)
    {
        (_access, _peers) = (access, peers);
        access.ServeAsync(s_traces, query => TraceSurvey.ReportAsync(hosts, query));
        access.ServeAsync(s_report, _ => Volatile.Read(ref _isRestarting) == 0
            ? new SurvivorSurvey(hosts, access.Meta).ReportAsync() : throw Restarting());
        access.ServeAsync(s_order, order => Task.FromResult(Accept(order, restartWith)));
    }

    private int Self => _access.Host.Options.Node;

    internal async Task<RecoveryPlan> PlanAsync(IReadOnlyList<string> lost, CancellationToken stop)
    {
        var answers = await Task.WhenAll(
            _peers().Prepend(Self).Select(node => _access.AskAsync(node, s_report, true, stop)));
        if (answers[0] is { Ok: false, Error: var error })
            throw new RecoveryException(error, isTemporary: true);
        var plan = new RecoveryPlan([.. answers.Select(answer => answer.Value).OfType<SurvivorReport>()], lost, Self);
        foreach (var node in plan.Lost)
        {
            // A node of an earlier release is connected without being able to report.
            if ((await _access.AskAsync(node.Number, NodeQuestions.Describe, default, stop)).Ok)
                throw RecoveryException.Running(node.Name);
        }
        return plan;
    }

    /// <summary>Must precede <see cref="ApplyAsync"/>, which discards the logs that show them.</summary>
    internal async Task<(IncompleteTransaction[] Found, bool IsPartial)> FindIncompleteAsync(
        RecoveryPlan plan, CancellationToken stop)
    {
        if (plan.Shards.Count == 0 && plan.UnknownShards.Count == 0)
            return ([], false);
        // A split that the metadata has lost began after its last surviving change.
        var sinceMs = plan.Shards.Select(shard => shard.LastMs).Append(plan.Metadata?.LastMs ?? long.MaxValue).Min();
        // A node of an earlier release knows neither that field nor this request.
        if (plan.Continuing.Any(replica => replica.NamedShards is null))
            return ([], true);
        var answers = await Task.WhenAll(plan.Continuing.GroupBy(replica => replica.State.Node).Select(node =>
            _access.AskAsync(node.Key, s_traces,
                new([.. node.Select(replica => replica.State.Shard)], sinceMs), stop)));
        var traces = answers.SelectMany(answer => answer.Value?.Traces ?? []);
        return (
            IncompleteTransaction.Find(traces, plan.LossAfterMs),
            answers.Any(answer => answer.Value is not { IsPartial: false }));
    }

    /// <summary>Starts the next step of a plan. The caller then plans again, until no work remains.</summary>
    internal async Task ApplyAsync(RecoveryPlan plan, CancellationToken stop)
    {
        foreach (var node in plan.Layout.Nodes.Except(plan.Lost))
        {
            var reply = await _access.AskAsync(
                node.Number, NodeQuestions.PrepareFinalization, (ulong)CommandLevel.Current, stop);
            if (!reply.Ok)
                throw new RecoveryException($"{node.Name} is not ready: {reply.Error}", isTemporary: true);
        }
        if (plan.Metadata is null)
            await CommitAsync(plan, stop);
        // This node is the last one, because it stops sending when it restarts.
        int[] nodes = plan.Metadata is { } metadata ? [metadata.State.Node]
            : [.. plan.Shards.Select(shard => shard.Replica.Node).Distinct().OrderBy(node => node == Self)];
        foreach (var node in nodes)
        {
            if (await _access.AskAsync(node, s_order, plan.OrderFor(node), stop) is { Ok: false, Error: var error })
                throw new RecoveryException($"node {node} did not confirm its part: {error}", isTemporary: true);
        }
    }

    private static RecoveryException Restarting() => new("the node is restarting to recover its replicas");

    private bool Accept(RecoveryOrder order, Action<RecoveryOrder> restartWith)
    {
        if (Interlocked.Exchange(ref _isRestarting, 1) != 0)
            throw Restarting();
        try
        {
            restartWith(order);
            return true;
        }
        catch
        {
            Volatile.Write(ref _isRestarting, 0);
            throw;
        }
    }

    /// <summary>Waits until this node has applied the command, because it would otherwise delete the empty shards that
    /// it is about to create.</summary>
    private async Task CommitAsync(RecoveryPlan plan, CancellationToken stop)
    {
        var (host, meta) = (_access.Host, _access.Meta);
        var result = await host.CallAsync<MetaResult>(done => meta.Propose(plan.Command, done)).WaitAsync(stop);
        if (!result.Ok)
            throw new RecoveryException(result.Error, isTemporary: true);
        while (!await host.AskAsync(() => meta.State.Cluster?.Recoveries >= result.Id).WaitAsync(stop))
            await Task.Delay(TimeSpan.FromMilliseconds(20), stop);
    }
}
