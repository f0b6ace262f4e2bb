namespace ShardStore.Raft;

/// <summary>Gathers what a replica has to say into numbered Readies, and takes note when they are durable.</summary>
internal sealed class ReadyBuilder(Replica replica, MembershipDriver membership)
{
    private const ulong CommitLagMax = 1000;

    private ulong _number;

    /// <summary>An installed checkpoint that the log has yet to be restarted from.</summary>
    public bool IsBaseDue { get; set; }

    public bool HasAny => IsBaseDue || replica.Outbox.HasAny || replica.Log.HasNewEntries(replica.UnsyncedBytesMax)
        || HasCommitted || IsHardStateNew || replica.ReadResults.Count > 0 || replica.Events.Count > 0
        || replica.SnapshotsWanted.Count > 0;

    private bool HasCommitted => replica.Log.HasCommitted && !replica.HoldsCommitted && !replica.IsConfigurationLost;

    private bool IsHardStateNew =>
        replica.Ledger.HandedOut.Term != replica.Term || replica.Ledger.HandedOut.Vote != replica.Vote;

    public void Build(Ready ready)
    {
        ready.Clear();
        ready.Number = ++_number;
        AddWrites(ready);
        replica.Outbox.MoveInto(ready);
        if (ready.MustPersist)
        {
            replica.Ledger.Add(ready);
        }

        AddCommitted(ready);
        Drain(replica.ReadResults, ready.Reads);
        Drain(replica.SnapshotsWanted, ready.SnapshotsWanted);
        Drain(replica.Events, ready.Events);
    }

    public void OnPersisted(ulong number)
    {
        replica.Ledger.OnPersisted(number, replica.Log);
        replica.Outbox.OnPersisted(number, replica.Term);
    }

    private void AddWrites(Ready ready)
    {
        RaftLog log = replica.Log;
        if (IsBaseDue)
        {
            ready.SnapshotBase = log.PendingBase;
            IsBaseDue = false;
        }

        log.HandOutEntries(ready.Entries, replica.UnsyncedBytesMax);

        if (IsHardStateNew || (ready.Entries.Count > 0 && IsCommitDue(log)) || ready.SnapshotBase is not null)
        {
            ready.HardState = replica.HardState;
        }
    }

    /// <summary>Whoever holds an entry durably must also know durably which membership changes its leader knew to be
    /// committed: after a restart it could otherwise stand for election among members of long ago. Beyond that the
    /// commit index only spares a restart a wait for the leader's word, so it need not be exact.</summary>
    private bool IsCommitDue(RaftLog log)
    {
        LogIndex known = replica.Ledger.HandedOut.Commit;
        return known < log.Commit && (known < log.LastMembership || log.Commit.Value - known.Value >= CommitLagMax);
    }

    private void AddCommitted(Ready ready)
    {
        if (!HasCommitted)
        {
            return;
        }

        replica.Log.HandOutCommitted(ready.Committed, replica.Options.MaxCommittedBytes);
        membership.OnHandedOut(ready.Committed);
        if (replica.Leading is { } leading)
        {
            foreach (LogEntry entry in ready.Committed)
            {
                bool isOurs = entry.Index >= leading.TermStart;
                leading.UncommittedBytes -= isOurs ? entry.Payload.Length : 0;
            }
        }
    }

    private static void Drain<T>(List<T> from, List<T> into)
    {
        into.AddRange(from);
        from.Clear();
    }
}
