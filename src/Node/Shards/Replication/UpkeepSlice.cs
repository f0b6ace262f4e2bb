using System.Runtime.ExceptionServices;
using ShardStore.Storage;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Gives a replica's store to background work for a few milliseconds, during which its requests wait.
/// </summary>
internal static class UpkeepSlice
{
    private const long SliceMicros = 5_000;
    private const long OnLoopMicros = 1_000;
    private const int StepsMax = 64;

    /// <summary>Repeats a step until it returns false or the slice ends. The store must be free.</summary>
    /// <param name="host">The replica's loop.</param>
    /// <param name="group">The replica, which is repaired if a step finds corruption.</param>
    /// <param name="step">May run on another thread.</param>
    /// <param name="done">Runs on the loop afterward.</param>
    public static void Run(ReplicaHost host, ReplicaGroup group, Func<bool> step, Action done)
    {
        if (!group.Machine.MayRunInBackground)
        {
            Repeat(OnLoopMicros);
            done();
            return;
        }
        group.Applier.RunInBackground(() => Repeat(SliceMicros), failure =>
        {
            if (failure is StorageCorruptException corruption)
                host.Damage.Report(group, corruption);
            else if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            done();
        }, (work, ended) => host.Background.RunNow(WorkPriority.Upkeep, work, ended));

        void Repeat(long micros)
        {
            var endMicros = host.NowMicros + micros;
            for (var steps = 1; step() && steps < StepsMax && host.NowMicros < endMicros;)
                steps++;
        }
    }
}
