using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>
/// On the leader: makes sure that a follower which is far behind either catches up or is known never to do so.
/// <para>While a checkpoint of S bytes is sent at the rate B, writes at the rate W add a backlog of S × W ÷ B to the
/// log. That is less than S whenever the copy can succeed at all, so the leader keeps up to twice S on its disk. If it
/// lacks the room, or if a repair is slower than the writes, the writers are slowed down. A move that is slower than
/// the writes is reported as outpaced.</para>
/// <para>The log follows the checkpoint instead of accompanying it, because the same bytes cross the link either way,
/// and the destination needs no second log.</para>
/// </summary>
internal sealed class LaggingFollower
{
    /// <summary>Writers do not wait for a follower that has made no progress for this long.</summary>
    private const long StallMicros = 10_000_000;

    /// <summary>A repair would take more than five times as long with a higher ratio of writes to copied bytes.
    /// </summary>
    private const double WriteShareMax = 0.8;

    private const double ThrottledBytesPerSecondMin = 16 << 10;
    private const double MeasuredSecondsMin = 2;

    /// <summary>Only for the estimate of the remaining time.</summary>
    private const double VerifiedBytesPerSecond = 250e6;

    private readonly ReplicaHost _host;
    private readonly CopyAllowance _allowance;
    private readonly CopyMeter _checkpointMeter = new();
    private readonly CopyMeter _logMeter = new();
    private (long Received, long Verified, long Log) _furthest;
    private CopyReport? _copy;
    private CatchUpStatus? _outpaced;
    private long _checkpointBytes;
    private long _receivedBytes;
    private long _backlogBytesMax;
    private long _writtenBytes;
    private long _lookMicros;
    private long _progressMicros;
    private bool _isSilent;
    private bool _slowsWriters;

    public LaggingFollower(ReplicaHost host, ReplicaGroup group, ReplicaId replica)
    {
        (_host, Group, Replica, Term) = (host, group, replica, group.Raft.Term);
        _allowance = new CopyAllowance(host, group, replica);
        Backlog = new BacklogSender(host, group, _allowance);
        (_writtenBytes, _lookMicros, _progressMicros) = (Growth.Bytes, host.NowMicros, host.NowMicros);
    }

    public ReplicaGroup Group { get; }

    public ReplicaId Replica { get; }

    public Term Term { get; }

    public BacklogSender Backlog { get; }

    /// <summary>The follower needs the entries after this index. It is 0 while that is unknown.</summary>
    public ulong Position { get; private set; }

    public bool IsLogKept => BacklogBytes <= _backlogBytesMax;

    /// <summary>A follower that is merely slow never delays clients, and is not awaited for long.</summary>
    public bool HasNeededCheckpoint => _checkpointBytes > 0;

    /// <summary>The rate to which the shard's writers must keep, if any.</summary>
    public double? WrittenBytesPerSecondMax => !_slowsWriters || IsStalled ? null : Math.Max(
        ThrottledBytesPerSecondMin,
        BytesPerSecond / 2 * Math.Min(1, (_backlogBytesMax - BacklogBytes) / (CheckpointBytesLeft + 1.0)));

    public CatchUpStatus Status => _outpaced ?? new CatchUpStatus
    {
        Progress = _furthest.Received + _furthest.Verified + _furthest.Log,
        BytesPerSecond = Meter.CopiedPerSecond,
        WrittenBytesPerSecond = WrittenBytesPerSecond,
        SecondsLeft = EstimateSeconds(),
        Limit = _isSilent ? CopyLimit.Interruption : IsVerifying ? CopyLimit.Verification
            : Meter.Seconds > 0 ? Meter.Limit : CopyLimit.Source,
        SlowsWriters = WrittenBytesPerSecondMax is not null,
    };

    private LogGrowth Growth => Group.Checkpoints.Growth;

    private long BacklogBytes => Growth.BytesAfter(Position);

    private long CheckpointBytesLeft => _copy is not { } copy ? 0
        : copy.TotalBytes > 0 ? copy.TotalBytes - copy.AcknowledgedBytes : Group.Machine.Store.LiveBytes;

    private bool IsVerifying => _copy is { TotalBytes: > 0 } && CheckpointBytesLeft == 0;

    private bool IsStalled => _isSilent || _lookMicros - _progressMicros > StallMicros;

    /// <summary>The log has a speed of its own, because it compresses differently and has to be applied.</summary>
    private CopyMeter Meter => _copy is null && _logMeter.Seconds >= MeasuredSecondsMin ? _logMeter : _checkpointMeter;

    private bool IsMeasured => Meter.Seconds >= MeasuredSecondsMin;

    private double BytesPerSecond => IsMeasured ? Meter.CopiedPerSecond : _allowance.BytesPerSecond;

    private double WrittenBytesPerSecond => IsMeasured ? Meter.WrittenPerSecond : Growth.BytesPerSecond;

    /// <param name="peer">What Raft knows about the follower.</param>
    /// <param name="entriesMax">How many entries the log's index has memory for.</param>
    public void Look(PeerProgress peer, long entriesMax)
    {
        _copy = _host.Snapshots.ProgressOf(Group, Replica);
        _isSilent = _host.NowMicros - peer.LastReplyMicros > 2_000L * _host.Options.Raft.ElectionTimeoutMs;
        Measure(peer);
        _backlogBytesMax = BacklogLimit(entriesMax);
        _allowance.Update(CheckpointBytesLeft + BacklogBytes);
        var (copied, written) = (BytesPerSecond, WrittenBytesPerSecond);
        var isFilling = HasNeededCheckpoint && BacklogBytes > _backlogBytesMax / 2;
        if (_allowance.IsRepair)
        {
            _slowsWriters |= isFilling
                || (HasNeededCheckpoint && Meter.IsWindowFull && written > WriteShareMax * copied);
        }
        else if ((Position > 0 && !IsLogKept) || (_copy is null && _logMeter.IsWindowFull && written > copied))
        {
            _outpaced = Status with { IsOutpaced = true };
        }
        else
        {
            _slowsWriters |= isFilling && IsMeasured && written < copied;
        }
    }

    private void Measure(PeerProgress peer)
    {
        var (copy, before) = (_copy.GetValueOrDefault(), _furthest);
        var position = Math.Max(Position, _copy is null ? peer.Reached.Value : copy.Index.Value);
        var logBytes = _copy is null && Position > 0 ? BacklogBytes - Growth.BytesAfter(position) : 0;
        var copiedBytes = logBytes + Math.Max(0, copy.AcknowledgedBytes - _receivedBytes);
        _furthest = (Math.Max(before.Received, copy.AcknowledgedBytes), Math.Max(before.Verified, copy.VerifiedBytes),
            before.Log + logBytes);
        if (_furthest != before || copiedBytes > 0)
            _progressMicros = _host.NowMicros;
        if (copiedBytes > 0 || !(IsStalled || IsVerifying || _copy is { TotalBytes: 0 }))
        {
            (_copy is null ? _logMeter : _checkpointMeter).Add(
                (_host.NowMicros - _lookMicros) / 1e6, copiedBytes, Growth.Bytes - _writtenBytes,
                _copy?.Limit ?? Backlog.Limit);
        }
        (Position, _receivedBytes) = (position, copy.AcknowledgedBytes);
        (_writtenBytes, _lookMicros) = (Growth.Bytes, _host.NowMicros);
        _checkpointBytes = Math.Max(_checkpointBytes, copy.TotalBytes);
    }

    private long BacklogLimit(long entriesMax)
    {
        var (least, backlog) = (_host.Options.LogHeldBytes, BacklogBytes);
        if (_lookMicros - _progressMicros > SnapshotSender.SilenceMicrosMax)
            return least;
        var room = Math.Max(4 * least, 2 * Math.Max(_checkpointBytes, Group.Machine.Store.LiveBytes)) - backlog;
        // The store may grow by as much as the log.
        while (room > 0 && !_host.Space.HasRoomFor(_host.Options.DiskReserveBytes + (2 * room)))
            room /= 2;
        var entries = (double)Group.Raft.AppliedIndex.Value - Math.Max(Position, Group.Checkpoints.CutPosition);
        var indexed = entries > 0 ? entriesMax / entries * backlog : double.PositiveInfinity;
        return Math.Max(least, room == 0 ? 0 : (long)Math.Min(backlog + room, indexed));
    }

    private double? EstimateSeconds()
    {
        var (copied, written) = (BytesPerSecond, WrittenBytesPerSecond);
        written = Math.Min(written, WrittenBytesPerSecondMax ?? written);
        if (written >= copied)
            return null;
        var unverified = Math.Max(0, Group.Machine.Store.LiveBytes - _copy?.VerifiedBytes ?? 0);
        var seconds = (CheckpointBytesLeft / copied) + (unverified / VerifiedBytesPerSecond);
        return seconds + (((Position > 0 ? BacklogBytes : 0) + (written * seconds)) / (copied - written));
    }
}
