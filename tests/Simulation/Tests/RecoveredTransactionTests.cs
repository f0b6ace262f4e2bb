using System.Text;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Coordination.Transactions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Clients;
using ShardStore.Storage.Log;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>What a forced recovery does to transactions across shards. The key b is in shard 1, and a in shard 2.
/// </summary>
public sealed class RecoveredTransactionTests
{
    private readonly CalmCluster _calm = new(replicas: 1);

    public RecoveredTransactionTests() => _calm.WaitUntil(
        () => _calm.Cluster.Nodes.All(node => node.Core!.Routing.Map.Level == CommandLevel.Current));

    /// <summary>The larger value makes shard 1 the home. Its log has the steps prepare, commit and forget, and that of
    /// shard 2 prepare and commit.</summary>
    [Theory]
    [InlineData(3, 2, "")]
    [InlineData(2, 2, "")]
    [InlineData(2, 1, "")]
    [InlineData(1, 1, "")]
    [InlineData(1, 0, "")]
    [InlineData(0, 1, "")]
    [InlineData(1, 2, "applied 2:a, missing 1:b")]
    [InlineData(0, 2, "applied 2:a, missing 1:")]
    [InlineData(2, 0, "applied 1:b, missing 2:")]
    [InlineData(3, 0, "applied 1:b, missing 2:")]
    [InlineData(3, 1, "applied 1:b, missing 2:a")]
    public void A_transaction_is_listed_exactly_if_the_surviving_steps_leave_half_of_it(
        int homeSteps, int otherSteps, string expected)
    {
        var beforeMs = Write();
        var (home, other) = (Trace(1, homeSteps, beforeMs), Trace(2, otherSteps, beforeMs));

        var found = IncompleteTransaction.Find(
            [.. home.Traces, .. other.Traces], shard => shard == 1 ? home.LastMs : other.LastMs);

        Assert.Equal(expected, string.Concat(
            found.Select(each => $"applied {Describe(each.Applied)}, missing {Describe(each.Missing)}")));
    }

    [Fact]
    public void A_transaction_is_listed_by_its_missing_keys_if_a_checkpoint_has_replaced_the_applied_ones()
    {
        var beforeMs = Write();
        var (home, other) = (Trace(1, steps: 1, beforeMs), Trace(2, steps: 2, beforeMs, replacedSteps: 1));

        var found = Assert.Single(IncompleteTransaction.Find([.. home.Traces, .. other.Traces], _ => home.LastMs));

        Assert.Equal(("2:", "1:b"), (Describe(found.Applied), Describe(found.Missing)));
    }

    [Fact]
    public void The_survey_reports_only_recent_transactions_and_old_ones_are_not_taken_for_lost()
    {
        Write();
        _calm.Run(100_000);
        var sinceMs = LeaderOf(1).Machine.ClockMs + 1;
        Write();

        TraceReport[] reports = [Survey(1, sinceMs), Survey(2, sinceMs)];

        Assert.Equal(["1:b", "2:a"], reports.Select(report => Describe(report.Traces)));
        Assert.DoesNotContain(reports, report => report.IsPartial);
        Assert.Empty(IncompleteTransaction.Find(reports[0].Traces, _ => LeaderOf(2).Machine.ClockMs + 1));
    }

    [Fact]
    public void A_prepare_step_that_was_never_applied_is_reported_however_old_it_is()
    {
        Write();
        var (traces, _) = Trace(shard: 2, steps: 1, beforeMs: LeaderOf(2).Machine.ClockMs + 1);
        Assert.Equal("2:a", Describe([.. traces]));
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(1, true)]
    public void The_log_of_a_shard_from_a_split_does_not_reach_back_to_its_parent(int bootstrapShards, bool isPartial)
    {
        Write();
        Assert.Equal(isPartial, Survey(2, sinceMs: 1, bootstrapShards).IsPartial);
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_log_without_entries_is_complete_only_if_its_last_write_preceded_the_loss(int afterMs, bool isPartial)
    {
        Write();
        var (leader, batch) = (LeaderOf(2), new LogBatch());
        batch.SetBase(leader.Id, leader.Raft.LastIndex.Value, leader.Raft.Term.Value);
        _calm.NodeOf(leader).Log!.Commit(batch);

        var report = Survey(2, leader.Machine.ClockMs + afterMs);

        Assert.Equal((0, isPartial), (report.Traces.Length, report.IsPartial));
    }

    [Fact]
    public void An_intent_whose_home_the_metadata_has_lost_is_released_by_the_recovery()
    {
        const int unknown = 9;
        var (node, intents) = (_calm.Cluster.Node(1), LeaderOf(1).Shard!.Commands.Intents);
        node.OnLoop(core =>
        {
            var round = new StepRound(core.Gateway.ForwarderOf(0), StepKind.Prepare);
            new Participant(1).WriteLock(
                round.Add(1).Arguments, new Claim { HoldMs = 100 }, new Intent(77, unknown, HomeEpoch: 0, []));
            round.Send();
        });
        _calm.Run(2_000_000);
        Assert.Single(intents.All);

        var command = new RecoverCluster([], [], IsSealed: false, CommandLevel.Current) { UnknownShards = [unknown] };
        node.OnLoop(core => core.Meta.Propose(command, _ => { }));

        _calm.WaitUntil(() => intents.All.Length == 0);
    }

    private static string Describe(TransactionTrace[] traces) => string.Join(' ', traces.Select(
        trace => $"{trace.Shard}:{string.Join(',', trace.Keys.Select(key => Encoding.ASCII.GetString(key)))}"));

    private ReplicaGroup LeaderOf(int shard) =>
        _calm.Cluster.Nodes.Select(node => node.Group((ulong)shard)).First(group => group is not null)!;

    private TraceReport Survey(int shard, long sinceMs, int bootstrapShards = int.MaxValue) => TraceSurvey.Read(
        _calm.NodeOf(LeaderOf(shard)).Log!, [(shard, [], LeaderOf(shard).Machine.ClockMs)], sinceMs, bootstrapShards);

    /// <summary>Returns a time before the transaction.</summary>
    private long Write()
    {
        var (beforeMs, isDone) = (LeaderOf(1).Machine.ClockMs, false);
        var client = new ClientConnection(_calm.Cluster.Node(1), isStandalone: true);
        client.Send(["MSET", "a", "1", "b", "larger"], _ => isDone = true);
        client.Flush();
        _calm.WaitUntil(() => isDone && LeaderOf(1).Shard!.Commands.Intents.All.Length == 0);
        return beforeMs;
    }

    private (IEnumerable<TransactionTrace> Traces, long LastMs) Trace(
        int shard, int steps, long beforeMs, int replacedSteps = 0)
    {
        var log = _calm.NodeOf(LeaderOf(shard)).Log!;
        var (tracer, lastMs) = (new TransactionTracer(shard), beforeMs);
        foreach (var payload in RaftLogAdapter.Payloads(log, (ulong)shard, log.Base((ulong)shard).Position)
            .Where(payload => EntryCodec.KindOf(payload.Span) == ShardEntryKind.Commands).Take(replacedSteps..steps))
        {
            tracer.Read(index: 1, payload);
            lastMs = EntryCodec.TimeOf(payload.Span)!.Value;
        }
        return (tracer.Finish(beforeMs, []), lastMs);
    }
}
