using System.Text.Json;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Storage;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Control.Standby;

/// <summary>What a standby needs to continue a store. A checkpoint has it in place of the Raft configuration, and
/// with the term 0, so it does not change the content hash.</summary>
/// <param name="Timeline">The timeline in the repository.</param>
/// <param name="Shard">The id on the primary.</param>
/// <param name="Manifest">No earlier manifest has an entry that is still needed.</param>
internal sealed record ReplayPosition(int Timeline, int Shard, long Manifest)
{
    /// <inheritdoc cref="ReplayReport.UntilMs"/>
    public long UntilMs { get; init; }

    /// <inheritdoc cref="LogReplay.PartsIndex"/>
    public ulong PartsIndex { get; init; }

    /// <inheritdoc cref="LogReplay.Decisions"/>
    public long[] Decisions { get; init; } = [];

    /// <inheritdoc cref="ShardLifecycle.IsClosed"/>
    public bool IsClosed { get; init; }

    /// <inheritdoc cref="StandbyProgress.VerifiedMs"/>
    public long VerifiedMs { get; init; }
}

/// <summary>The store of an archived shard on one node of a standby. The repository is its log: all nodes apply the
/// same entries and reach the same content, and a restart continues from the last checkpoint. Used by one task at a
/// time.</summary>
internal sealed class ReplayedShard
{
    private const int HashesMax = 32_768;

    /// <summary>A snapshot is recorded at most about so many rounds after the entry at which it was taken.</summary>
    private const int HashedRounds = 30;

    private const int CheckpointRounds = 15;
    private const int IdleCheckpointRounds = 900;
    private const int EntriesPerTick = 64;
    private const int PurgeStepsMax = 256;

    /// <summary>Maintenance delays the replay, so it takes a few steps at a time, and more for many written bytes.
    /// </summary>
    private const int MaintenanceStepsMin = 4, BytesPerMaintenanceStep = 64 << 10;

    private readonly ReplayStores _stores;
    private readonly Queue<(ulong Index, ulong Hash, long AtMs)> _hashes = new();
    private ReplayPosition _position;
    private (ulong Index, long AtMs) _checkpoint;
    private long _partsManifest;
    private long _appliedBytes;
    private ulong _verifiedIndex;
    private long _unmaintainedBytes;
    private long _changedMs;
    private long _begunPurge;

    public ReplayedShard(
        ReplayStores stores, string directory, IKeyValueStore store, CheckpointState state, ReplayPosition position)
    {
        (_stores, Directory, _position) = (stores, directory, position);
        Replay = new LogReplay(new ShardStateMachine(store, state.ClockMs, 0, position.IsClosed), state.AppliedIndex);
        Replay.RememberDecisions(position.Decisions, state.ClockMs);
        Next = position.PartsIndex > 0 ? position.PartsIndex : state.AppliedIndex + 1;
        (_checkpoint, _verifiedIndex) = ((state.AppliedIndex, stores.MonotonicMs), state.AppliedIndex);
        _changedMs = stores.MonotonicMs;
    }

    public string Directory { get; }

    public LogReplay Replay { get; }

    public IKeyValueStore Store => Replay.Shard.Store;

    public (int Timeline, int Shard) Source => (_position.Timeline, _position.Shard);

    public long UntilMs => _position.UntilMs;

    public long Manifest => _position.Manifest;

    /// <summary>The entry that is needed next. After a restart, those of an unfinished large write come first.
    /// </summary>
    public ulong Next { get; private set; }

    /// <summary>Why the last replay has not reached its time, or null.</summary>
    public string? Problem { get; set; }

    /// <summary>The content is not the state of any entry, so the shard has to be loaded again.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Setting it abandons the one before.</summary>
    public EarlySplit? Split
    {
        get;
        set
        {
            field?.Detach();
            field = value;
        }
    }

    /// <summary>Is counted once the store has reached the time of a restore.</summary>
    public RestoredKeys? Keys { get; set; }

    /// <summary>The newest purge that is complete in this store. Any thread may read it.</summary>
    public long Purged { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>What purges have rewritten. Any thread may read it.</summary>
    public long RewrittenBytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Returns null if the store has no position, because it was never completely loaded.</summary>
    public static ReplayedShard? Open(ReplayStores stores, string directory)
    {
        var store = stores.Open(directory, out var state);
        return state is not { AppliedTerm: 0 } ? null : new(stores, directory, store, state,
            JsonSerializer.Deserialize(state.Configuration, StandbyJson.Default.ReplayPosition)!);
    }

    /// <summary>Returns a base whose log leads from this store to a time. There is none after a gap, or if the
    /// retention has deleted the entries. The time <see cref="long.MaxValue"/> stands for the shard's seal.</summary>
    public ShardBase? BaseFor(ArchivedShard archived, long timeMs) => IsBroken ? null : archived.Bases.LastOrDefault(
        each => each.Index <= Replay.Index && Replay.Index <= archived.LastIndex(each) && (timeMs == long.MaxValue
            ? archived.LastIndex(each) == archived.Index : timeMs <= archived.UntilMs(each)));

    public void Begin(ShardBase from, long decisionsSinceMs)
    {
        Replay.DecisionsSinceMs = decisionsSinceMs;
        // No snapshot lies between the parts of a write, so earlier ones have been abandoned.
        if (Next <= from.Index)
            Next = Replay.Index + 1;
        _position = _position with { Manifest = Math.Max(Manifest, from.FirstManifest ?? 0) };
    }

    /// <summary>Takes the entry <see cref="Next"/>. Returns false instead if it is later than the time.</summary>
    public bool TryApply(ReadOnlyMemory<byte> payload, long manifest, long untilMs)
    {
        if (manifest != Manifest)
            _position = _position with { Manifest = manifest };
        IsBroken = true;
        if (Next <= Replay.Index)
            Replay.Recall(Next, payload);
        else if (!Replay.TryApply(payload, untilMs))
            return IsBroken = false;
        IsBroken = false;
        _partsManifest = Replay.PartsIndex == Next ? manifest : _partsManifest;
        (_appliedBytes, _unmaintainedBytes) = (_appliedBytes + payload.Length, _unmaintainedBytes + payload.Length);
        if (Next++ == Replay.Index)
            RememberHash();
        if (Next % EntriesPerTick == 0)
            Store.Maintenance?.Tick(_stores.MonotonicMs);
        return true;
    }

    /// <param name="timeMs">All entries up to this time have been applied.</param>
    /// <param name="manifest">No earlier manifest has later entries.</param>
    public void Reach(long timeMs, long manifest) =>
        (_position, Problem) = (_position with { UntilMs = timeMs, Manifest = Math.Max(Manifest, manifest) }, null);

    /// <summary>Compares the content with each snapshot that the primary has taken at a recently applied entry.
    /// </summary>
    public void Verify(ArchivedShard archived)
    {
        foreach (var passed in archived.Bases.Where(each => each.Index > _verifiedIndex && each.Index <= Replay.Index))
        {
            _verifiedIndex = passed.Index;
            if (_hashes.FirstOrDefault(each => each.Index == passed.Index) is { Index: > 0 } own)
                Compare(passed, own.Hash);
        }
    }

    public void Compare(ShardBase snapshot, ulong hash)
    {
        if (IsBroken |= hash != snapshot.ContentHash)
        {
            throw new IOException($"the content hash at entry {snapshot.Index} is {hash:x16}, but the primary had "
                + $"{snapshot.ContentHash:x16}");
        }
        _position = _position with { VerifiedMs = _stores.WallMs };
    }

    /// <summary>Does the work that a replica's loop would do between entries, and writes a checkpoint if it is due.
    /// </summary>
    public void Maintain(bool mustBeDurable = false)
    {
        var (maintenance, nowMs) = (Store.Maintenance, _stores.MonotonicMs);
        var steps = mustBeDurable ? 0 : MaintenanceStepsMin + (_unmaintainedBytes / BytesPerMaintenanceStep);
        (_changedMs, _unmaintainedBytes) = (_unmaintainedBytes > 0 ? nowMs : _changedMs, 0);
        var isIdle = nowMs - _changedMs > CheckpointRounds * _stores.RoundMs;
        Split?.Continue(scanMs: 0);
        maintenance?.Tick(nowMs);
        for (; steps > 0 && maintenance?.HasWork(isIdle) == true; steps--)
            maintenance.RunStep(isIdle);
        if (Store.Damage is { } corruption)
        {
            IsBroken = true;
            throw corruption;
        }
        var stored = Math.Max(maintenance?.UncheckpointedBytes ?? 0, maintenance?.ReclaimableBytes ?? 0);
        var (bytes, hasChanged) = (Math.Max(stored, _appliedBytes), Replay.Index != _checkpoint.Index);
        var rounds = (_stores.MonotonicMs - _checkpoint.AtMs) / _stores.RoundMs;
        if (bytes >= _stores.CheckpointBytes || (hasChanged && mustBeDurable)
            || rounds >= (hasChanged || stored > 0 ? CheckpointRounds : IdleCheckpointRounds))
            Checkpoint();
    }

    /// <summary>Fills the children for an eighth of a round, during which the other shards wait.</summary>
    public void ContinueSplit(StandbyShard[] children, CancellationToken stop)
    {
        if (Split is not { IsUsable: true })
        {
            Split = null;
            Split = EarlySplit.TryBegin(_stores, Replay.Shard, children);
        }
        Split?.Continue(scanMs: _stores.RoundMs / 8, stop);
    }

    /// <summary>Takes the next steps of a purge, once the primary's deletions up to its start have been replayed.
    /// </summary>
    public void Purge(long id, long beganMs)
    {
        if (Purged >= id || UntilMs < beganMs)
            return;
        var store = Store.Maintenance;
        if (_begunPurge != id)
            store?.BeginPurge();
        _begunPurge = id;
        for (var step = 0; step < PurgeStepsMax && store?.PollPurge() == PurgeStage.Rewriting; step++)
            RewrittenBytes += store.RunPurgeStep();
        var stage = store?.PollPurge() ?? PurgeStage.Done;
        if (stage == PurgeStage.AwaitsCheckpoint && Store.Damage is null)
            Checkpoint();
        if (stage == PurgeStage.Done)
            Purged = id;
    }

    public void Checkpoint()
    {
        _stores.RequireRoom(0, DiskUse.Checkpoint);
        var isRecalling = Next <= Replay.Index && Replay.PartsIndex == 0;
        var position = _position with
        {
            Manifest = Replay.PartsIndex > 0 ? _partsManifest : Manifest,
            PartsIndex = isRecalling ? Next : Replay.PartsIndex,
            Decisions = [.. Replay.Decisions],
            IsClosed = Replay.Shard.Lifecycle.IsClosed,
        };
        var json = JsonSerializer.SerializeToUtf8Bytes(position, StandbyJson.Default.ReplayPosition);
        IsBroken = true;
        Store.WriteCheckpoint(new CheckpointState(Replay.Index, AppliedTerm: 0, json, Replay.Shard.ClockMs));
        (IsBroken, _checkpoint, _appliedBytes) = (false, (Replay.Index, _stores.MonotonicMs), 0);
    }

    /// <param name="id">The shard's id on the standby.</param>
    /// <param name="promotedMs">The time of a promotion, or 0.</param>
    public ReplayReport Report(int id, long promotedMs) => new(id, IsBroken ? 0 : UntilMs)
    {
        Bytes = Store.LiveBytes,
        VerifiedMs = _position.VerifiedMs,
        Problem = Problem,
        Final = promotedMs == 0 || UntilMs != promotedMs || IsBroken || _checkpoint.Index != Replay.Index ? null : new(
            Replay.Index, Replay.Shard.ClockMs, Store.ContentHash,
            [.. Replay.Shard.Intents.All.Where(intent => !intent.IsDecision).Select(intent => intent.Id)],
            [.. Replay.Decisions])
        {
            Keys = Keys,
        },
    };

    private void RememberHash()
    {
        var nowMs = _stores.MonotonicMs;
        while (_hashes.TryPeek(out var oldest)
            && (_hashes.Count >= HashesMax || nowMs - oldest.AtMs > HashedRounds * _stores.RoundMs))
            _hashes.Dequeue();
        _hashes.Enqueue((Replay.Index, Store.ContentHash, nowMs));
    }
}
