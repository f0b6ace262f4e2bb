using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Puts a copy of the cluster's state, fetched from another node, in the place of this node's. The copy first
/// gets a checkpoint that says where it stands in this node's own log, so a crash at any moment leaves one of the two.
/// Owned by the first loop.</summary>
internal sealed class StateReplacement(ReplicaHost host, ReplicaGroup group, DecidedCommands commands)
{
    private IKeyValueStore? _copy;
    private uint _generation;
    private long _clockMs;
    private bool _isWriting;
    private Action<Exception?> _done = _ => { };

    /// <summary>Where the next copy is received.</summary>
    public (string Directory, uint Generation) Next =>
        (group.Identity.DirectoryOf(group.Identity.Generation + 1), group.Identity.Generation + 1);

    /// <summary>For a damaged state: nothing more goes into this node's log. Returns what the copy must have, since the
    /// log passes by what the state could not take.</summary>
    public ulong Prepare()
    {
        commands.IsPaused = true;
        return commands.NewestLogged;
    }

    /// <summary>No copy comes now.</summary>
    public void GiveUp()
    {
        if (_copy is not null || !commands.IsPaused)
            return;
        commands.IsPaused = false;
        commands.GoOn();
    }

    /// <param name="copy">Open and durable; from here on the node's.</param>
    /// <param name="generation">Of its directory.</param>
    /// <param name="clockMs">Of its state.</param>
    /// <param name="done">Called on the loop, once, with what went wrong, or null.</param>
    public void Begin(IKeyValueStore copy, uint generation, long clockMs, Action<Exception?> done)
    {
        (_copy, _generation, _clockMs, _done) = (copy, generation, clockMs, done);
        commands.IsPaused = true;
    }

    public void Tick()
    {
        if (_copy is null || group.Raft.AppliedIndex < group.Raft.LastIndex || group.Applier.IsBehind)
            return;
        try
        {
            // The source may be behind the node that this one has listened to before. Commands that were already taken
            // do not come again, so an older state would miss them for good.
            if (!_isWriting && OrderedMachine.ReadPosition(_copy) < commands.NewestLogged)
                Reject(new IOException("the copy of the cluster metadata is older than this node's own"));
            else if (!_isWriting)
                _isWriting = _copy.TryBeginCheckpoint(Here());
            else if (_copy.PollCheckpoint() is { } written)
                Finish(new LogIndex(written.AppliedIndex));
        }
        catch (StorageCorruptException damage)
        {
            Reject(damage);
        }
    }

    /// <summary>Ends only when the copy is gone, because the next one is received into the same directory.</summary>
    private void Reject(Exception failure)
    {
        var (copy, directory) = (_copy!, Next.Directory);
        _copy = null;
        host.Background.Run(
            () =>
            {
                copy.Dispose();
                host.Stores.Delete(directory);
            },
            _ => End(failure));
    }

    private CheckpointState Here()
    {
        var applied = group.Raft.AppliedIndex;
        host.Log.TryGetTag(group.Id, applied.Value, out var term);
        return new CheckpointState(applied.Value, term, ConfigurationCodec.Encode(group.Raft.Configuration), _clockMs);
    }

    private void Finish(LogIndex checkpoint)
    {
        group.ReplaceStore(_copy!, _generation, _clockMs, checkpoint);
        End(null);
    }

    private void End(Exception? failure)
    {
        (_copy, _isWriting) = (null, false);
        commands.IsPaused = false;
        commands.GoOn();
        _done(failure);
    }
}
