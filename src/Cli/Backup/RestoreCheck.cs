using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>Reads all shards before the first key is written, and checks that the cluster can store their keys.
/// </summary>
internal sealed class RestoreCheck(TargetDatabases target, KeyRules rules, WorkProgress progress) : IRecordVisitor
{
    private const int RecordsPerStep = 2048;

    private readonly Dictionary<(int Database, KeyType Type), KvBytes> _examples = [];
    private long _bytes;

    /// <summary>Returns the databases in which keys will be restored.</summary>
    public async Task<int[]> RunAsync(IReadOnlyList<SourceShard> shards, CancellationToken stop)
    {
        progress.Begin("checking the keys", shards.Sum(shard => shard.Bytes));
        foreach (var shard in shards)
        {
            Read(await shard.OpenAsync(), stop);
            progress.Add(shard.Bytes);
        }
        foreach (var ((database, type), key) in _examples)
        {
            var probe = new TargetProbe(await target.OpenAsync((ulong)database, stop), stop);
            await (type == KeyType.String
                ? probe.RequireWriteAsync("SET", key, "SET", key, "", "PXAT", "0") : probe.RequireRestoreAsync(key));
            await probe.RequireTypeAsync(type, key);
        }
        // It is not known yet how many of the keys the cluster already has.
        if (!rules.KeepsExisting)
            await new TargetProbe(target.First, stop).RequireRoomAsync(() => _bytes);
        return [.. _examples.Keys.Select(each => each.Database).Distinct()];
    }

    public void Visit(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space.Kind != KeySpace.User || !rules.Selects(key))
            return;
        if (!_examples.ContainsKey((space.Database, KeyTypes.Of(sequence))))
            _examples[(space.Database, KeyTypes.Of(sequence))] = key.ToArray();
        if (expireAtMs == 0 || expireAtMs > target.First.NowMs)
            _bytes += key.Length + KeyTypes.ValueBytes(sequence, value);
    }

    private void Read(UnpackedShard unpacked, CancellationToken stop)
    {
        try
        {
            var cursor = 0UL;
            do
            {
                stop.ThrowIfCancellationRequested();
                cursor = unpacked.Store.Scan(cursor, RecordsPerStep, this);
            }
            while (cursor != 0);
        }
        finally
        {
            unpacked.Close();
        }
    }
}
