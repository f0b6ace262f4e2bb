using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>Reads all shards before the first key is written, and checks that the cluster can store their keys.
/// </summary>
internal sealed class RestoreCheck(
    TargetDatabases target, KeyRules rules, WorkProgress progress, CancellationToken stop)
{
    private readonly Dictionary<int, KvBytes> _examples = [];

    /// <summary>The size of the keys and values that will be restored.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of keys that only the exclusions keep from being restored.</summary>
    public long Excluded { get; private set; }

    /// <summary>Returns the databases in which keys will be restored. The first group is read last and stays open,
    /// which saves unpacking it again.</summary>
    public async Task<int[]> RunAsync(IReadOnlyList<ShardGroup> groups)
    {
        progress.Begin("checking the keys", groups.SelectMany(group => group.Shards).Sum(shard => shard.Bytes));
        foreach (var group in groups.Reverse())
        {
            await group.OpenAsync(InspectAsync);
            if (group.Start > 0)
                group.Close();
        }
        foreach (var (database, key) in _examples)
            await new TargetProbe(await target.OpenAsync((ulong)database, stop), stop).RequireLoadAsync(key);
        // It is not known yet how many of the keys the cluster already has.
        if (!rules.KeepsExisting)
            await new TargetProbe(target.First, stop).RequireRoomAsync(() => Bytes);
        return [.. _examples.Keys];
    }

    private async Task<UnpackedShard> InspectAsync(SourceShard shard)
    {
        var found = new Findings(rules, target.First.NowMs, stop);
        var unpacked = await shard.InspectAsync(found);
        lock (_examples)
        {
            foreach (var (database, key) in found.Examples)
                _examples[database] = key;
            Bytes += found.Bytes;
            Excluded += found.Excluded;
        }
        progress.Add(shard.Bytes);
        return unpacked;
    }

    private sealed class Findings(KeyRules rules, long nowMs, CancellationToken stop) : IRecordVisitor
    {
        public Dictionary<int, KvBytes> Examples { get; } = [];

        public long Bytes { get; private set; }

        public long Excluded { get; private set; }

        public void Visit(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
        {
            stop.ThrowIfCancellationRequested();
            if (space.Kind != KeySpace.User || KeyTypes.Of(sequence) == KeyType.Unfinished || !rules.Matches(key))
                return;
            if (rules.Exclusions?.Contains(key) == true)
            {
                Excluded++;
                return;
            }
            if (!Examples.ContainsKey(space.Database))
                Examples[space.Database] = key.ToArray();
            if (expireAtMs == 0 || expireAtMs > nowMs)
                Bytes += key.Length + KeyTypes.ValueBytes(sequence, value);
        }
    }
}
