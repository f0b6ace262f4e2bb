using System.Buffers;
using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Node.Transport;
using ShardStore.Raft;

namespace ShardStore.Node.Replication;

/// <summary>Puts the requests of a shard into its log. Those of a turn share entries; a large value has its own.
/// </summary>
internal sealed class ShardProposals(
    ReplicaHost host, ReplicaGroup group, ShardReplica shard, SlowLanes slow, Action activate)
{
    /// <summary>Of a command's entry, before its arguments.</summary>
    private const int EntryHeadBytesMax = 64;

    private const int PartsPerSlowEntry = 4;

    private readonly List<ClientRequest> _waiting = [];
    private readonly LargeWrites _large = new(host, group, shard);
    private ShardScripts? _scripts;
    private bool _isInOrder = true;

    public bool AnyWaits => _waiting.Count > 0 || _scripts is { AnyWaits: true };

    public bool CanContinue => _scripts is { CanContinue: true };

    public void Add(ClientRequest request)
    {
        _isInOrder &= _waiting.Count == 0 || _waiting[^1].Sequence < request.Sequence;
        request.MemoryBytesMax = host.Admission.SmallestHeap.WriteBytesMax;
        _waiting.Add(request);
    }

    public void TakeFrom(List<ClientRequest> requests)
    {
        foreach (var request in requests)
            Add(request);
        requests.Clear();
    }

    /// <summary>All that wait, in their order.</summary>
    public ClientRequest[] TakeAll()
    {
        ClientRequest[] taken = [.. _scripts?.TakeAll() ?? [], .. _waiting];
        _waiting.Clear();
        return taken;
    }

    public void Propose()
    {
        ProposeWaiting();
        if (_scripts?.Continue() is not { Length: > 0 } leftOver)
            return;
        _waiting.AddRange(leftOver);
        ProposeWaiting();
    }

    private void ProposeWaiting()
    {
        // Requests get here after different waits, and those of one connection must not overtake each other.
        if (!_isInOrder)
            _waiting.Sort(static (one, other) => one.Sequence.CompareTo(other.Sequence));
        _isInOrder = true;
        ClientBatch? batch = null;
        var bytes = 0;
        foreach (var request in _waiting)
        {
            if (host.Requests.TryHoldBehind(request) || slow.TryAddBehind(request))
                continue;
            if (request.Script is not null || _scripts is { AnyWaits: true })
            {
                (_scripts ??= new ShardScripts(host, group, this, slow, activate)).Add(request);
                continue;
            }
            var needsTrial = _large.NeedsTrial(request);
            var isSlow = needsTrial || HasLargeValue(request);
            // The estimate does not hold if the write in progress is the same client's, and enlarges the key.
            if (slow.Writes.IsUnderWay && (isSlow || (request.FollowsWrite && LargeWrites.Concerns(request))))
            {
                slow.Writes.Add(request);
                continue;
            }
            if (batch is not null && (isSlow || batch.Requests.Count == host.Options.EntryCommandsMax
                || bytes + request.PayloadBytes > host.Options.EntryBytesMax))
            {
                Propose(batch);
                batch = null;
            }
            if (isSlow)
            {
                StartAlone(request, needsTrial);
                continue;
            }
            if (batch is null)
                (batch, bytes) = (host.Requests.NewBatch(), 0);
            batch.Requests.Add(request);
            bytes += request.PayloadBytes;
        }
        if (batch is not null)
            Propose(batch);
        _waiting.Clear();
    }

    /// <summary>The request needs an entry of its own.</summary>
    internal bool IsSlow(ClientRequest request) => HasLargeValue(request) || _large.NeedsTrial(request);

    /// <summary>Writes a large value, or reads one where there is no lease.</summary>
    private bool HasLargeValue(ClientRequest request) => request.PayloadBytes >= host.Options.SlowEntryBytes
        || (request.ValueKey is { Length: > 0 } key
            && group.Leased?.HoldsSlow(shard.Store, host.Options.Loop, key) == true);

    private void Propose(ClientBatch batch)
    {
        var payload = host.Requests.EntryBuffer;
        payload.ResetWrittenCount();
        if (group.Raft.Role == RaftRole.Leader)
            ShardStateMachine.Encode(batch.Requests, shard.Commands.TimeAt(host.Clock.WallMs), payload);
        Propose(batch, EntryMemory.Copy(payload.WrittenSpan));
    }

    private void StartAlone(ClientRequest request, bool needsTrial)
    {
        if (needsTrial && _large.DependsOnLog(request))
        {
            request.HasAwaitedLog = true;
            slow.Writes.AddAfter(group.Raft.LastIndex, request);
            return;
        }
        var timeMs = shard.Commands.TimeAt(host.Clock.WallMs);
        slow.Writes.Begin(request);
        if (!needsTrial)
        {
            ProposeAlone(request, timeMs);
            return;
        }
        _large.Try(request, timeMs, mayPropose =>
        {
            if (mayPropose)
                ProposeAlone(request, timeMs);
            else
                slow.Writes.End();
            activate();
        });
    }

    /// <summary>Proposes a request in an entry of its own, whose bytes are copied in the background.</summary>
    private void ProposeAlone(ClientRequest request, long timeMs)
    {
        var batch = host.Requests.NewBatch();
        batch.Requests.Add(request);
        batch.IsSlow = true;
        ReadOnlyMemory<byte>[] parts = [];
        var holdsUpOthers = HasLargeValue(request) || WriteSize.MayEnlargeKeys(request);
        host.Background.Run(() => parts = Encode(batch.Requests, timeMs), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            var index = Propose(batch, parts);
            slow.Writes.End(holdsUpOthers ? index : default);
            activate();
        });
    }

    /// <summary>May run in the background.</summary>
    internal ReadOnlyMemory<byte>[] Encode(List<ClientRequest> requests, long timeMs)
    {
        var bytes = requests.Sum(request => request.Logged.ByteCount + (2 * request.Logged.Count));
        var payload = new ArrayBufferWriter<byte>(bytes + EntryHeadBytesMax);
        ShardStateMachine.Encode(requests, timeMs, payload);
        return requests is [{ Level: >= CommandLevel.Release12 }] && payload.WrittenCount >= host.Options.SlowEntryBytes
            ? EntryParts.Split(payload.WrittenSpan, host.Options.SlowEntryBytes / PartsPerSlowEntry)
            : [payload.WrittenMemory];
    }

    /// <summary>Returns the index at which the requests take effect, or 0 if they must be tried elsewhere.</summary>
    internal LogIndex Propose(ClientBatch batch, params ReadOnlySpan<ReadOnlyMemory<byte>> parts)
    {
        var isAccepted = !group.Stopped && group.Raft.Role == RaftRole.Leader;
        for (var i = 0; isAccepted && i < parts.Length - 1; i++)
            isAccepted = group.Raft.Propose(parts[i], out _) == ProposeResult.Ok;
        if (isAccepted && group.Propose(parts[^1], batch, out var index) == ProposeResult.Ok)
            return index;
        batch.OnLost();
        return default;
    }
}
