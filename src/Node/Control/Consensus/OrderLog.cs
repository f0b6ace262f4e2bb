using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Consensus;

/// <summary>DotNext's log, made to keep what the cluster promises: a follower answers only when it has on disk what it
/// was sent, an entry is committed only when a majority has it, and nothing is written that a nearly full disk has no
/// room for.</summary>
internal sealed class OrderLog(
    WriteAheadLog.Options options, OrderDirectory files, OrderMachine machine, IDiskSpace space)
    : WriteAheadLog(options, machine), IPersistentState
{
    public const int DataFileBytes = 4 << 20;

    private const int RoomPauseMs = 50;
    private const int EntryBytesLeast = 256;

    // The log's wait for a flush knows one waiter.
    private readonly SemaphoreSlim _flushing = new(1, 1);

    // A purge must know all entries that are in the files.
    private readonly SemaphoreSlim _appending = new(1, 1);
    private long _ledTerm;

    long IPersistentState.Term => files.Vote.Term;

    public static Options OptionsFor(string directory) => new()
    {
        Location = Path.Combine(directory, "log"),
        ChunkSize = DataFileBytes,
        HashAlgorithm = IntegrityHashAlgorithm.XxHash3,
        MemoryManagement = MemoryManagementStrategy.PrivateMemory,
    };

    /// <summary>A node that starts as the only voter leads in its stored term, without an election or an empty
    /// entry.</summary>
    public void LeadAlone() => Volatile.Write(ref _ledTerm, files.Vote.Term);

    /// <inheritdoc cref="OrderMachine.RequireSnapshot"/>
    public bool RequireSnapshot(long index) => machine.RequireSnapshot(index);

    /// <inheritdoc cref="OrderDirectory.PurgeLog"/>
    public async Task<bool> PurgeAsync(long position, CancellationToken token)
    {
        await _appending.WaitAsync(token).ConfigureAwait(false);
        try
        {
            await FlushAloneAsync(token).ConfigureAwait(false);
            return files.PurgeLog(position);
        }
        finally
        {
            _appending.Release();
        }
    }

    /// <summary>DotNext asks this to find out whether it may vote for a candidate.</summary>
    bool IPersistentState.IsVotedFor(in ClusterMemberId id) => !files.IsRefetching && files.Vote.Allows(id);

    ValueTask<long> IPersistentState.IncrementTermAsync(ClusterMemberId member, CancellationToken token) =>
        new(files.Vote.CampaignAsync(member));

    ValueTask IPersistentState.UpdateTermAsync(long term, bool resetLastVote, CancellationToken token) =>
        new(files.Vote.SetTermAsync(term, resetLastVote));

    ValueTask IPersistentState.UpdateVotedForAsync(ClusterMemberId member, CancellationToken token) =>
        new(files.Vote.VoteAsync(member));

    ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token)
    {
        if (reader is ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> sender)
        {
            var request = new ReplicationRequest(sender, files.Vote.Term) { Key = files.Key };
            reader = (ILogEntryConsumer<IRaftLogEntry, TResult>)(object)request;
        }
        return ReadAsync(reader, startIndex, endIndex, token);
    }

    /// <summary>A snapshot from the leader. It is ignored until this node has fetched the state that it stands for,
    /// because the node can neither vote nor answer heartbeats during this call. The leader finds at its next request
    /// that the follower is still behind, and sends the snapshot again.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        TEntry entry, long startIndex, CancellationToken token)
    {
        if (!entry.IsSnapshot || await machine.TryFetchAsync(startIndex, token).ConfigureAwait(false))
            await AppendAsync(entry, startIndex, token).ConfigureAwait(false);
        else
            await entry.WriteToAsync(Stream.Null, token: token).ConfigureAwait(false);
    }

    /// <summary>From the leader.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        // A sign of life: nothing to write.
        if (entries.RemainingCount == 0 && !files.IsRefetching)
            return;
        var received = await WholeEntry.ReadAllAsync(entries, token).ConfigureAwait(false);
        var known = await CountKnownAsync(received, startIndex, token).ConfigureAwait(false);
        if (known < received.Length)
        {
            await WaitForRoomAsync(EntryBytesLeast, token).ConfigureAwait(false);
            await using var added = new LogEntryProducer<WholeEntry>(
                Array.ConvertAll(received[known..], entry => OrderLogEncryption.Encrypt(entry, files.Key)));
            await _appending.WaitAsync(token).ConfigureAwait(false);
            try
            {
                await AppendAsync(added, startIndex + known, skipCommitted, token).ConfigureAwait(false);
            }
            finally
            {
                _appending.Release();
            }
        }
        await FlushAloneAsync(token).ConfigureAwait(false);
        // The leader has nothing more to send, and DotNext has checked that both logs end with the same entry.
        if (received.Length == 0)
            files.OnCaughtUp();
    }

    /// <summary>On the leader, which begins its term with an empty entry. DotNext gives each entry the log's current
    /// term, and a deposed leader stores its successor's term before it stops leading. An entry from that moment would
    /// pass for the successor's entry at the same index, and this node would apply it instead.</summary>
    async ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token)
    {
        if (entry.Length == 0 && entry.Term > Volatile.Read(ref _ledTerm))
            Volatile.Write(ref _ledTerm, entry.Term);
        else if (entry.Term != Volatile.Read(ref _ledTerm))
            throw new NotLeaderException();
        await WaitForRoomAsync(entry.Length ?? EntryBytesLeast, token).ConfigureAwait(false);
        await _appending.WaitAsync(token).ConfigureAwait(false);
        try
        {
            return await AppendAsync(entry, token).ConfigureAwait(false);
        }
        finally
        {
            _appending.Release();
        }
    }

    async ValueTask<long> IAuditTrail.CommitAsync(long endIndex, CancellationToken token)
    {
        await _flushing.WaitAsync(token).ConfigureAwait(false);
        try
        {
            return await CommitAsync(endIndex, token).ConfigureAwait(false);
        }
        finally
        {
            _flushing.Release();
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _flushing.Dispose();
            _appending.Dispose();
        }
        base.Dispose(disposing);
    }

    private async ValueTask FlushAloneAsync(CancellationToken token)
    {
        await _flushing.WaitAsync(token).ConfigureAwait(false);
        try
        {
            await FlushAsync(token).ConfigureAwait(false);
        }
        finally
        {
            _flushing.Release();
        }
    }

    /// <summary>DotNext truncates its log at the first entry of a request, even if it has that entry. A request that
    /// arrives after its own retry would remove entries that this node has acknowledged.</summary>
    private async ValueTask<int> CountKnownAsync(WholeEntry[] entries, long startIndex, CancellationToken token)
    {
        var known = (int)Math.Clamp(LastCommittedEntryIndex + 1 - startIndex, 0, entries.Length);
        var lastIndex = Math.Min(LastEntryIndex, startIndex + entries.Length - 1);
        if (startIndex + known > lastIndex)
            return known;
        using var stored = await ReadAsync(startIndex + known, lastIndex, token).ConfigureAwait(false);
        return known + stored.Zip(entries[known..]).TakeWhile(pair => pair.First.Term == pair.Second.Term).Count();
    }

    /// <summary>DotNext's files are sparse, and a failed write stops the node. Another program may have filled the disk
    /// since it was last measured.</summary>
    private async ValueTask WaitForRoomAsync(long bytes, CancellationToken token)
    {
        space.Refresh();
        while (space.EntryBytesMax < bytes)
            await Task.Delay(RoomPauseMs, token).ConfigureAwait(false);
    }
}
