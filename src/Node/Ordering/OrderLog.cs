using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using ShardStore.Node.Replication;

namespace ShardStore.Node.Ordering;

/// <summary>DotNext's log, made to keep what the cluster promises: a follower answers only when it has on disk what it
/// was sent, and nothing is written that a nearly full disk has no room for.</summary>
internal sealed class OrderLog(WriteAheadLog.Options options, IStateMachine machine, IDiskSpace space)
    : WriteAheadLog(options, machine), IAuditTrail<IRaftLogEntry>
{
    private const int RoomPauseMs = 50;
    private const int EntryBytesLeast = 256;

    // The log's wait for a flush knows one waiter.
    private readonly SemaphoreSlim _flushing = new(1, 1);

    /// <summary>From the leader.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        // A sign of life: nothing to write.
        if (entries.RemainingCount == 0)
            return;
        await using var whole = new WholeEntries<TEntry>(entries, token);
        await WaitForRoomAsync(EntryBytesLeast, token).ConfigureAwait(false);
        await AppendAsync(whole, startIndex, skipCommitted, token).ConfigureAwait(false);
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

    /// <summary>On the leader.</summary>
    async ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token)
    {
        await WaitForRoomAsync(entry.Length ?? EntryBytesLeast, token).ConfigureAwait(false);
        return await AppendAsync(entry, token).ConfigureAwait(false);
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
            _flushing.Dispose();
        base.Dispose(disposing);
    }

    private async ValueTask WaitForRoomAsync(long bytes, CancellationToken token)
    {
        while (space.EntryBytesMax < bytes)
            await Task.Delay(RoomPauseMs, token).ConfigureAwait(false);
    }
}
