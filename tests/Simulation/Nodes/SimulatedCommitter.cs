using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.World;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;

namespace ShardStore.Simulation.Nodes;

/// <summary>The log's thread: a commit takes its time, one after the other, and the process can die before, in the
/// middle of, or after it.</summary>
public sealed class SimulatedCommitter(SimulatedWorld world, SimulatedNode node, AppendLog log) : ILogCommitter
{
    private const long HungPollMicros = 20_000;

    private readonly Queue<(LogBatch Batch, Action Done)> _waiting = new();
    private LogBatch? _underWay;
    private long _underWaySinceMicros;
    private bool _busy;

    /// <summary>What the log has made durable so far.</summary>
    public DurableContent Durable { get; } = new();

    /// <summary>A batch may have got to the disk, or not, when the process dies now.</summary>
    public bool IsCommitting => _underWay is { Count: > 0 };

    /// <summary>When the current commit began, or 0.</summary>
    public long SinceMicros => _underWay is null ? 0 : _underWaySinceMicros;

    public void Begin(LogBatch batch, Action done)
    {
        _waiting.Enqueue((batch, done));
        BeginNext();
    }

    /// <summary>Crash in the middle of a commit: written, not synced. What a turn brings after a stall is not there
    /// before the stall is over.</summary>
    public void TearCommit()
    {
        if (node.Disk.IsCut || node.Disk.Damage.IsPresent || _underWay is not { Count: > 0 } batch
            || _underWaySinceMicros > world.NowMicros || world.Chance(0.3))
            return;
        world.Counters.Count("fault: torn commit");
        node.Disk.FailsSyncs = true;
        try
        {
            log.Commit(batch);
        }
        catch (FatalStorageException)
        {
            // What the disk holds of it is decided when the power fails.
            world.Counters.Count("commit torn by a crash");
        }
        finally
        {
            node.Disk.FailsSyncs = false;
        }
    }

    private void BeginNext()
    {
        if (_busy || !_waiting.TryDequeue(out var next))
            return;
        _busy = true;
        _underWay = next.Batch;
        _underWaySinceMicros = world.NowMicros + node.Clock.StallMicros;
        node.Later(node.SyncMicros(), () => Commit(next.Batch, next.Done));
    }

    private void Commit(LogBatch batch, Action done)
    {
        if (node.IsDiskHung)
        {
            node.Later(HungPollMicros, () => Commit(batch, done));
            return;
        }
        try
        {
            if (batch.Count > 0 && !node.Survives(() => log.Commit(batch)))
                return;
        }
        catch (FatalStorageException) when (node.Disk.FailsSyncs)
        {
            node.Disk.FailsSyncs = false;
            node.Crash(losesPower: true, "its disk failed a sync");
            return;
        }
        catch (Exception failure) when (node.Disk.Damage.IsPresent && DiskDamage.Explains(failure))
        {
            node.Refuse(failure);
            return;
        }
        if (batch.Count > 0)
            Durable.Note(log);
        _underWay = null;
        // The thread may be stopped between the sync and telling the loop.
        node.Later(world.Between(5, 200), () =>
        {
            done();
            _busy = false;
            BeginNext();
        });
    }
}
