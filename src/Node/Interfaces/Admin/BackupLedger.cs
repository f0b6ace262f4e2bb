using System.Collections.Concurrent;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Remembers when this node last sent each shard to a backup client. It is kept in memory only.</summary>
internal sealed class BackupLedger
{
    private readonly ConcurrentDictionary<int, ShardBackupView> _sent = new();

    public IEnumerable<ShardBackupView> Shards => _sent.Values;

    public void Record(ClusterReading reading, int shard, long? bytes)
    {
        _sent[shard] = new ShardBackupView(shard, reading.NameOf(reading.SelfNode), reading.UnixMs, bytes);
        if (_sent.Count <= reading.View.Map.Shards.Length)
            return;
        // Splits and merges replace shards, whose entries would otherwise accumulate.
        foreach (var replaced in _sent.Keys.Where(id => reading.View.Map.Shard(id) is null))
            _sent.TryRemove(replaced, out _);
    }
}
