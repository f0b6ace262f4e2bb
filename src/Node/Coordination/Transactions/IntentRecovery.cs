using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>Ends the transactions whose coordinator has failed. The leader of a shard with an old intent asks the home
/// shard to abort it, and learns from the answer whether it was already committed. Doing so too early only makes the
/// coordinator retry. Owned by a loop.</summary>
internal sealed class IntentRecovery(Forwarder forwarder, OpenCommits openCommits)
{
    private readonly Dictionary<(ReplicaGroup Group, long Id), Watch> _watches = [];

    /// <summary>The age of the oldest intent in the shards that this loop leads. Any thread.</summary>
    public long OldestMicros { get; private set; }

    public long RecoveredCount { get; private set; }

    public void Tick(long nowMicros, IReadOnlyList<ReplicaGroup> groups)
    {
        for (var i = 0; i < groups.Count; i++)
        {
            foreach (var intent in IntentsOf(groups[i]))
                _watches.TryAdd((groups[i], intent.Id), new Watch(nowMicros));
        }
        var oldest = 0L;
        foreach (var (key, watch) in _watches)
        {
            if (Array.Find(IntentsOf(key.Group), each => each.Id == key.Id) is not { } intent)
            {
                _watches.Remove(key);
                continue;
            }
            oldest = Math.Max(oldest, nowMicros - watch.SinceMicros);
            if (intent.PartCount > watch.PartCount)
                (watch.PartCount, watch.TriedMicros) = (intent.PartCount, Math.Max(watch.TriedMicros, nowMicros));
            if (nowMicros - watch.TriedMicros > intent.HoldMs * 1000L)
                Recover((int)key.Group.Id, key.Group.Machine.ClockMs, intent, watch);
        }
        OldestMicros = oldest;
    }

    private static Intent[] IntentsOf(ReplicaGroup group) =>
        group is { Shard.Commands.Intents.All: [_, ..] all, IsReadyLeader: true, Stopped: false } ? all : [];

    private void Recover(int shard, long timeMs, Intent intent, Watch watch)
    {
        RecoveredCount++;
        watch.TriedMicros = long.MaxValue;
        if (intent.IsDecision)
        {
            StepRound.Finish(forwarder, intent, timeMs, _ => End());
            return;
        }
        StepRound.Send(forwarder, StepKind.Abort, (intent.Id, timeMs), [intent.Home], home =>
        {
            var open = home.AreAllYes ? openCommits.Begin() : 0;
            StepRound.Send(
                forwarder, home.AreAllYes ? StepKind.Commit : StepKind.Abort, (intent.Id, home.TimeMs),
                home.Failed is null && shard != intent.Home ? [shard] : [], _ =>
                {
                    openCommits.End(open);
                    End();
                });
        });

        void End() => watch.TriedMicros = forwarder.Loop.NowMicros;
    }

    private sealed class Watch(long nowMicros)
    {
        public long SinceMicros { get; } = nowMicros;

        public long TriedMicros { get; set; } = nowMicros;

        /// <summary>Each new part shows that the coordinator is alive.</summary>
        public int PartCount { get; set; }
    }
}
