using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Decides when a group's store is checkpointed and then cuts the log behind it. A tail is kept so that a
/// follower that was away for a moment needs no snapshot.</summary>
public sealed class GroupCheckpoints(ReplicaHost host, ReplicaGroup group, LogIndex recovered, Term recoveredTerm)
{
    /// <summary>On a nearly full disk a shard is checkpointed after so much already: that frees the log behind it.
    /// </summary>
    private const long LowSpaceBytes = 1L << 20;

    /// <summary>Log kept then behind a checkpoint.</summary>
    private const ulong LowSpaceTailEntries = 50;

    /// <summary>A group that is never idle is treated as idle once in this many idle periods.</summary>
    private const int IdlePeriodsMax = 10;

    /// <summary>The log tail may reach this fraction of the live data. It saves sending all of that data.</summary>
    private const int TailDivisor = 8;
    private const long CutRetryMicros = 1_000_000;

    private LogIndex _checkpointed = recovered;
    private Term _appliedTerm = recoveredTerm;
    private long _bytesSince;
    private long _entriesSince;
    private long _bytesTotal;
    private ulong _givenUp;
    private bool _running;
    private bool _wanted;
    private bool _isDue;
    private long _storeBytes;
    private bool _hasApplied;
    private long _appliedMicros = host.NowMicros;
    private long _begunMicros = host.NowMicros;
    private ulong _cutWanted;
    private long _nextCutMicros;
    private long _nextLookMicros;

    /// <summary>Newest durable checkpoint's index, 0 when there is none.</summary>
    public LogIndex Checkpointed => _checkpointed;

    /// <summary>Where a checkpoint would stand now. It never falls between the parts of a large entry.</summary>
    public LogIndex Applied { get; private set; } = recovered;

    public bool IsRunning => _running;

    /// <summary>The size of all entries that were applied since the node started.</summary>
    public long AppliedBytes => _bytesTotal;

    internal LogGrowth Growth { get; } = new(host.Options.LagBytesMax / 4, recovered.Value, host.NowMicros);

    /// <summary>While this is positive, only <see cref="TryBeginNow"/> starts a checkpoint.</summary>
    public int Holds { get; set; }

    /// <summary>A checkpoint is in progress, or waits for its turn.</summary>
    public bool HasWork => _running || _wanted || _isDue;

    /// <summary>What the next checkpoint saves a restart from replaying, has to write, or frees on disk, whichever is
    /// the most. Unit: bytes.</summary>
    public long PendingBytes => Math.Max(_bytesSince, _storeBytes);

    /// <summary>No entry has been applied for a while.</summary>
    public bool IsIdle { get; private set; }

    /// <summary>So much was applied since the newest checkpoint that who is sent a copy had better get a newer one:
    /// what follows a copy comes entry by entry, which takes many times as long.</summary>
    public bool IsOutdated => _running
        || _bytesSince > Math.Max(host.Options.CheckpointBytes, group.Machine.Store.LiveBytes) / 16;

    /// <summary>Entries up to here are cut from the log, or are about to be: a checkpoint that is older is of no use to
    /// this replica.</summary>
    public ulong CutPosition { get; private set; } = host.Log.Base(group.Id).Position;

    public void OnApplied(in LogEntry entry, bool isComplete)
    {
        if (isComplete)
            (Applied, _appliedTerm) = (entry.Index, entry.Term);
        _bytesSince += entry.Payload.Length;
        _bytesTotal += entry.Payload.Length;
        _entriesSince++;
        _hasApplied = true;
    }

    public void OnSnapshotInstalled(LogIndex index, Term term)
    {
        _checkpointed = Applied = index;
        _appliedTerm = term;
        _bytesSince = 0;
        _entriesSince = 0;
        CutPosition = index.Value;
        OnStopped();
    }

    /// <summary>The store was replaced by one whose durable checkpoint is older than what is applied.</summary>
    public void OnStoreReplaced(LogIndex checkpoint)
    {
        _checkpointed = checkpoint;
        OnStopped();
        // Soon anew: until then a start replays more than usual.
        _wanted = true;
    }

    /// <summary>The group is gone; a checkpoint under way no longer counts against the others.</summary>
    public void OnStopped()
    {
        if (_running)
            host.CheckpointSlots.Release();
        _running = false;
        // The checkpoint that allowed this cut may have gone with its store.
        _cutWanted = 0;
    }

    /// <summary>Asks for a checkpoint soon, whatever the policy says: a snapshot is wanted and there is none.</summary>
    public void Want() => _wanted = true;

    /// <summary>Starts a checkpoint at <see cref="Applied"/> without waiting for those of other groups, unless the
    /// newest one is there already.</summary>
    public bool TryBeginNow()
    {
        if (_running || group.Applier.IsBusy || group.Applier.IsInterleaving)
            return false;
        if (Applied == _checkpointed)
            return true;
        if (HasRoom)
            Begin(isUrgent: true);
        host.MarkDirty(group);
        return _running;
    }

    /// <summary>Entries up to there cannot be read any more: they are cut away behind a checkpoint, whoever may still
    /// need them. Said again for as long as they are there.</summary>
    public void GiveUpThrough(ulong position)
    {
        _givenUp = Math.Max(_givenUp, position);
        if (_checkpointed.Value >= position)
            Cut(position);
        else if (!_running)
            _wanted = true;
    }

    /// <summary>Cuts the log up to an entry as soon as no follower and no backup needs it, and asks for the checkpoint
    /// that this takes. Must be repeated until the cut is durable.</summary>
    public void CutThrough(ulong position)
    {
        if (_checkpointed.Value >= position)
            Cut(CutFor(position));
        else if (!_running)
            _wanted = true;
    }

    /// <summary>Called at each tick.</summary>
    public void Poll(long nowMicros)
    {
        if (_hasApplied)
            (_appliedMicros, _hasApplied) = (nowMicros, false);
        IsIdle = nowMicros - _appliedMicros >= IdleMicros;
        // A closed shard has only a part of its content, which the log cannot complete.
        if (group.Applier.IsBusy || group.IsClosed || (!HasWork && nowMicros < _nextLookMicros))
            return;
        _nextLookMicros = nowMicros + host.Options.InspectionMicros;
        if (_running)
            PollRunning();
        BeginIfDue(nowMicros);
        if (_cutWanted > CutPosition && nowMicros >= _nextCutMicros && host.Damage.IsSound(group))
            CutAsWanted();
    }

    /// <summary>The store must not be in use in the background.</summary>
    public void BeginIfDue(long nowMicros)
    {
        MeasureStore();
        _isDue = !_running && IsDue(nowMicros);
        if (!_running && (_wanted || _isDue) && Holds == 0 && HasRoom && !group.IsBroken)
            Begin(isUrgent: false);
    }

    /// <summary>After the loop's last turn: whether a checkpoint is possible, and would shorten the next start.
    /// </summary>
    public bool NeedsFinal()
    {
        if (group.Applier.IsBusy || group.IsBroken || group.IsClosed || !host.Damage.IsSound(group))
            return false;
        MeasureStore();
        return !_running && PendingBytes >= host.Replay.SmallestBytes && HasRoom && HasChanged;
    }

    /// <summary>Starts that checkpoint. Closing the store waits for it.</summary>
    public void BeginFinal() => TryBeginInStore();

    private long IdleMicros => host.Options.IdleMs * 1000L;

    /// <summary>A checkpoint that runs out of space in the middle ends the store, and with it the node. Stores claim
    /// the space for their pages as they write them. If something else has taken that space, a checkpoint that fits
    /// twice still runs, because it may free enough for the others.</summary>
    internal bool HasRoom => host.Space.HasRoomFor(ManifestBytes, DiskUse.Checkpoint) || host.Space.FreeBytes
        >= 2 * ((group.Machine.Store.Maintenance?.UnwrittenBytes ?? _bytesSince) + ManifestBytes + LowSpaceBytes);

    /// <summary>A generous estimate. A manifest has a checksum for each page.</summary>
    private long ManifestBytes => LowSpaceBytes + (group.Machine.Store.LiveBytes >> 14);

    /// <summary>What the node's groups have yet to write could reach into the reserve. If they waited for that, their
    /// checkpoints might no longer fit, and then nothing would free the log.</summary>
    private bool IsSpaceScarce => host.Space.IsLow || !host.Space.HasRoomFor(
        host.Options.DiskReserveBytes + (2 * Math.Max(host.Replay.PendingBytes, PendingBytes)));

    /// <summary>Compaction changes the store's files without any entry.</summary>
    private bool HasChanged => Applied > _checkpointed || (Applied == _checkpointed && _storeBytes > 0);

    /// <summary>Nobody can need the tail of such a shard's log. The metadata's log is also read by other nodes.
    /// </summary>
    private bool IsOnlyReplica => group.Shard is not null
        && group.Raft.Configuration is { Voters.Length: 1, Learners.IsEmpty: true, IsJoint: false };

    private bool IsDue(long nowMicros)
    {
        var bytes = PendingBytes;
        if (bytes >= host.Options.CheckpointBytes || (bytes >= LowSpaceBytes && IsSpaceScarce)
            || _entriesSince >= host.Options.CheckpointEntries || host.Replay.IsExceededBy(bytes))
            return true;
        return bytes >= host.Replay.RestingBytes
            && nowMicros - _begunMicros >= (IsIdle ? IdleMicros : IdlePeriodsMax * IdleMicros);
    }

    private void MeasureStore() => _storeBytes = group.Machine.Store.Maintenance is { } store
        ? Math.Max(store.UncheckpointedBytes, store.ReclaimableBytes)
        : 0;

    private void Begin(bool isUrgent)
    {
        if (!HasChanged)
        {
            // Writes between the parts of a large entry count as a change only after its last part.
            _wanted &= group.Applier.IsInterleaving;
            return;
        }
        if (!host.CheckpointSlots.TryTake(isUrgent))
            return;
        if (!TryBeginInStore())
        {
            host.CheckpointSlots.Release();
            return;
        }
        // Recovery discards a corrupt last batch of the log as torn, so that batch must not hold the checkpoint's last
        // entry.
        if (IsIdle)
            group.RewriteState();
        _running = true;
        _wanted = false;
        _begunMicros = host.NowMicros;
        _bytesSince = _entriesSince = _storeBytes = 0;
    }

    private bool TryBeginInStore()
    {
        if (group.Applier.IsInterleaving)
            return false;
        var configuration = ConfigurationCodec.Encode(group.Raft.Configuration);
        var state = new CheckpointState(Applied.Value, _appliedTerm.Value, configuration, group.Machine.ClockMs);
        return group.Machine.Store.TryBeginCheckpoint(state);
    }

    private void OnDurable(CheckpointState done)
    {
        _running = false;
        host.CheckpointSlots.Release();
        _checkpointed = new LogIndex(done.AppliedIndex);
        var keep = IsOnlyReplica ? 0 : host.Space.IsLow ? LowSpaceTailEntries : host.Options.LogTailEntries;
        var keepBytes = Math.Max(host.Replay.TailBytes, group.Machine.Store.LiveBytes / TailDivisor);
        _cutWanted = host.Log.StartOfTail(
            group.Id, done.AppliedIndex - Math.Min(keep, done.AppliedIndex), done.AppliedIndex, keepBytes);
        CutAsWanted();
        if (_givenUp > 0 && _givenUp <= done.AppliedIndex)
            Cut(_givenUp);
    }

    private void PollRunning()
    {
        try
        {
            if (group.Machine.Store.PollCheckpoint() is { } done)
                OnDurable(done);
        }
        catch (StorageCorruptException damage)
        {
            // The checkpoint before stands; a new one comes with the copy that replaces the store.
            OnStopped();
            host.Damage.Report(group, damage);
        }
    }

    /// <summary>Repeated until nothing holds the log back, because the next checkpoint may be far off.</summary>
    private void CutAsWanted()
    {
        _nextCutMicros = host.NowMicros + CutRetryMicros;
        Cut(CutFor(_cutWanted));
    }

    private void Cut(ulong position)
    {
        // A base that is on its way to the log already, as an installed checkpoint's, must not be moved back.
        if (position <= CutPosition || !host.Log.TryGetTag(group.Id, position, out var tag))
            return;
        host.Pump.Batch.SetBase(group.Id, position, tag);
        CutPosition = position;
        Growth.ForgetThrough(position);
    }

    /// <summary>Keeps what followers, the continuous backup and a repair of this replica still need.</summary>
    private ulong CutFor(ulong cut)
    {
        cut = Math.Min(cut, host.Lagging.CutLimit(group));
        if (group.Shard is { } shard)
            cut = Math.Min(cut, host.Archive.CutLimit(shard.ShardId));
        // A copy that is on its way to this replica is brought up to date from here on.
        return host.Snapshots.IndexComingTo(group) is { } coming ? Math.Min(cut, coming.Value) : cut;
    }
}

/// <summary>Bounds the checkpoints that are written at the same time: all loops of a node share one disk. Any thread.
/// </summary>
public sealed class CheckpointSlots(int max)
{
    private int _taken;

    public bool TryTake(bool isUrgent = false)
    {
        if (Interlocked.Increment(ref _taken) <= max || isUrgent)
            return true;
        Release();
        return false;
    }

    public void Release() => Interlocked.Decrement(ref _taken);
}
