using System.Collections.Concurrent;
using System.Globalization;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using ShardStore.Storage.Encryption;

namespace ShardStore.Node.Control.Consensus;

/// <summary>What DotNext's log drives: it hands each decided command to the loop, and goes on while that puts it into
/// the state. The state has its own checkpoints, so a snapshot of this log only names a place in it: whoever gets one
/// fetches the state as any other node does that was away.</summary>
internal sealed class OrderMachine(DirectoryInfo directory, IOrderedState state, IClusterConfigurationStorage members)
    : SimpleStateMachine(directory)
{
    /// <summary>Entries between two snapshots: so many a node may miss and still be told them one by one.</summary>
    private const int EntriesPerSnapshot = 2_000;

    /// <summary>The log is in memory, too.</summary>
    private const long BytesPerSnapshot = 32L << 20;
    private static readonly TimeSpan s_fetchWait = TimeSpan.FromMilliseconds(20);
    private int _entries;
    private long _bytes;
    private long _wantedIndex;

    /// <inheritdoc cref="OrderSettings.Key"/>
    public EncryptionKey? Key { get; init; }

    private long SnapshotIndex => ((ISnapshotManager)this).Snapshot?.Index ?? 0;

    /// <summary>Returns whether a snapshot covers the index. If not, one is taken at the next command, and DotNext
    /// completes it at the entry after that.</summary>
    public bool RequireSnapshot(long index)
    {
        Volatile.Write(ref _wantedIndex, index);
        return SnapshotIndex >= index;
    }

    /// <summary>Returns whether the state has reached the index. If not, the fetch continues in the background.
    /// </summary>
    public async Task<bool> TryFetchAsync(long index, CancellationToken token)
    {
        if (state.Position >= (ulong)index)
            return true;
        state.Request((ulong)index);
        // Paces a leader that repeats its request at once, as it does for a node that is about to become a voter.
        await Task.Delay(s_fetchWait, token).ConfigureAwait(false);
        return state.Position >= (ulong)index;
    }

    protected override async ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
    {
        // The log replays its entries before DotNext has attached the configuration storage to it.
        if (entry.IsConfiguration)
        {
            await members.SaveConfigurationAsync(entry, entry.Index, token).ConfigureAwait(false);
            return false;
        }
        // A new leader's first entry and changes of members hold no command.
        if (!entry.TryGetPayload(out var payload) || payload.IsEmpty)
            return false;
        await state.ApplyAsync((ulong)entry.Index, OrderLogEncryption.Decrypt(payload, Key), token)
            .ConfigureAwait(false);
        _bytes += payload.Length;
        if (++_entries < EntriesPerSnapshot && _bytes < BytesPerSnapshot
            && SnapshotIndex >= Volatile.Read(ref _wantedIndex))
            return false;
        (_entries, _bytes) = (0, 0);
        // What lies before a snapshot is cut from this log.
        await state.SettleAsync(token).ConfigureAwait(false);
        return true;
    }

    protected override ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token) =>
        writer.WriteAsync(new byte[] { 1 }, null, token);

    protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token)
    {
        // Named by DotNext: index-term.
        var index = ulong.Parse(snapshotFile.Name.Split('-')[0], CultureInfo.InvariantCulture);
        state.Request(index);
        await state.WaitForAsync(index, token).ConfigureAwait(false);
    }
}
