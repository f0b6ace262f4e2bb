using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Proposes a shard's large requests one at a time, and keeps those for which the nodes have no memory out of
/// the log. A write that looks small reserves memory for its reply, and any other gets a <see cref="WriteTrial"/>. Both
/// see only the entries that have been applied, so <see cref="Invocation.MemoryBytesMax"/> remains as the last limit.
/// Owned by the loop.</summary>
internal sealed class LargeWrites(IShardLoop loop, ReplicaGroup group, ShardRequests requests, ShardProposals proposals)
{
    private (Term Term, LogIndex Index) _awaited;
    private InterleavedWrite? _interleaved;

    /// <summary>A request has started, but is not in the log yet.</summary>
    public bool IsPreparing { get; private set; }

    public bool IsInterleaving => _interleaved is not null;

    public bool IsInProgress =>
        IsPreparing || (group.Raft.Term == _awaited.Term && group.Raft.AppliedIndex < _awaited.Index);

    /// <summary>A write that may already have been applied gets no trial, because it must not be refused.</summary>
    public bool IsLarge(ClientRequest request, out bool needsTrial)
    {
        needsTrial = request is { IsWrite: true, Forwarding.MayHaveRun: false } && WriteSize.Varies(request)
            && group.Leased!.SizeOf(requests.Shard.Store, loop.Options.Loop, request) is var size
            && (size.IsLarge || loop.Admission.Quotas.NeedsTrial(request, size)
                || !request.Reply.TryReserve(size.ReplyBytes));
        return needsTrial || HasLargeValue(request);
    }

    public WaitReason Start(ShardQueue queue, ClientRequest request, bool needsTrial)
    {
        if (queue.Started > 0)
            return WaitReason.Predecessors;
        // The trial must see the entries of earlier leaders, and the first attempt of a SHARDSTORE.ONCE.
        if (needsTrial && !IsInProgress && !request.Queued.HasAwaitedLog
            && (request.Spec.InnerAt > 0 || !group.IsReadyLeader))
        {
            proposals.Flush();
            (request.Queued.HasAwaitedLog, _awaited) = (true, (group.Raft.Term, group.Raft.LastIndex));
        }
        if (IsInProgress)
            return WaitReason.LargeWrite;
        queue.Start(request, ShardQueue.Alone);
        requests.Locks.OnStarted(request);
        (IsPreparing, _awaited) = (true, (group.Raft.Term, default));
        var timeMs = proposals.TimeMs;
        if (needsTrial)
            group.Applier.WhenFree(() => Try(request, timeMs));
        else
            Propose(request, timeMs);
        return WaitReason.None;
    }

    public void Continue()
    {
        if (_interleaved?.Continue() is not { } index)
            return;
        _interleaved = null;
        End(index);
    }

    /// <summary>The request writes a large value, or reads one without a lease.</summary>
    private bool HasLargeValue(ClientRequest request) => request.PayloadBytes >= loop.Options.SlowEntryBytes
        || (request.ValueKey is { Length: > 0 } key
            && group.Leased!.HoldsSlow(requests.Shard.Store, loop.Options.Loop, request.Database, key));

    private void Try(ClientRequest request, long timeMs)
    {
        if (!group.AcceptsWrites)
        {
            request.Queued.Queue!.Retry(request);
            End();
            return;
        }
        var (machine, index) = (requests.Shard.Commands, group.Raft.LastIndex.Value + 1);
        var quotas = loop.Admission.Quotas;
        string? refusal = null;
        void Run() => refusal = WriteTrial.Run(machine, request, index, timeMs, quotas);
        group.Applier.RunInBackground(Run, failure =>
        {
            if (failure is FatalStorageException or InvariantException)
                ExceptionDispatchInfo.Throw(failure);
            if (failure is StorageCorruptException corruption)
                loop.Damage.Report(group, corruption);
            if (refusal is null && failure is null or StorageCorruptException)
            {
                Propose(request, timeMs);
                return;
            }
            request.Failure = failure;
            request.Fail(refusal ?? CommandExecutor.ErrorFor(failure!));
            End();
        }, loop.Background.RunLargeWrite);
    }

    private void Propose(ClientRequest request, long timeMs)
    {
        var batch = proposals.NewBatch();
        batch.Requests.Add(request);
        batch.IsSlow = true;
        ReadOnlyMemory<byte>[] parts = [];
        var holdsUpOthers = HasLargeValue(request) || WriteSize.MayEnlargeKeys(request)
            || loop.Admission.Quotas.NeedsTrial(request, size: default);
        // Interleaving prolongs a transaction's locks, and delays the checkpoints that a nearly full disk needs.
        var interleaves = request.Spec is not TransactionStep && loop.Admission.LowNodes.Count == 0;
        loop.Background.Run(() => parts = proposals.Encode(batch.Requests, timeMs, interleaves), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            if (EntryParts.IsInterleaved(parts[0].Span))
            {
                _interleaved = new InterleavedWrite(requests, proposals, batch, _awaited.Term, parts);
                Continue();
                return;
            }
            var index = proposals.Propose(batch, _awaited.Term, parts);
            End(holdsUpOthers ? index : default);
        });
    }

    private void End(LogIndex awaited = default)
    {
        (IsPreparing, _awaited) = (false, (group.Raft.Term, awaited));
        requests.Activate();
    }
}
