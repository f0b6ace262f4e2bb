using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Runs scripts that are declared read-only as other reads run: on what is committed, without waiting for the
/// rest of the log, and without holding up other connections while a majority confirms the leader. Those of a turn
/// form a batch. A script that takes long, or that finds a key expired before the log does, is repeated by
/// <see cref="ShardScripts"/>. Owned by the loop.</summary>
internal sealed class ReadOnlyScripts(IShardLoop loop, ReplicaGroup group, ShardRequests requests, ScriptRunner runner)
{
    private ClientBatch? _open;

    // Batches can be confirmed in any order, so each has its own path in a ShardQueue, and a connection's next batch
    // waits for it. The numbers begin above all Raft terms, which name the paths through the log.
    private ulong _path = 1UL << 63;

    private bool MayRun =>
        requests.MayRead && group.AcceptsWrites && group.Applier is { IsBusy: false, IsBehind: false };

    /// <summary>A script that is followed by another kind of request is left to <see cref="ShardScripts"/>, which runs
    /// such a pipeline as one entry instead of one round trip for each request.</summary>
    public bool Accepts(ShardQueue queue, ClientRequest request) => IsReadOnly(request) && queue.CanStart(_path)
        && (request.Queued.Behind is not { } next || IsReadOnly(next));

    public WaitReason Start(ShardQueue queue, ClientRequest request)
    {
        if (!MayRun)
            return WaitReason.Apply;
        if (_open?.Requests.Count == loop.Options.EntryCommandsMax)
            return WaitReason.Turn;
        queue.Start(request, _path);
        (_open ??= requests.Dispatcher.NewBatch(requests.Shard.Meter)).Requests.Add(request);
        requests.Activate();
        return WaitReason.None;
    }

    public void Flush()
    {
        if (_open is not { } batch)
            return;
        (_open, _path) = (null, _path + 1);
        // A large read may have occupied the store since the start.
        if (!MayRun)
            batch.Requests.ForEach(static request => request.Queued.NeedsLog = true);
        if (MayRun && (!loop.IsOutOfTime || batch.Requests[0].MayFillTurn))
            Run(batch);
        else
            End(batch, answered: 0);
    }

    /// <summary>A ticket is recorded in the log, so that a request that is sent again runs only once.</summary>
    private static bool IsReadOnly(ClientRequest request) =>
        request is { Spec.IsScript: true, Ticket.IsNone: true, Queued.NeedsLog: false, Script: { } call }
        && (request.Spec.Has(CommandFlags.ReadOnly) || call.Programs[0].Program?.IsReadOnly == true);

    private void Run(ClientBatch batch)
    {
        var round = runner.Begin(batch, ScriptBudget.Short);
        runner.Execute(round);
        if (round.Corruption is { } corruption)
        {
            runner.Abandon(batch, corruption);
            return;
        }
        var (count, isOverBudget, needsEntry) = round.Outcome;
        if (needsEntry)
            batch.Requests.ForEach(static request => request.Queued.NeedsLog = true);
        else if (isOverBudget)
            batch.Requests[count].Queued.NeedsLog = true;
        if (needsEntry || count == 0)
        {
            End(batch, answered: 0);
            return;
        }
        batch.TakeBackFrom(count);
        requests.Barrier.Confirm(
            batch.Requests[0], round.Term, isConfirmed => End(batch, isConfirmed ? batch.Requests.Count : 0));
    }

    private void End(ClientBatch batch, int answered)
    {
        batch.TakeBackFrom(answered);
        runner.Answer(batch);
    }
}
