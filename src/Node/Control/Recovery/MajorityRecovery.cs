using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Coordination.Transactions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Recovery;

/// <summary>What a recovery needs from outside the node.</summary>
/// <param name="Peers">The other nodes that it knows.</param>
/// <param name="RestartWith">Stores an order, and makes the node restart. It runs in the background.</param>
internal sealed record RecoverySeams(Func<IEnumerable<int>> Peers, Action<RecoveryOrder> RestartWith);

/// <summary>A node's part in the recovery from a lost majority. It needs only the connections between the survivors.
/// The metadata is recovered first, which removes the lost nodes, and then the shards. Owned by the first loop, but any
/// thread may call the methods that return a task.</summary>
public sealed class MajorityRecovery
{
    private const string Restarting = "the node is restarting to recover its replicas";

    /// <summary>Longer than a step of a transaction waits for a shard without a leader.</summary>
    private const int CommitWaitSeconds = 30;

    private static readonly Question<bool, SurvivorReport> s_report =
        Formats.Json<bool, SurvivorReport>(ControlKind.ReportSurvivor, () => RecoveryJson.Default, isLarge: true);

    private static readonly Question<RecoveryOrder, bool> s_order =
        Formats.Json<RecoveryOrder, bool>(ControlKind.ForceRecovery, () => RecoveryJson.Default, isLarge: true);

    private static readonly Question<TraceQuery, TraceReport> s_traces =
        Formats.Json<TraceQuery, TraceReport>(ControlKind.TraceTransactions, () => RecoveryJson.Default, isLarge: true);

    /// <summary>Returns whether the node's <see cref="OpenCommits"/> have ended in time.</summary>
    private static readonly Question<bool, bool> s_awaitCommits =
        Formats.Json<bool, bool>(ControlKind.AwaitCommits, () => RecoveryJson.Default, isLarge: false);

    private readonly MetadataAccess _access;
    private readonly RecoverySeams _seams;
    private bool _isRestarting;

    internal MajorityRecovery(ReplicaHosts hosts, MetadataAccess access, RecoverySeams seams, OpenCommits commits)
    {
        (_access, _seams) = (access, seams);
        Questions.Serve(s_awaitCommits, (_, done) => AwaitCommits(commits, haveEnded => done(haveEnded)));
        Questions.Serve(s_traces, (query, done) =>
        {
            if (Starting(hosts) is { } refusal)
                done(refusal);
            else
                TraceSurvey.Report(hosts, query, access.Meta.State.FoundingShards, done);
        });
        Questions.Serve(s_order, Accept);
        Questions.Serve(s_report, (_, done) =>
        {
            if ((_isRestarting ? new Refusal(Restarting) : Starting(hosts)) is { } refusal)
                done(refusal);
            else
                new SurvivorSurvey(hosts, access.Meta).Report(done);
        });
    }

    private int Self => _access.Host.Options.Node;

    private QuestionExchange Questions => _access.Questions;

    private IBackground Background => _access.Host.Background;

    internal Task<RecoveryPlan> PlanAsync(IReadOnlyList<string> lost, CancellationToken stop) =>
        CallAsync<RecoveryPlan>((done, failed) => Plan(lost, done, failed), stop);

    internal Task<(IncompleteTransaction[] Found, bool IsPartial)> FindIncompleteAsync(
        RecoveryPlan plan, CancellationToken stop) =>
        CallAsync<(IncompleteTransaction[], bool)>((done, failed) => FindIncomplete(plan, done, failed), stop);

    internal Task ApplyAsync(RecoveryPlan plan, CancellationToken stop) =>
        CallAsync<bool>((done, failed) => Apply(plan, () => done(true), failed, stop), stop);

    internal void Plan(IReadOnlyList<string> lost, Action<RecoveryPlan> done, Action<Exception> failed)
    {
        Questions.Gather(_seams.Peers().Prepend(Self), s_report, true, answers =>
        {
            SurvivorReport[] reports = [.. answers.Select(each => each.Answer.Value).OfType<SurvivorReport>()];
            if (answers[0].Answer is { Ok: false, Error: var error })
                failed(Temporary(error));
            else
                Background.Compute(() => new RecoveryPlan(reports, lost, Self), done, failed);
        });
    }

    /// <summary>Must precede <see cref="Apply"/>, which discards the logs that show them.</summary>
    internal void FindIncomplete(
        RecoveryPlan plan, Action<(IncompleteTransaction[] Found, bool IsPartial)> done, Action<Exception> failed)
    {
        if (plan.Shards.Count == 0 && plan.UnknownShards.Count == 0)
        {
            done(([], false));
            return;
        }
        // A split that the metadata has lost began after its last surviving change.
        var sinceMs = plan.Shards.Select(shard => shard.LastMs).Append(plan.Metadata?.LastMs ?? long.MaxValue).Min();
        var shards = plan.Continuing.ToLookup(replica => replica.State.Node, replica => replica.State.Shard);
        var survivors = plan.Layout.Nodes.Except(plan.Lost).Select(node => node.Number);
        Questions.Gather(
            survivors, s_awaitCommits, true, answers => Trace(answers.All(each => each.Answer.Value)),
            CommitWaitSeconds + QuestionExchange.DefaultTimeoutSeconds);

        void Trace(bool haveEnded) => Questions.GatherEach(
            shards.Select(node => (node.Key, new TraceQuery([.. node], sinceMs))), s_traces,
            answers => Background.Compute(
                () => Compare([.. answers.Select(each => each.Answer.Value)], haveEnded), done, failed));

        (IncompleteTransaction[], bool) Compare(TraceReport?[] reports, bool haveEnded) => (
            IncompleteTransaction.Find(reports.SelectMany(report => report?.Traces ?? []), plan.LossAfterMs),
            !haveEnded || reports.Any(report => report is not { IsPartial: false }));
    }

    /// <summary>Starts the next step of a plan. The caller then plans again, until no work remains.</summary>
    internal void Apply(RecoveryPlan plan, Action done, Action<Exception> failed, CancellationToken stop)
    {
        NodeRecord[] survivors = [.. plan.Layout.Nodes.Except(plan.Lost)];
        // This node is the last one, because it stops sending when it restarts.
        var unordered = new Queue<int>(plan.Metadata is { } metadata ? [metadata.State.Node]
            : plan.Shards.Select(shard => shard.Replica.Node).Distinct().OrderBy(node => node == Self));
        const ulong level = CommandLevel.Current;
        Questions.Gather(survivors.Select(node => node.Number), NodeQuestions.PrepareFinalization, level, answers =>
        {
            if (Array.FindIndex(answers, each => !each.Answer.Ok) is >= 0 and var place)
                failed(Temporary($"{survivors[place].Name} is not ready: {answers[place].Answer.Error}"));
            else if (plan.Metadata is not null)
                OrderNext();
            else if (!stop.IsCancellationRequested)
                Commit(plan, OrderNext, failed, stop);
        });

        void OrderNext()
        {
            if (!unordered.TryDequeue(out var node))
                done();
            else if (!stop.IsCancellationRequested)
                Questions.Ask(node, s_order, plan.OrderFor(node), answer => OnOrdered(node, answer));
        }

        void OnOrdered(int node, Answer<bool> answer)
        {
            if (answer.Ok)
                OrderNext();
            else
                failed(Temporary($"node {node} did not confirm its part: {answer.Error}"));
        }
    }

    /// <summary>A report without some of the node's replicas would make their shards look lost.</summary>
    private static Refusal? Starting(ReplicaHosts hosts) =>
        hosts.Unopened.Count > 0 ? new Refusal($"the node is starting, and {hosts.Unopened.Progress}") : null;

    private static RecoveryException Temporary(string message) => new(message, isTemporary: true);

    private Task<T> CallAsync<T>(Action<Action<T>, Action<Exception>> start, CancellationToken stop)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _access.Host.Post(() => start(result.SetResult, result.SetException));
        return result.Task.WaitAsync(stop);
    }

    /// <summary>A step that is still being repeated would arrive after the recovery, and could then complete a
    /// transaction in some of its shards only, although the logs show none of it as committed.</summary>
    private void AwaitCommits(OpenCommits commits, Action<bool> done)
    {
        var (haveEnded, deadline) = (commits.Watch(), _access.Host.NowMicros + (CommitWaitSeconds * 1_000_000L));
        _access.Host.Ticked += Poll;

        void Poll(long nowMicros)
        {
            if (!haveEnded() && nowMicros < deadline)
                return;
            _access.Host.Ticked -= Poll;
            done(haveEnded());
        }
    }

    private void Accept(RecoveryOrder order, Action<Answer<bool>> done)
    {
        if (_isRestarting)
        {
            done(new Refusal(Restarting));
            return;
        }
        _isRestarting = true;
        Background.Run(() => _seams.RestartWith(order), failure =>
        {
            _isRestarting = failure is null;
            done(failure is null ? true : new Refusal(failure.Message));
        });
    }

    /// <summary>Waits until this node has applied the command, because it would otherwise delete the empty shards that
    /// it is about to create.</summary>
    private void Commit(RecoveryPlan plan, Action done, Action<Exception> failed, CancellationToken stop) =>
        _access.Meta.Propose(plan.Command, result =>
        {
            if (result.Ok)
                _access.Host.Ticked += Poll;
            else
                failed(Temporary(result.Error));

            void Poll(long nowMicros)
            {
                var isApplied = _access.Meta.State.Cluster?.Recoveries >= result.Id;
                if (isApplied || stop.IsCancellationRequested)
                    _access.Host.Ticked -= Poll;
                if (isApplied)
                    done();
            }
        });
}
