namespace ShardStore.Cli.Backup;

/// <summary>Consecutive shards of a backup that are unpacked and restored at the same time.</summary>
/// <param name="start">The place of the first one in the backup.</param>
/// <param name="shards">The shards.</param>
internal sealed class ShardGroup(int start, IReadOnlyList<SourceShard> shards) : IDisposable
{
    private readonly UnpackedShard?[] _open = new UnpackedShard?[shards.Count];

    public int Start => start;

    public IReadOnlyList<SourceShard> Shards => shards;

    /// <summary>A group has at least one shard, however large that is.</summary>
    public static List<ShardGroup> Divide(IReadOnlyList<SourceShard> shards, int countMax, long bytesMax)
    {
        List<ShardGroup> groups = [];
        for (var (first, end) = (0, 1); first < shards.Count; first = end++)
        {
            var bytes = shards[first].Bytes;
            while (end < shards.Count && end - first < countMax && (bytes += shards[end].Bytes) <= bytesMax)
                end++;
            groups.Add(new ShardGroup(first, [.. shards.Take(first..end)]));
        }
        return groups;
    }

    /// <summary>Opens the shards that are not open yet, and returns all.</summary>
    public async Task<UnpackedShard[]> OpenAsync(Func<SourceShard, Task<UnpackedShard>> open)
    {
        await Task.WhenAll(shards.Select((shard, i) => Task.Run(async () => _open[i] ??= await open(shard))));
        return _open!;
    }

    /// <summary>The shards can be opened again afterward.</summary>
    public void Close() => Release(shard => shard.Close());

    public void Dispose() => Release(shard => shard.Dispose());

    private void Release(Action<UnpackedShard> release)
    {
        for (var i = 0; i < _open.Length; i++)
        {
            if (Interlocked.Exchange(ref _open[i], null) is { } shard)
                release(shard);
        }
    }
}
