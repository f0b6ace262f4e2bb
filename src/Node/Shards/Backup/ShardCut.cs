using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Serving;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Backup;

/// <summary>One leader's part of a consistent cut. It starts a checkpoint while writes are paused, and proves afterward
/// that its shard accepted no write from then until all other shards had started theirs. Owned by the loop.</summary>
internal sealed class ShardCut(ShardRequests requests, ShardEntry entry) : IDisposable
{
    private readonly Term _term = requests.Group.Raft.Term;
    private readonly ReplicaGroup _group = requests.Group;
    private CutStage _stage;
    private LogIndex? _captured;
    private ISnapshotSource? _snapshot;
    private bool _holdsCheckpoints;
    private bool _isConfirmed;

    public ShardEntry Entry => entry;

    public string? Failure { get; private set; }

    /// <summary>Returns whether the stage is complete. It is called again until then.</summary>
    public bool Advance(CutStage stage)
    {
        if (_stage < CutStage.Resume && (!_group.AcceptsWrites || _group.Raft.Term != _term))
            Fail("changed its leader, or is being split or merged");
        if (stage > _stage && Failure is null)
            Begin(_stage = stage);
        return Failure is null && _stage switch
        {
            CutStage.Hold => _group.IsReadyLeader && !_group.Checkpoints.IsRunning,
            CutStage.Pause => TryCapture(),
            _ => TryOpen() && _isConfirmed,
        };
    }

    /// <summary>The caller must close the snapshot. Its files stay readable even if the replica is removed.</summary>
    public ISnapshotSource? TakeSnapshot() => _isConfirmed ? Interlocked.Exchange(ref _snapshot, null) : null;

    public void Dispose()
    {
        if (_stage == CutStage.Pause)
            requests.Locks.ResumeWrites();
        ReleaseCheckpoints();
        _snapshot?.Dispose();
    }

    private void Begin(CutStage stage)
    {
        if (stage == CutStage.Hold)
            (_holdsCheckpoints, _group.Checkpoints.Holds) = (true, _group.Checkpoints.Holds + 1);
        else if (stage == CutStage.Pause)
            requests.Locks.PauseWrites();
        else
            Resume();
    }

    private bool TryCapture()
    {
        if (_captured is not null)
            return true;
        if (requests.AreWritesApplied && _group.Checkpoints.TryBeginNow())
            _captured = _group.Checkpoints.Applied;
        else if (!requests.Locks.IsPaused)
            Fail(_group.Checkpoints.HasRoom ? "did not finish its writes in time" : "has no room for a checkpoint");
        return _captured is not null;
    }

    /// <summary>If the marker is committed, no other leader can have accepted a write before now.</summary>
    private void Resume()
    {
        requests.Locks.ResumeWrites();
        if (_captured is null || requests.Locks.LastWrite > _captured)
            Fail("accepted a write, because the other shards took too long");
        else if (_group.Propose(EntryCodec.Marker, new HashProposal(OnMarker), out _) != ProposeResult.Ok)
            Fail("cannot accept entries now");
    }

    private void OnMarker((ulong Index, ulong Hash)? applied)
    {
        _isConfirmed = applied is not null;
        if (!_isConfirmed)
            Fail("changed its leader");
    }

    private bool TryOpen()
    {
        if (!_holdsCheckpoints)
            return true;
        if (_group.Checkpoints.IsRunning || _group.Applier.IsBusy)
            return false;
        ReleaseCheckpoints();
        try
        {
            _snapshot = _group.Stopped ? null : _group.Machine.Store.OpenSnapshot();
            if (_snapshot?.State.AppliedIndex != _captured!.Value.Value)
                Fail("lost its checkpoint, because the replica was removed or replaced");
        }
        catch (Exception failure) when (failure is IOException or StorageCorruptException)
        {
            Fail($"cannot open its checkpoint: {failure.Message}");
        }
        return Failure is null;
    }

    private void ReleaseCheckpoints()
    {
        _group.Checkpoints.Holds -= _holdsCheckpoints ? 1 : 0;
        _holdsCheckpoints = false;
    }

    private void Fail(string reason) => Failure ??= $"shard {entry.Id} {reason}";
}
