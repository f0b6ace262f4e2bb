using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Answers reads from a replica's store, once a lease or the <see cref="ReadBarrier"/> has shown that it is up
/// to date. The steps of a transaction are confirmed after they have run instead, because each moment between them adds
/// conflicts. Reads that take long run in the background, one at a time. Owned by the loop.</summary>
internal sealed class ShardReads(
    IShardLoop loop, ReplicaGroup group, ShardReplica shard, ReadBarrier barrier, Action activate)
{
    private const string Damaged = "SHARDSTORE.DAMAGED the value of this key is corrupt on the disk "
        + "of the shard's only replica; see the alerts";

    private readonly LeasedReads _leased = group.Leased!;
    private bool _isReadingLarge;

    /// <summary>Another replica may already have returned what is committed but not yet applied here.</summary>
    public bool MayRead => group.Raft.AppliedIndex >= group.Raft.Commit && group.IsReadyLeader && group.IsServing;

    public WaitReason Start(ShardQueue queue, ClientRequest request)
    {
        _leased.NoteRead();
        if (group.Applier.IsBusy || !MayRead)
            return WaitReason.Apply;
        if (loop.IsOutOfTime && !request.MayFillTurn)
            return WaitReason.Turn;
        var result = TryReadQuickly(request);
        if (result == LeasedRead.Slow && _isReadingLarge)
            return WaitReason.LargeRead;
        queue.Start(request, ShardQueue.Alone);
        if (result == LeasedRead.Answered)
            request.Complete();
        else if (result == LeasedRead.Refused)
            End(queue, request, TryRead(request), group.Raft.Term);
        else if (request.IsAbandoned)
            request.Fail(RequestOutcome.Unavailable);
        else
            ReadInBackground(queue, request);
        return WaitReason.None;
    }

    public bool TryServeOnFollower(ClientRequest request)
    {
        if (TryRead(request) != true)
            return false;
        Complete(request);
        return true;
    }

    /// <summary>Finding out whether a read is slow costs as much as the read, so its reply is used if possible.
    /// </summary>
    private LeasedRead TryReadQuickly(ClientRequest request)
    {
        if (request.Spec is TransactionStep)
            return request.IsSlow ? LeasedRead.Slow : LeasedRead.Refused;
        var result = request.Spec.ReadsKeysOnly
            ? _leased.TryRead(loop.Options.Loop, request, ReadProof.Given) : LeasedRead.Slow;
        return result == LeasedRead.Refused ? _leased.Probe(loop.Options.Loop, request) : result;
    }

    /// <summary>The store was up to date after the read arrived, so the read finds the value of that time or a later
    /// one.</summary>
    private void ReadInBackground(ShardQueue queue, ClientRequest request)
    {
        _isReadingLarge = true;
        if (!request.Spec.ReadsKeysOnly || !request.Spec.HasSingleKey)
        {
            ReadExclusively(queue, request);
            return;
        }
        var isAnswered = false;
        loop.Background.RunLargeRead(() => isAnswered = _leased.TryReadSlow(request), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            if (!isAnswered)
            {
                group.Applier.WhenFree(() => ReadExclusively(queue, request));
                return;
            }
            EndLargeRead();
            request.Complete();
        });
    }

    /// <summary>Nothing is applied meanwhile, as a read of several keys or of a changing record requires.</summary>
    private void ReadExclusively(ShardQueue queue, ClientRequest request)
    {
        if (group.Stopped || !MayRead)
        {
            EndLargeRead();
            queue.Retry(request);
            return;
        }
        bool? isValid = null;
        var term = group.Raft.Term;
        group.Applier.RunInBackground(() => isValid = shard.TryRead(request, loop.Clock.WallMs), failure =>
        {
            if (failure is StorageCorruptException corruption)
                loop.Damage.Report(group, corruption);
            else if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            EndLargeRead();
            End(queue, request, isValid, term);
        }, loop.Background.RunLargeRead);
    }

    private void EndLargeRead()
    {
        _isReadingLarge = false;
        activate();
    }

    /// <summary>Returns null if a record is corrupt. Another replica will then take over the leadership.</summary>
    private bool? TryRead(ClientRequest request)
    {
        try
        {
            return shard.TryRead(request, loop.Clock.WallMs, isOnLoop: true);
        }
        catch (StorageCorruptException corruption)
        {
            request.Reply.Clear();
            loop.Damage.Report(group, corruption);
            return null;
        }
    }

    private void End(ShardQueue queue, ClientRequest request, bool? isValid, Term term)
    {
        // A step of a transaction fails only if it takes too long for the loop.
        request.Queued.NeedsLog = isValid == false && (request.IsSlow || request.Spec is not TransactionStep);
        request.IsSlow |= isValid == false && !request.Queued.NeedsLog;
        if (isValid is null && group.Raft.Configuration.Voters.Length == 1)
            request.Fail(Damaged);
        else if (isValid is null || group.Stopped)
            queue.Retry(request);
        else if (isValid == false)
            queue.TakeBack(request);
        else if (request.Spec is TransactionStep)
            Confirm(queue, request, term);
        else
            Complete(request);
    }

    private void Confirm(ShardQueue queue, ClientRequest step, Term term) => barrier.Confirm(step, term, isConfirmed =>
    {
        if (isConfirmed)
            Complete(step);
        else
            queue.Retry(step);
    });

    private void Complete(ClientRequest request)
    {
        shard.Meter.Latency.Record(loop.NowMicros - request.SubmittedMicros);
        request.Complete();
    }
}
