using ShardStore.Raft;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Shards.Replication;

/// <summary>How fast the checkpoint or the log may be sent to one replica. A copy yields to clients only as far as its
/// purpose allows, and never exceeds the policy's maximum.</summary>
internal sealed class CopyAllowance(ReplicaHost host, ReplicaGroup group, ReplicaId follower)
{
    /// <summary>The last stages of a move need time too.</summary>
    private const double DeadlineMarginSeconds = 10;

    private readonly SendBudget _budget = new();
    private readonly long _writtenBytesAtStart = group.Checkpoints.Growth.Bytes;
    private double _neededBytesPerSecond;
    private long _sentBytes;

    public double BytesPerSecond => Math.Min(
        host.Snapshots.Limits.BytesPerSecondMax, Math.Max(host.Snapshots.Pace.BytesPerSecond, _neededBytesPerSecond));

    /// <summary>Why the allowance is no higher.</summary>
    public CopyLimit Limit =>
        BytesPerSecond < host.Snapshots.Limits.BytesPerSecondMax ? CopyLimit.Clients : CopyLimit.Policy;

    public bool IsLeft => _budget.IsLeft(host.NowMicros, BytesPerSecond) && host.Snapshots.MaySend(BytesPerSecond);

    /// <summary>The shard lacks a replica until the copy is complete.</summary>
    public bool IsRepair => Purpose.IsRepair || group.Raft.Configuration.Voters.Contains(follower)
        || (!Purpose.Replaces.IsNone && !IsConnected(Purpose.Replaces));

    private CopyPurpose Purpose => host.Snapshots.PurposeOf(follower);

    /// <summary>The log that is kept for the copy grows too fast, and would fill the disk or end the move.</summary>
    private bool IsOutpaced =>
        group.Checkpoints.Growth.Bytes - _writtenBytesAtStart > host.Options.LagBytesMax + (_sentBytes / 2);

    /// <summary>One more failure would stop the shard.</summary>
    private bool LacksSpare => group.Raft.Configuration.Voters is var voters
        && voters.Count(voter => voter != follower && IsConnected(voter)) <= (voters.Length / 2) + 1;

    public void Update(long bytesLeft)
    {
        var secondsLeft = IsRepair && LacksSpare ? 0
            : ((Purpose.DeadlineMs - host.Clock.WallMs) / 1000.0) - DeadlineMarginSeconds ?? double.PositiveInfinity;
        // At twice the rate of the writes, the log that follows a checkpoint takes no longer than the checkpoint.
        _neededBytesPerSecond = secondsLeft <= 0 ? double.PositiveInfinity
            : (2 * group.Checkpoints.Growth.BytesPerSecond) + (bytesLeft / secondsLeft);
    }

    public void Spend(int bytes)
    {
        _budget.Spend(bytes);
        _sentBytes += bytes;
        host.Snapshots.Sent(follower, bytes);
    }

    public void RunInBackground(Action work, Action<Exception?> done)
    {
        if (IsRepair || IsOutpaced)
            host.Background.RunNow(WorkPriority.Copy, work, done);
        else
            host.Background.RunWhenSpare(WorkPriority.Copy, work, done);
    }

    private bool IsConnected(ReplicaId replica) =>
        replica == group.Raft.Self || host.Transport.Link(ReplicaHost.NodeOf(replica)) is { Connected: true };
}

/// <summary>Why a migration creates a replica. The deadline is the start of the overload that it is to prevent, in
/// Unix milliseconds.</summary>
public readonly record struct CopyPurpose(ReplicaId Replaces, bool IsRepair, long? DeadlineMs);

/// <summary>A token bucket that saves up only a little, so that bytes leave evenly and not in bursts.</summary>
internal sealed class SendBudget(double secondsSaved = 0.05)
{
    private double _bytes;
    private long _filledMicros;

    /// <summary>Whether anything may be sent now. A message may overdraw it, and the next one then waits.</summary>
    public bool IsLeft(long nowMicros, double bytesPerSecond)
    {
        var seconds = Math.Max(0, nowMicros - _filledMicros) / 1e6;
        _filledMicros = nowMicros;
        _bytes = Math.Min(secondsSaved * bytesPerSecond, _bytes + (seconds * bytesPerSecond));
        return _bytes > 0;
    }

    public void Spend(long bytes) => _bytes -= bytes;
}
