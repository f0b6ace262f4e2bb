using System.Buffers;
using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Purging;

/// <summary>Prepares a shard for a purge, on its leader. Some deleted data is still in live records, which compaction
/// would keep: expired keys, the pages of deleted collections, and stored replies. This waits for the expiry of the
/// first two, and erases the replies through the log. Owned by the shard's loop.</summary>
internal sealed class PurgeBarrier(ReplicaHost host, ReplicaGroup group, long purge)
{
    /// <summary>Requests that are in progress when a purge begins get this long to finish, including their retries.
    /// </summary>
    private const long GraceMicros = 3_000_000;

    private const int SessionsPerEntryMax = 256;

    private readonly Term _term = group.Raft.Term;
    private readonly long _beganMs = group.Shard!.Commands.TimeAt(host.Clock.WallMs);
    private readonly ulong _version = group.Shard.Commands.VersionAt(group.Raft.LastIndex.Value + 1);
    private readonly long _graceEndMicros = host.NowMicros + GraceMicros;
    private Queue<byte[][]>? _batches;
    private LogIndex _proposed;

    public long Purge => purge;

    /// <summary>After this entry, no live record has data that was deleted before the purge. It is 0 until then.
    /// </summary>
    public ulong Index { get; private set; }

    /// <summary>Its entries may have been lost, so the work has to start again.</summary>
    public bool IsDeposed => Index == 0 && (group.Stopped || group.Raft.Term != _term);

    public void Tick(long nowMicros)
    {
        if (Index > 0 || IsDeposed || !group.AcceptsWrites || group.Applier.IsBusy || nowMicros < _graceEndMicros)
            return;
        if (_batches is null)
            FindSessions();
        else if (group.Raft.AppliedIndex < _proposed)
            return;
        else if (_batches.Count == 0)
            Index = _proposed.Value;
        else
            ProposeNext(_batches);
    }

    private void FindSessions()
    {
        var store = group.Shard!.Store;
        if (store.EarliestExpiryMs <= _beganMs)
            return;
        List<byte[]> sessions = [];
        group.Applier.RunInBackground(() => sessions = StoredReplies.FindSessions(store, _version), failure =>
        {
            if (failure is StorageCorruptException corruption)
                host.Damage.Report(group, corruption);
            else if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            else
                _batches = new(sessions.Chunk(SessionsPerEntryMax).DefaultIfEmpty([]));
        });
    }

    private void ProposeNext(Queue<byte[][]> batches)
    {
        var entry = new ArrayBufferWriter<byte>();
        var timeMs = group.Shard!.Commands.TimeAt(host.Clock.WallMs);
        ShardStateMachine.Encode([StoredReplies.Command(_version, batches.Peek())], timeMs, entry);
        if (group.Raft.Propose(entry.WrittenMemory, out var index) != ProposeResult.Ok)
            return;
        batches.Dequeue();
        _proposed = index;
        host.MarkDirty(group);
    }
}
