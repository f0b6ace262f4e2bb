using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Merges the load history of the cluster's state into this node's. A snapshot brings all of it at once, which
/// for a thousand shards is seconds of work: that is done a little at each tick, since the loop serves shards, too.
/// Owned by the first loop.</summary>
internal sealed class HistoryLoader(MetaStateMachine machine, LoadKeeper loads, IClock clock)
{
    /// <summary>Half of a turn.</summary>
    private const long TickMicrosMax = 5_000;
    private IEnumerator<byte[]>? _unread;

    /// <summary>The rest of the history comes with the copy that replaces the store.</summary>
    public event Action<StorageCorruptException>? MetDamage;

    /// <summary>Follows the metadata from now on.</summary>
    public void RunOn(ReplicaHost first)
    {
        machine.Changed += OnChanged;
        MetDamage += damage => first.Damage.Report(first.Group(BootstrapLayout.MetaGroup)!, damage);
        first.Ticked += _ =>
        {
            // A work item makes the loop tick at its full rate. An idle one would need minutes for a long history.
            if (loads.IsCatchingUp)
                first.Mailbox.Post(Tick);
        };
    }

    /// <param name="command">Null: a snapshot replaced the state.</param>
    public void OnChanged(MetaCommand? command)
    {
        // Batches may be merged in any order, and twice.
        if (command is AppendHistory history)
            loads.TryMerge(history.Batch, out _, history.IsImport);
        else if (command is null)
            Read(machine.ReadHistory().GetEnumerator());
    }

    public void Tick()
    {
        var untilMicros = clock.MonotonicMicros + TickMicrosMax;
        try
        {
            while (_unread is not null && clock.MonotonicMicros < untilMicros)
            {
                if (_unread.MoveNext())
                    loads.TryMerge(_unread.Current, out _);
                else
                    Read(null);
            }
        }
        catch (StorageCorruptException damage)
        {
            Read(null);
            MetDamage?.Invoke(damage);
        }
    }

    private void Read(IEnumerator<byte[]>? batches)
    {
        _unread?.Dispose();
        _unread = batches;
        loads.IsCatchingUp = batches is not null;
    }
}
