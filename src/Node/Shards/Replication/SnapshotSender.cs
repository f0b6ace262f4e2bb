using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Streams one checkpoint to one follower while the group goes on serving. The receiver's progress is the
/// credit: at most <see cref="WindowChunks"/> are on the way.</summary>
public sealed class SnapshotSender(ReplicaHost host, ReplicaGroup group, SnapshotKey key)
{
    /// <summary>What a receiver keeps in its queue.</summary>
    private const int WindowChunks = 64;

    /// <summary>How long a copy survives without its destination, which may be restarting.</summary>
    internal const long SilenceMicrosMax = 120_000_000;

    private const long ReofferMicros = 3_000_000;

    /// <summary>Longest wait for a newer checkpoint where an older one would do.</summary>
    private const long NewerMicrosMax = 2_000_000;

    private readonly CopyAllowance _allowance = new(host, group, key.To);
    private ISnapshotSource? _source;
    private ChunkReadAhead? _chunks;
    private uint _generation;
    private int _acknowledged;
    private long _verifiedBytes;
    private CopyLimit _limit = CopyLimit.Source;
    private bool _awaitingAnswer;
    private bool _offered;
    private long _offeredMicros;
    private long _heardMicros = host.NowMicros;
    private readonly long _beganMicros = host.NowMicros;
    private readonly LogIndex _wished = group.Checkpoints.IsOutdated ? group.Checkpoints.Applied : default;

    public SnapshotKey Key => key;

    /// <summary>An older checkpoint is of no use to the receiver.</summary>
    public LogIndex AtLeast { get; set; }

    /// <summary>The receiver asked for it in the place of a damaged store; the core knows nothing of it.</summary>
    public bool IsRepair { get; init; }

    /// <summary>The leader's node if this is a follower that sends in its place; see <see cref="DelegatedCopy"/>.
    /// </summary>
    public int? OrderedBy { get; init; }

    /// <summary>When that leader last repeated its order.</summary>
    public long OrderedMicros { get; set; } = host.NowMicros;

    /// <summary>What has been sent so far, after compression.</summary>
    public long WireBytes { get; private set; }

    public ReplicaGroup Group => group;

    public LogIndex Index { get; private set; }

    public long TotalBytes => _source?.TotalBytes ?? 0;

    public int ChunkCount => _source?.ChunkCount ?? 0;

    /// <summary>About how much of <see cref="TotalBytes"/> the receiver has.</summary>
    public long AcknowledgedBytes => TotalBytes * _acknowledged / Math.Max(1, ChunkCount);

    /// <summary>No checkpoint can be taken before an entry is committed. That may need this very follower, which gets
    /// no entries until the transfer has ended.</summary>
    private bool AwaitsCommit => !IsRepair && group.Raft.AppliedIndex < AtLeast;

    private bool IsWanted => IsRepair ? MayRepair(group, key.To) : group.Raft.TryGetProgress(key.To, out _);

    /// <summary>The leader repairs its members. A checkpoint holds only committed entries, so any other replica can do
    /// that while there is no leader.</summary>
    public static bool MayRepair(ReplicaGroup group, ReplicaId replica) => group.Raft.TryGetProgress(replica, out _)
        || (group.Raft.Leader.IsNone && !group.IsClosed && group.Raft.Configuration.Voters.Contains(replica));

    /// <summary>True when the transfer should end unfinished: silence, or its leader no longer wants it.</summary>
    public bool IsOver(long nowMicros) => group.Stopped || nowMicros - _heardMicros > SilenceMicrosMax
        || (OrderedBy is null
            ? !IsWanted || (AwaitsCommit && nowMicros - _beganMicros > ReofferMicros)
            : nowMicros - OrderedMicros > DelegatedCopy.OrderValidMicros(host) || !host.Damage.IsSound(group));

    public CopyReport Report(CopyState state) =>
        new(state, Index, AcknowledgedBytes, TotalBytes, WireBytes) { VerifiedBytes = _verifiedBytes, Limit = _limit };

    public void Tick()
    {
        _allowance.Update(TotalBytes - AcknowledgedBytes + group.Checkpoints.Growth.BytesAfter(Index.Value));
        Pump();
    }

    /// <summary>Sends as much as window, budget and the connection allow.</summary>
    private void Pump()
    {
        if ((!_offered || host.NowMicros - Math.Max(_heardMicros, _offeredMicros) > ReofferMicros) && !TryOffer())
            return;
        if (_awaitingAnswer)
            return;
        while (_chunks!.TryPeek(out var message) && _allowance.IsLeft
            && host.Transport.SendBulk(ReplicaHost.NodeOf(key.To), SnapshotMessages.Channel, message))
        {
            _allowance.Spend(message.Length);
            WireBytes += message.Length;
            _chunks.Pop();
        }
        _chunks.ReadUpTo(Math.Min(ChunkCount, _acknowledged + WindowChunks));
        _limit = !_allowance.IsLeft ? _allowance.Limit
            : _chunks.IsReading ? CopyLimit.Source : CopyLimit.Destination;
    }

    public void OnProgress(int nextChunk, long verifiedBytes)
    {
        _heardMicros = host.NowMicros;
        if (nextChunk < 0 || nextChunk > ChunkCount)
            return;
        (_acknowledged, _verifiedBytes) = (nextChunk, verifiedBytes);
        if (_awaitingAnswer)
        {
            // The answer to an offer: whatever was on a broken connection is sent again from here.
            _awaitingAnswer = false;
            _chunks!.RestartAt(nextChunk);
        }
        Pump();
    }

    public void OnDone(SnapshotOutcome outcome)
    {
        if (outcome == SnapshotOutcome.SourceCorrupt && _generation == group.Identity.Generation)
        {
            host.Damage.Report(group, new StorageCorruptException(
                group.Identity.Directory, 0, "records that match the checkpoint's content hash"));
        }
        host.Snapshots.Finish(this, installed: outcome == SnapshotOutcome.Installed);
    }

    public void Close() => _chunks?.Close();

    /// <summary>Offers the checkpoint, and again after a silence: the same transfer goes on where its receiver
    /// stands.</summary>
    private bool TryOffer()
    {
        if (_source is null && !TryOpenSource())
            return false;
        Index = new LogIndex(_source!.State.AppliedIndex);
        var offer = new SnapshotOffer(
            key, group.Identity.Replica, _source.State, _source.ContentHash, _source.TotalBytes, _source.ChunkCount);
        var bytes = SnapshotMessages.Offer(offer);
        if (!host.Transport.SendBulk(ReplicaHost.NodeOf(key.To), SnapshotMessages.Channel, bytes))
            return false;
        _offered = true;
        _awaitingAnswer = true;
        _offeredMicros = host.NowMicros;
        return true;
    }

    /// <summary>False when there is no checkpoint that would do; one is then asked for. A damaged store is no source:
    /// its replica stops leading as soon as another can.</summary>
    private bool TryOpenSource()
    {
        if (!host.Damage.IsSound(group))
            return false;
        try
        {
            var newest = group.Machine.Store.OpenSnapshot();
            var least = host.NowMicros - _beganMicros < NewerMicrosMax && _wished > AtLeast ? _wished : AtLeast;
            if (newest?.State.AppliedIndex >= least.Value)
            {
                (_source, _generation) = (newest, group.Identity.Generation);
                _chunks = new ChunkReadAhead(_allowance.RunInBackground, key, newest) { OnRead = OnRead };
                host.Snapshots.NoteCopy(key.To, newest.TotalBytes, addedWireBytes: 0);
                return true;
            }
            newest?.Dispose();
            group.Checkpoints.Want();
        }
        catch (StorageCorruptException damage)
        {
            host.Damage.Report(group, damage);
        }
        return false;
    }

    private void OnRead(Exception? failure)
    {
        if (failure is null)
        {
            Pump();
            return;
        }
        if (failure is StorageCorruptException damage)
            host.Damage.Report(group, damage);
        host.OnBackgroundFailure(group, "reading a checkpoint to send it", failure);
        host.Snapshots.Finish(this, installed: false);
    }
}
