using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;
using ShardStore.Resp;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Keeps requests away from the keys of transactions across shards. An <see cref="Intent"/> blocks reads and
/// writes, and on the leader it does so from the moment at which it is proposed. Before that, a reservation blocks only
/// writes. Reservations prevent retries but are not needed for safety, so they stay in memory, expire, and are ignored
/// by older transactions. Preparing never waits for a lock, so there is no deadlock. Owned by the loop.</summary>
internal sealed class ShardLocks(IShardLoop loop, ReplicaGroup group, Action activate)
{
    private const int SlotGroups = 64;

    /// <summary>Whoever needs a shard without intents repeats its request within this time.</summary>
    private const long DrainMicros = 1_000_000;

    /// <summary>A pause ends after this time even if the backup client has failed.</summary>
    private const long PauseMicrosMax = 2_000_000;

    private readonly List<Reservation> _reservations = [];

    // About the index of the last write to each group of slots. It is null until the first transaction.
    private ulong[]? _written;
    private long _drainsUntilMicros;
    private long _pausesUntilMicros;
    private (Term Term, LogIndex Index) _lastWrite;
    private (Intent[] Intents, bool IsReady, bool AcceptsWrites) _seen;

    /// <summary>A step's entry must not be earlier than its sender, which may have seen keys expire.</summary>
    public long TimeMsMin { get; private set; }

    public int ReservationCount => _reservations.Count;

    /// <summary>The last entry of this term with a write of the kind that a pause delays.</summary>
    public LogIndex LastWrite => _lastWrite.Term == group.Raft.Term ? _lastWrite.Index : default;

    public bool IsPaused => _pausesUntilMicros != 0 && loop.NowMicros < _pausesUntilMicros;

    private ShardIntents Intents => group.Shard!.Commands.Intents;

    private bool IsDraining => _drainsUntilMicros != 0 && loop.NowMicros < _drainsUntilMicros;

    /// <summary>A lock may have ended since the last <see cref="TakeChange"/>.</summary>
    public bool HasChanged => _seen != (Intents.All, group.IsReadyLeader, group.AcceptsWrites);

    public bool TakeChange()
    {
        RemoveEnded();
        var hasChanged = HasChanged;
        _seen = (Intents.All, group.IsReadyLeader, group.AcceptsWrites);
        return hasChanged;
    }

    /// <summary>Makes the waiting requests check their locks and deadlines again.</summary>
    public void Poll()
    {
        RemoveEnded();
        (_seen, _drainsUntilMicros) = (default, IsDraining ? _drainsUntilMicros : 0);
    }

    /// <summary>Keeps new transactions away for a moment, and returns whether all earlier ones have ended.</summary>
    public bool TryDrain()
    {
        RemoveEnded();
        var isDrained = Intents.All.Length == 0 && !_reservations.Exists(static each => each.IsPrepared);
        _drainsUntilMicros = isDrained ? 0 : loop.NowMicros + DrainMicros;
        return isDrained;
    }

    /// <summary>Delays all writes, except those that end a prepared transaction.</summary>
    public void PauseWrites() => _pausesUntilMicros = loop.NowMicros + PauseMicrosMax;

    public void ResumeWrites()
    {
        _pausesUntilMicros = 0;
        NoteChange();
    }

    /// <summary>Returns false if the request has to wait, or if it is a step that has to fail.</summary>
    public bool Admits(ClientRequest request)
    {
        if (group.Raft.Role != RaftRole.Leader)
            return !Intents.Blocks(request);
        RemoveEnded();
        if (request.Spec is TransactionStep step)
            return step.Kind > StepKind.Prepare || Admits(request, step.Kind, Claim.Of(request.Arguments.List));
        if (request.Spec.Name == SnapshotCommands.PauseAndBegin)
            PauseWrites();
        else if (request.Spec.Name == SnapshotCommands.Resume)
            ResumeWrites();
        if (request.IsWrite && IsPaused)
            return false;
        if ((Intents.All.Length + _reservations.Count > 0 || IsDraining) && IsBlocked(request))
            return false;
        if (_written is not null && request.IsWrite)
        {
            var groups = request.Spec.HasSingleKey ? _written.AsSpan(request.Slot % SlotGroups, 1) : _written;
            groups.Fill(group.Raft.LastIndex.Value + 1);
        }
        return true;
    }

    /// <summary>A prepare step is on its way into the log, so no request for its keys may follow it there.</summary>
    public void OnStarted(ClientRequest request)
    {
        if (request.Spec is not TransactionStep { IsWrite: true } step)
            return;
        TimeMsMin = Math.Max(TimeMsMin, step.SentAtMs(request.Arguments.List));
        if (step.Kind != StepKind.Prepare)
            return;
        var claim = Claim.Of(request.Arguments.List);
        Release(claim);
        Reserve(request, claim).Prepare = request;
    }

    /// <summary>The index is 0 if the entry was refused.</summary>
    public void OnProposed(ClientBatch batch, LogIndex index)
    {
        if (index != default && batch.Requests.Exists(
            static request => request is { IsWrite: true, Spec: not TransactionStep { Kind: > StepKind.Prepare } }))
            _lastWrite = (group.Raft.Term, index);
        foreach (var reservation in _reservations)
        {
            if (reservation is { Prepare: { } prepare, Index: null } && batch.Requests.Contains(prepare))
                reservation.Index = index;
        }
    }

    private bool IsBlocked(ClientRequest request)
    {
        if (ShardCommands.MayFlush(request.Spec, request.Arguments.List) && !TryDrain())
            return true;
        foreach (var reservation in _reservations)
        {
            // The transaction may be waiting for a key that the write's group holds in another shard.
            var yields = request.IsWrite && request.Ticket.Group == 0;
            if (((yields && reservation.BlocksWrites) || reservation.IsPrepared) && reservation.Keys.Overlaps(request))
                return true;
        }
        return Intents.Blocks(request);
    }

    private bool Admits(ClientRequest step, StepKind kind, Claim claim)
    {
        if (claim.HeldId != 0)
            return AdmitsHolder(step, kind, claim);
        var reserves = claim.Owner != 0 && kind != StepKind.Check;
        if (kind == StepKind.Check)
            Release(claim);
        if (reserves && (IsPaused || (IsDraining && Find(claim) is null)))
            return false;
        // A whole shard might never be free unless the younger transactions wait.
        if (kind == StepKind.Fetch && reserves && claim.HasAllKeys
            && Find(claim) is not { Keys.HasAll: true, BlocksWrites: true })
            Reserve(step, claim).BlocksWrites = false;
        if (Intents.Blocks(step) || (claim.HasAllKeys && Intents.AnyHolder() is not null)
            || _reservations.Exists(other => (other.IsPrepared || (reserves && other.Owner < claim.Owner))
                && (claim.HasAllKeys || other.Keys.Overlaps(step))))
            return false;
        if (kind != StepKind.Fetch || !reserves)
            return true;
        // Most listings survive concurrent writes, so a whole shard stops for one only after it has failed.
        Reserve(step, claim).BlocksWrites = !claim.HasAllKeys || claim.HoldMs > Claim.FirstHoldMs;
        _written ??= new ulong[SlotGroups];
        // The prepare step would fail if a write that is already in the log changed a key.
        for (var i = TransactionStep.FirstKey; i < step.Arguments.Count; i++)
            step.Queued.NeedsLog |=
                _written[HashSlot.Of(step.Arguments[i]) % SlotGroups] > group.Raft.AppliedIndex.Value;
        return true;
    }

    /// <summary>A transaction that has intents ignores reservations, since others may be waiting for it to end.
    /// </summary>
    private bool AdmitsHolder(ClientRequest step, StepKind kind, Claim claim) =>
        (kind != StepKind.Prepare || Intents.IsHeldBy(claim.HeldId) || !(IsPaused || IsDraining))
        && !Intents.Blocks(step, claim.HeldId) && !(claim.HasAllKeys && Intents.HasHolderOtherThan(claim.HeldId))
        && !_reservations.Exists(other => other.IsPrepared && other.Owner != claim.Owner
            && (claim.HasAllKeys || other.Keys.Overlaps(step)));

    private void NoteChange()
    {
        _seen = default;
        activate();
    }

    private Reservation? Find(Claim claim) => _reservations.Find(each => each.Owner == claim.Owner && !each.IsPrepared);

    private Reservation Reserve(ClientRequest step, Claim claim)
    {
        if (Find(claim) is not { } reservation)
            _reservations.Add(reservation = new Reservation(claim.Owner, group.Raft.Term));
        reservation.UntilMicros = loop.NowMicros + (claim.HoldMs * 1000L);
        reservation.Keys.HasAll |= claim.HasAllKeys;
        for (var i = TransactionStep.FirstKey; i < step.Arguments.Count; i++)
            reservation.Keys.Add(step.Arguments[i]);
        return reservation;
    }

    private void Release(Claim claim)
    {
        if (Find(claim) is { } reservation && _reservations.Remove(reservation))
            NoteChange();
    }

    private void RemoveEnded()
    {
        for (var i = _reservations.Count - 1; i >= 0; i--)
        {
            var each = _reservations[i];
            var hasEnded = each.IsPrepared ? each.Index <= group.Raft.AppliedIndex : loop.NowMicros > each.UntilMicros;
            if (!hasEnded && each.Term == group.Raft.Term)
                continue;
            _reservations.RemoveAt(i);
            NoteChange();
        }
    }

    private sealed class Reservation(long owner, Term term)
    {
        public long Owner => owner;

        public Term Term => term;

        public KeySet Keys { get; } = new();

        public long UntilMicros { get; set; }

        /// <summary>Otherwise, it delays only younger transactions.</summary>
        public bool BlocksWrites { get; set; }

        public ClientRequest? Prepare { get; set; }

        /// <summary>The intent takes over once this entry is applied.</summary>
        public LogIndex? Index { get; set; }

        public bool IsPrepared => Prepare is not null;
    }
}
