namespace ShardStore.Raft;

/// <summary>One view over the durable log (read through <see cref="ILogReader"/>) and the tail that is not durable
/// yet, with the commit and apply cursors.
/// Invariants: applied &lt;= handed out &lt;= min(commit, durable); commit &lt;= last; durable &lt;= last.</summary>
internal sealed class RaftLog
{
    private readonly ILogReader _stable;
    private readonly UnstableLog _unstable = new();

    // Every durable entry from here on is of one term: most questions are about these, and the stable log is shared
    // with other groups. May reach back beyond what was compacted away.
    private (LogIndex From, Term Term) _newest;

    public RaftLog(ILogReader stable, LogIndex applied, LogIndex commitHint)
    {
        _stable = stable;
        Durable = stable.LastIndex;
        _newest.From = Durable.Next;
        LastMembership = Durable;
        Invariant.Check(stable.FirstIndex <= applied.Next, "the log reaches back to the recovered checkpoint");
        Invariant.Check(applied <= Durable, "the recovered checkpoint lies within the durable log");
        Applied = applied;
        HandedOut = applied;
        LogIndex hinted = commitHint < Durable ? commitHint : Durable;
        Commit = hinted > applied ? hinted : applied;
    }

    public LogIndex Commit { get; private set; }

    public LogIndex Applied { get; private set; }

    /// <summary>Last index given out for apply.</summary>
    public LogIndex HandedOut { get; private set; }

    /// <summary>Last index that is on stable storage here (or inside <see cref="PendingBase"/>).</summary>
    public LogIndex Durable { get; private set; }

    /// <summary>An installed checkpoint that the durable log does not start from yet.</summary>
    public SnapshotPoint? PendingBase { get; private set; }

    /// <summary>No entry behind this index changes the membership.</summary>
    public LogIndex LastMembership { get; private set; }

    public LogIndex FirstIndex => PendingBase is { } point ? point.Index.Next : _stable.FirstIndex;

    public LogIndex LastIndex => new(Durable.Value + (ulong)_unstable.Count);

    public Term LastTerm
    {
        get
        {
            if (_unstable.Count > 0)
            {
                return _unstable.Last.Term;
            }

            Invariant.Check(TryGetTerm(LastIndex, out Term term), "the term of the last entry is known");
            return term;
        }
    }

    public bool HasCommitted => PendingBase is null && HandedOut < LastToApply;

    private LogIndex LastToApply => Commit < Durable ? Commit : Durable;

    /// <summary>False when the index is beyond the end, or compacted away and forgotten: such an index never matches.
    /// </summary>
    public bool TryGetTerm(LogIndex index, out Term term)
    {
        term = default;
        if (index > Durable)
        {
            bool isHeld = index <= LastIndex;
            term = isHeld ? _unstable[Offset(index)].Term : default;
            return isHeld;
        }

        if (index >= _newest.From)
        {
            term = _newest.Term;
            return true;
        }

        return PendingBase is null && _stable.TryGetTerm(index, out term);
    }

    public bool Matches(LogIndex index, Term term) => TryGetTerm(index, out Term held) && held == term;

    /// <summary>Raft §5.4.1: the later last term wins, then the longer log.</summary>
    public bool IsUpToDate(LogIndex lastIndex, Term lastTerm) =>
        lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= LastIndex);

    /// <summary>Largest index up to <paramref name="index"/> whose term is at most <paramref name="term"/>: nothing
    /// between it and index can match a log that has <paramref name="term"/> at index. Skips a term a round trip.
    /// </summary>
    public (LogIndex Index, Term Term) LastNotAfter(LogIndex index, Term term)
    {
        for (; index.Value > 0; index = index.Previous)
        {
            if (!TryGetTerm(index, out Term held))
            {
                return (index, default);
            }

            if (held <= term)
            {
                return (index, held);
            }
        }

        return default;
    }

    /// <summary>A leader's own entry: never conflicts.</summary>
    public LogIndex AppendOwn(Term term, EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        LogIndex index = LastIndex.Next;
        Add(new LogEntry(index, term, kind, payload));
        return index;
    }

    /// <summary>Adds what is new among a leader's entries, dropping what conflicts with them. Returns the first index
    /// dropped, or 0. The entry before the first must match already.</summary>
    public LogIndex AppendFromLeader(ReadOnlySpan<LogEntry> entries)
    {
        int first = 0;
        while (first < entries.Length && Matches(entries[first].Index, entries[first].Term))
        {
            first++;
        }

        if (first == entries.Length)
        {
            return default;
        }

        LogIndex from = entries[first].Index;
        LogIndex dropped = from <= LastIndex ? from : default;
        if (dropped.Value > 0)
        {
            Truncate(from);
        }

        foreach (LogEntry entry in entries[first..])
        {
            Invariant.Check(entry.Index == LastIndex.Next, "a leader's entries have no gap");
            Add(entry);
        }

        return dropped;
    }

    public bool TryCommitTo(LogIndex index)
    {
        if (index <= Commit)
        {
            return false;
        }

        Invariant.Check(index <= LastIndex, "nothing is committed beyond the log: has this replica lost entries?");
        Commit = index;
        return true;
    }

    /// <summary>Adds entries from an index on, stopping after <paramref name="bytesMax"/> but never before the first;
    /// adds none when they are compacted away.</summary>
    public void Read(LogIndex from, LogIndex to, long bytesMax, List<LogEntry> into)
    {
        if (PendingBase is { } point && from <= point.Index)
        {
            return;
        }

        int before = into.Count;
        if (from <= Durable)
        {
            LogIndex stableTo = to < Durable ? to : Durable;
            int read = _stable.Read(from, stableTo, bytesMax, into);
            if ((ulong)read != stableTo.Value - from.Value + 1)
            {
                return;
            }

            for (int at = before; at < into.Count; at++)
            {
                bytesMax -= into[at].Payload.Length;
            }

            from = stableTo.Next;
        }

        for (; from <= to; from = from.Next)
        {
            LogEntry entry = _unstable[Offset(from)];
            bytesMax -= entry.Payload.Length;
            if (bytesMax < 0 && into.Count > before)
            {
                return;
            }

            into.Add(entry);
        }
    }

    public bool HasNewEntries(long unsyncedBytesMax) => _unstable.HasNew(unsyncedBytesMax);

    /// <summary>The last entry that is durable, is being made durable, or goes with the next Ready.</summary>
    public LogIndex LastWithin(long unsyncedBytesMax) =>
        new(Durable.Value + (ulong)_unstable.CountWithin(unsyncedBytesMax));

    public void HandOutEntries(List<LogEntry> into, long unsyncedBytesMax = long.MaxValue) =>
        _unstable.HandOut(into, unsyncedBytesMax);

    public void HandOutCommitted(List<LogEntry> into, long bytesMax)
    {
        Read(HandedOut.Next, LastToApply, bytesMax, into);
        if (into.Count > 0)
        {
            Invariant.Check(into[0].Index == HandedOut.Next, "apply order has no gap");
            HandedOut = into[^1].Index;
        }
    }

    public void MarkApplied(LogIndex index)
    {
        Invariant.Check(index <= HandedOut, "only entries that were handed out are applied");
        Applied = index > Applied ? index : Applied;
    }

    public void MarkDurable(LogIndex index)
    {
        if (index > Durable)
        {
            int count = (int)(index.Value - Durable.Value);
            NoteTerms(count);
            _unstable.DropFirst(count);
            Durable = index;
        }
    }

    /// <summary>Replaces the whole log by a checkpoint's end; the state machine is the checkpoint's from now on.
    /// </summary>
    public void Restore(SnapshotPoint point)
    {
        Invariant.Check(point.Index > Commit, "a checkpoint only moves a log forward");
        _unstable.Keep(0);
        PendingBase = point;
        Durable = point.Index;
        _newest = (point.Index, point.Term);
        Commit = point.Index;
        HandedOut = point.Index;
        Applied = point.Index;
    }

    public void MarkBaseDurable(LogIndex index)
    {
        if (PendingBase is { } point && point.Index == index)
        {
            PendingBase = null;
        }
    }

    private void Add(in LogEntry entry)
    {
        _unstable.Add(entry);
        LastMembership = entry.Kind == EntryKind.Membership ? entry.Index : LastMembership;
    }

    private void NoteTerms(int count)
    {
        Term last = _unstable[count - 1].Term;
        int first = count - 1;
        while (first > 0 && _unstable[first - 1].Term == last)
        {
            first--;
        }

        bool goesOn = first == 0 && _newest.Term == last && _newest.From <= Durable.Next;
        _newest = goesOn ? _newest : (_unstable[first].Index, last);
    }

    private void Truncate(LogIndex from)
    {
        Invariant.Check(from > Commit, "a committed entry is never overwritten");
        if (from > Durable)
        {
            _unstable.Keep(Offset(from));
            return;
        }

        _unstable.Keep(0);
        Durable = from.Previous;
    }

    private int Offset(LogIndex index) => (int)(index.Value - Durable.Value - 1);
}
