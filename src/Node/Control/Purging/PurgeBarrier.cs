using System.Buffers;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Control.Purging;

/// <summary>Prepares a shard for a purge, on its leader. Some deleted data is still in live records, which compaction
/// would keep: expired keys, the pages of deleted collections, the separators of trees, and stored replies. This waits
/// for the expiry of the first two, and erases the others through the log. Owned by the shard's loop.</summary>
internal sealed class PurgeBarrier(ReplicaHost host, ReplicaGroup group, long purge) : IDisposable
{
    /// <summary>Requests that are in progress when a purge begins get this long to finish, including their retries.
    /// </summary>
    private const long GraceMicros = 3_000_000;

    private const int SessionsPerEntryMax = 256;

    private readonly Term _term = group.Raft.Term;
    private readonly long _beganMs = group.Shard!.Commands.TimeAt(host.Clock.WallMs);
    private readonly ulong _version = group.Shard.Commands.VersionAt(group.Raft.LastIndex.Value + 1);
    private readonly long _graceEndMicros = host.NowMicros + GraceMicros;
    private readonly Queue<Invocation> _commands = [];
    private SeparatorSweep? _sweep;
    private bool _hasFoundSessions;
    private LogIndex _proposed;

    public long Purge => purge;

    /// <summary>After this entry, no live record has data that was deleted before the purge. It is 0 until then.
    /// </summary>
    public ulong Index { get; private set; }

    /// <summary>Its entries may have been lost, so the work has to start again.</summary>
    public bool IsDeposed => Index == 0 && (group.Stopped || group.Raft.Term != _term);

    /// <summary>The progress of a search that can take long, or null.</summary>
    public string? WaitsFor { get; private set; }

    public void Tick(long nowMicros)
    {
        if (Index > 0 || IsDeposed || !group.AcceptsWrites || group.Applier.IsBusy || nowMicros < _graceEndMicros
            || group.Raft.AppliedIndex < _proposed)
            return;
        if (_commands.Count > 0)
            ProposeNext();
        else if (_hasFoundSessions)
            Index = _proposed.Value;
        else if (_sweep is { IsDone: false })
            Sweep(_sweep);
        // Expiry removes fields, and a collection that is deleted during the sweep leaves its pages to expiry.
        else if (group.Shard!.Store.EarliestExpiryMs <= _beganMs)
            return;
        else if (_sweep is null)
            _sweep = new SeparatorSweep(group.Shard.Commands, _version);
        else
            FindSessions();
    }

    public void Dispose() => _sweep?.Dispose();

    private void Sweep(SeparatorSweep sweep)
    {
        if (!host.Background.TryAdmit(WorkPriority.Upkeep))
            return;
        Invocation? command = null;
        UpkeepSlice.Run(host, group, () => (command = sweep.Step()) is null && !sweep.IsDone, () =>
        {
            WaitsFor = sweep.IsDone ? null : $"the search of the collections of shard {group.Id} (step {sweep.Steps})";
            if (command is not null)
                _commands.Enqueue(command);
        });
    }

    /// <summary>Always adds a command, because the barrier's own entry must have no deleted data.</summary>
    private void FindSessions()
    {
        Dispose();
        var store = group.Shard!.Store;
        List<byte[]>? sessions = null;
        UpkeepSlice.Run(host, group, () =>
        {
            sessions = StoredReplies.FindSessions(store, _version);
            return false;
        }, () =>
        {
            _hasFoundSessions = sessions is not null;
            foreach (var batch in sessions?.Chunk(SessionsPerEntryMax).DefaultIfEmpty([]) ?? [])
                _commands.Enqueue(StoredReplies.Command(_version, batch));
        });
    }

    private void ProposeNext()
    {
        var entry = new ArrayBufferWriter<byte>();
        ShardStateMachine.Encode([_commands.Peek()], group.Shard!.Commands.TimeAt(host.Clock.WallMs), entry);
        if (group.Raft.Propose(entry.WrittenMemory, out var index) != ProposeResult.Ok)
            return;
        _commands.Dequeue();
        _proposed = index;
        host.MarkDirty(group);
    }
}
