using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Puts the requests of a shard into its log. Those of a turn share an entry, and a large value has its own.
/// Owned by the loop.</summary>
internal sealed class ShardProposals
{
    private const int PartsPerSlowEntry = 4;

    private readonly IShardLoop _loop;
    private readonly ReplicaGroup _group;
    private readonly ShardRequests _requests;
    private readonly LargeWrites _large;
    private ShardScripts? _scripts;
    private ReadOnlyScripts? _readOnly;

    // The next entry. It exists only within a turn, and begins with a script if it contains any.
    private ClientBatch? _open;
    private int _openBytes;

    public ShardProposals(IShardLoop loop, ReplicaGroup group, ShardRequests requests) =>
        (_loop, _group, _requests, _large) = (loop, group, requests, new LargeWrites(loop, group, requests, this));

    public bool IsLogApplied => !HasUnproposed && _group.Raft.AppliedIndex == _group.Raft.LastIndex
        && !_group.Applier.IsBehind;

    public bool HasUnproposed => _open is not null || _large.IsInProgress;

    public bool IsInterleaving => _large.IsInterleaving;

    public long TimeMs => Math.Max(_requests.Locks.TimeMsMin, _requests.Shard.Commands.TimeAt(_loop.Clock.WallMs));

    private bool HasOpenScripts => _scripts is not null && _open?.Requests[0].Script is not null;

    private ScriptRunner Runner => field ??= new ScriptRunner(_loop, _group, this);

    public WaitReason Start(ShardQueue queue, ClientRequest request)
    {
        request.MemoryBytesMax = _loop.Admission.SmallestHeap.WriteBytesMax;
        if (request.Script is not null)
        {
            _scripts ??= new ShardScripts(_loop, _group, _requests, this, Runner);
            _readOnly ??= new ReadOnlyScripts(_loop, _group, _requests, Runner);
            if (_readOnly.Accepts(queue, request))
                return _readOnly.Start(queue, request);
        }
        // An entry of an earlier term may be lost although a later one is committed.
        var path = _group.Raft.Term.Value;
        if (!queue.CanStart(path))
            return WaitReason.Predecessors;
        if (!DeletionAdmission.TryAdmit(_loop, request))
            return WaitForDiskSpace(queue, request);
        if (!HasOpenScripts && _scripts?.Admit(queue, request) is { } reason and not WaitReason.None)
            return reason;
        // A batch of scripts runs twice, and a large write has passed the locks before it reaches the log.
        if (request.Spec is TransactionStep step
            && (HasOpenScripts || (step.Kind == StepKind.Prepare && _large.IsPreparing)))
            return HasOpenScripts ? WaitReason.Script : WaitReason.LargeWrite;
        if (request.Script is null && _large.IsLarge(request, out var needsTrial))
            return HasOpenScripts ? WaitReason.Script : _large.Start(queue, request, needsTrial);
        if (_open is not null && (_open.Requests.Count == _loop.Options.EntryCommandsMax
            || _openBytes + request.PayloadBytes > _loop.Options.EntryBytesMax))
        {
            if (HasOpenScripts)
                return WaitReason.Script;
            // This may move the queue's cursor back, so the caller has to look at it again.
            Flush();
            return WaitReason.None;
        }
        queue.Start(request, path);
        _requests.Locks.OnStarted(request);
        (_open ??= NewBatch()).Requests.Add(request);
        _openBytes += request.PayloadBytes;
        _requests.Activate();
        return WaitReason.None;
    }

    public ClientBatch NewBatch() => _requests.Dispatcher.NewBatch(_requests.Shard.Meter);

    public void ContinueLargeWrite() => _large.Continue();

    public void Flush()
    {
        // They go first, because the other scripts may occupy the store.
        _readOnly?.Flush();
        if (_open is not { } batch)
            return;
        (_open, _openBytes) = (null, 0);
        if (batch.Requests[0].Script is not null)
        {
            _scripts!.Run(batch);
            return;
        }
        Propose(batch, _group.Raft.Term, _requests.Dispatcher.EntryBuffer.Encode(batch.Requests, TimeMs));
    }

    /// <summary>May run in the background.</summary>
    public ReadOnlyMemory<byte>[] Encode(List<ClientRequest> requests, long timeMs, bool interleaves = false)
    {
        var (payload, slowBytes) = (new EntryBuffer().Encode(requests, timeMs), _loop.Options.SlowEntryBytes);
        return requests.Count == 1 && payload.Length >= slowBytes
            ? EntryParts.Split(payload.Span, slowBytes / PartsPerSlowEntry, interleaves)
            : [payload];
    }

    /// <summary>Returns the index at which the requests take effect, or 0 if their queues have taken them back.
    /// </summary>
    public LogIndex Propose(ClientBatch batch, Term admittedIn, params ReadOnlySpan<ReadOnlyMemory<byte>> parts)
    {
        var isAccepted = _group.AcceptsWrites && _group.Raft.Term == admittedIn;
        for (var i = 0; isAccepted && i < parts.Length - 1; i++)
            isAccepted = _group.Raft.Propose(parts[i], out _) == ProposeResult.Ok;
        LogIndex index = default;
        isAccepted = isAccepted && _group.Propose(parts[^1], batch, out index) == ProposeResult.Ok;
        _requests.Locks.OnProposed(batch, index = isAccepted ? index : default);
        if (!isAccepted)
            batch.OnLost();
        return index;
    }

    private WaitReason WaitForDiskSpace(ShardQueue queue, ClientRequest request)
    {
        if (!DeletionAdmission.IsOverdue(_loop, request))
            return WaitReason.Throttle;
        if (queue.Started > 0)
            return WaitReason.Predecessors;
        request.Fail(DeletionAdmission.Refusal);
        return WaitReason.None;
    }
}
