using System.Buffers;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Changes;

/// <summary>What a shard's leader does for the change streams during one term: it installs their definitions, sends
/// the outboxes and trims them. A successor repeats what has not been trimmed, and the streams skip it. Owned by the
/// loop.</summary>
internal sealed class ShardRelay
{
    /// <summary>A trim takes a log entry of its own, so each one covers many batches.</summary>
    private const long TrimPauseMicros = 250_000;

    /// <summary>The backlogs of many shards then approach the reserve of the disk, but do not reach it.</summary>
    private const int SpareDiskShares = 8;

    /// <summary>Dropping less would free nothing that matters.</summary>
    private const long KeptBytesMin = 1 << 20;

    private readonly MetaLink _meta;
    private readonly Forwarder _forwarder;
    private readonly ReplicaGroup _group;
    private readonly ShardStateMachine _machine;
    private readonly Term _term;
    private readonly Action _step;
    private Outbox[] _outboxes = [];
    private OutboxSender[] _senders = [];
    private (long Version, int Level) _followed;
    private LogIndex _proposed;
    private long _nextTrimMicros;
    private bool _isScheduled;

    public ShardRelay(MetaLink meta, Forwarder forwarder, ReplicaGroup group, ShardRange range)
    {
        (_meta, _forwarder, _group, Range) = (meta, forwarder, group, range);
        (_machine, _term, _step) = (group.Shard!.Commands, group.Raft.Term, Step);
    }

    public ShardRange Range { get; }

    public bool IsCurrent => Leads(_group) && _group.Raft.Term == _term && _group.Shard!.Commands == _machine;

    private ReplicaHost Host => _meta.Host;

    private bool CanPropose => _group.AcceptsWrites && !_group.Applier.IsBusy && _group.Raft.AppliedIndex >= _proposed;

    public static bool Leads(ReplicaGroup group) => group is { IsReadyLeader: true, IsServing: true, Stopped: false };

    /// <summary>The outboxes may be read only between two entries.</summary>
    public void Continue()
    {
        if (_isScheduled)
            return;
        _isScheduled = true;
        _group.Applier.WhenFree(_step);
    }

    /// <summary>The machine must be free.</summary>
    public IEnumerable<ShardBacklog> Backlogs()
    {
        RenewSenders();
        var nowMs = _machine.TimeAt(Host.Clock.WallMs);
        return _senders.GroupBy(sender => sender.Outbox.Definition.Id).Select(senders => new ShardBacklog(senders.Key)
        {
            Range = Range,
            IsConnected = senders.All(sender => sender.IsConnected)
                && _machine.Outboxes.Covers(senders.First().Outbox.Definition, Range),
            Bytes = senders.Sum(sender => sender.WaitingBytes),
            DelayMs = Math.Max(0, nowMs - (senders.Min(sender => sender.Outbox.OldestMsAfter(sender.Sent)) ?? nowMs)),
            Problem = senders.Select(sender => sender.Problem).FirstOrDefault(problem => problem is not null),
        });
    }

    private void Step()
    {
        _isScheduled = false;
        if (!IsCurrent)
            return;
        RenewSenders();
        var record = _meta.Record;
        var wanted = (record.Changes.Version, Level: OutboxCommands.LevelAt(record.Level));
        if (_followed != wanted && _machine.Outboxes.Follows(record.Changes, Range, wanted.Level))
            _followed = wanted;
        if (CanPropose && _followed != wanted)
            Propose([NewRequest(into => OutboxCommands.WriteCapture(into, record.Changes, Range, record.Recoveries))]);
        else if (CanPropose && Host.NowMicros >= _nextTrimMicros)
            Trim();
        foreach (var sender in _senders)
        {
            if (!_group.Applier.IsBusy)
                sender.SendIfDue();
        }
    }

    /// <summary>What a stream has acknowledged says nothing about slots that were captured only later.</summary>
    private void RenewSenders()
    {
        if (_outboxes == _machine.Outboxes.All)
            return;
        _outboxes = _machine.Outboxes.All;
        _senders = [.. _outboxes.Where(outbox => outbox.Definition.RetiredId == 0)
            .Select(outbox => new OutboxSender(Host, _forwarder, _group, outbox, Continue))];
        _followed = default;
    }

    private void Trim()
    {
        _nextTrimMicros = Host.NowMicros + TrimPauseMicros;
        var applied = _machine.VersionAt(_group.Raft.AppliedIndex.Value + 1) - 1;
        var dropped = _senders.GroupBy(sender => sender.Outbox.Definition.Id).Select(FindOverflowing).ToHashSet();
        List<ClientRequest> trims = [.. _senders
            .Select(sender => (sender.Outbox, End: dropped.Contains(sender) ? applied : sender.Sent))
            .Where(trim => trim.Outbox.NeedsTrim(trim.End))
            .Select(trim => NewRequest(into => OutboxCommands.WriteTrim(into, trim.Outbox, trim.End)))];
        if (trims.Count == 0)
            return;
        Propose(trims);
        if (Array.Exists(_senders, static sender => sender.Outbox.NeedsSeveralTrims(sender.Sent)))
            _nextTrimMicros = 0;
    }

    /// <summary>Returns the partition of a stream that must give up its changes, because too many wait for a stream
    /// that cannot be written, or because they would fill the disk and stop the writers.</summary>
    private OutboxSender? FindOverflowing(IEnumerable<OutboxSender> senders)
    {
        var spareBytes = Host.Admission.DiskRefusalOf(_group) is null ? Host.Space.SpareBytes : 0;
        if (senders.Sum(sender => sender.WaitingBytes) > Math.Max(KeptBytesMin, spareBytes / SpareDiskShares))
            return senders.MaxBy(sender => sender.WaitingBytes);
        var blocked = senders.Where(sender => sender.IsBlocked).ToArray();
        return blocked.Sum(sender => sender.WaitingBytes) > senders.First().Outbox.Definition.BacklogBytesMax
            ? blocked.MaxBy(sender => sender.WaitingBytes) : null;
    }

    private ClientRequest NewRequest(Action<RespArguments> write)
    {
        var request = new ClientRequest(DetachedOwner.Instance);
        request.Prepare(protocol: 2);
        write(request.Arguments);
        request.Spec = ShardCommands.Table.Find(request.Arguments[0])!;
        (request.IsWrite, request.ShardId) = (true, Range.Id);
        request.Level = OutboxCommands.LevelAt(_meta.Record.Level);
        return request;
    }

    private void Propose(List<ClientRequest> requests)
    {
        var (batch, payload) = (new ClientBatch(Host.Clock), new ArrayBufferWriter<byte>());
        batch.Requests.AddRange(requests);
        ShardStateMachine.Encode(requests, _machine.TimeAt(Host.Clock.WallMs), payload);
        if (_group.Propose(payload.WrittenMemory, batch, out var index) == ProposeResult.Ok)
            _proposed = index;
    }
}
