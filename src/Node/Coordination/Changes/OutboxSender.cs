using System.Runtime.ExceptionServices;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Changes;

/// <summary>Sends one outbox to its stream, one batch at a time. Owned by the loop.</summary>
/// <param name="host">The loop.</param>
/// <param name="forwarder">The loop's way to other shards.</param>
/// <param name="group">The leader whose outbox it is.</param>
/// <param name="outbox">May be read only while the group's machine is free.</param>
/// <param name="hasMore">Is called when the next batch need not wait for a tick.</param>
internal sealed class OutboxSender(
    ReplicaHost host, Forwarder forwarder, ReplicaGroup group, Outbox outbox, Action hasMore) : IRequestOwner
{
    /// <summary>Stays below the size from which an entry is logged in parts.</summary>
    private const int BatchBytesMax = 512 << 10;

    /// <summary>A stream that gets no changes is still trimmed, and created again if it was deleted.</summary>
    private const long TouchMicros = 5_000_000;

    private const long RetryMicrosMin = 20_000;
    private const long RetryMicrosMax = 1_000_000;

    /// <summary>A failure that ends sooner is that of a failover, or of a definition that is being installed.</summary>
    private const long ProblemMicros = 2_000_000;

    /// <summary>A batch for a shard without a leader is held and repeated for a long time before it fails.</summary>
    private const long UnansweredMicros = 5_000_000;

    /// <summary>Changes that are younger are still in memory.</summary>
    private const long RecentMs = 1_000;

    private readonly ForwardedClient _client = new(forwarder, isBackedUp: static () => false);
    private (ulong Reached, bool HasChanges, bool IsPartial)? _batch;
    private (long SinceMicros, string Error)? _failure;
    private long _retryMicros;
    private long _touchMicros;
    private long _sentMicros;
    private bool _hasFailed;

    public Outbox Outbox => outbox;

    /// <summary>The position that the stream has acknowledged.</summary>
    public ulong Sent { get; private set; }

    /// <summary>The stream exists, and has announced all that was dropped.</summary>
    public bool IsConnected => Sent > 0 && Sent >= outbox.HighestFloor;

    /// <summary>The stream cannot be written, as opposed to being slower than the writers for a while.</summary>
    public bool IsBlocked =>
        _failure is not null || (_batch is not null && host.NowMicros - _sentMicros > UnansweredMicros);

    public long WaitingBytes => outbox.BytesAfter(Sent);

    public string? Problem => _failure is { } failure && host.NowMicros - failure.SinceMicros > ProblemMicros
        ? $"{outbox.Definition.DestinationOf(outbox.Partition)} cannot be written: {failure.Error}" : null;

    public bool IsGone => false;

    public void SendIfDue()
    {
        if (_batch is not null || host.NowMicros < _retryMicros)
            return;
        var machine = group.Shard!.Commands;
        var oldestMs = outbox.OldestMsAfter(Sent);
        if (oldestMs is null && IsConnected && host.NowMicros < _touchMicros && _failure is null)
            return;
        // An empty batch is a cheaper way to find out whether a problem lasts, and trims a stream on a full disk.
        var hasChanges = oldestMs is not null && !_hasFailed;
        var (request, applied) = (new ClientRequest(this), machine.VersionAt(group.Raft.AppliedIndex.Value + 1) - 1);
        request.Prepare(protocol: 2);
        request.Arguments.Add(ChangeDestination.NameOf(hasChanges));
        (_batch, _sentMicros) = ((Reached: 0, hasChanges, IsPartial: false), host.NowMicros);
        if (hasChanges && !machine.Store.IsInMemory && machine.ClockMs - oldestMs > RecentMs)
        {
            group.Applier.RunInBackground(Read, failure => Send(request, failure));
            return;
        }
        try
        {
            Read();
            Send(request, failure: null);
        }
        catch (StorageCorruptException corruption)
        {
            Send(request, corruption);
        }

        void Read()
        {
            var reached = outbox.WriteBatch(
                request.Arguments, machine.Store, Sent, applied, hasChanges ? BatchBytesMax : 0);
            _batch = (reached, hasChanges, IsPartial: reached < applied);
        }
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        var batch = _batch!.Value;
        (_batch, _hasFailed, var nowMicros) = (null, request.IsError, host.NowMicros);
        if (_hasFailed)
        {
            _failure = (_failure?.SinceMicros ?? nowMicros, ErrorOf(request));
            _retryMicros = nowMicros
                + Math.Clamp(nowMicros - _failure.Value.SinceMicros, RetryMicrosMin, RetryMicrosMax);
            return;
        }
        (Sent, _touchMicros) = (Math.Max(Sent, batch.Reached), nowMicros + TouchMicros);
        if (batch.HasChanges || !batch.IsPartial)
            _failure = null;
        if (batch.IsPartial)
            host.Post(hasMore);
    }

    private static string ErrorOf(ClientRequest request)
    {
        request.WriteOutcome(isStandalone: true);
        var line = request.Reply.Written;
        return Encoding.UTF8.GetString(line[(line.StartsWith("-ERR "u8) ? "-ERR ".Length : 1)..]).TrimEnd();
    }

    private void Send(ClientRequest request, Exception? failure)
    {
        if (failure is StorageCorruptException corruption)
        {
            host.Damage.Report(group, corruption);
            (_batch, _retryMicros) = (null, host.NowMicros + RetryMicrosMax);
            return;
        }
        if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
        request.Spec = ShardCommands.Table.Find(request.Arguments[0])!;
        (request.IsWrite, request.Database) = (true, outbox.Definition.DestinationDatabase());
        (request.Level, request.SubmittedMicros) = (Features.ChangeStreams.Level, host.NowMicros);
        if (ShardTarget.Find(forwarder.Map, request.Spec, request.Arguments.List, out var target) is { } error)
        {
            request.Fail(error);
            return;
        }
        target.Address(request);
        _client.Submit(request);
    }
}
