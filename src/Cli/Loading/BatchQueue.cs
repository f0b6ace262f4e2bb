using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;

namespace ShardStore.Cli.Loading;

/// <summary>A key with its encoded <see cref="BulkRecord"/>.</summary>
/// <param name="Key">The key.</param>
/// <param name="Record">Its record.</param>
/// <param name="UserBytes">The size of the key and its value.</param>
/// <param name="ChangesAtMs">When the key or one of its fields expires, or 0.</param>
internal readonly record struct BulkItem(KvBytes Key, KvBytes Record, int UserBytes = 0, long ChangesAtMs = 0)
{
    private static readonly KvBytes s_noValue = new BulkRecord(BulkForm.None, expireAtMs: 0, []).ToArray();

    public BulkItem WithoutValue => this with { Record = s_noValue };
}

/// <summary>Collects records into batches for the shards of one database, and keeps a bounded number of batches in
/// progress. Only one caller may use it at a time.</summary>
internal sealed class BatchQueue(RestoreTarget target, Func<IReadOnlyList<BulkItem>, Task> send) : IAsyncDisposable
{
    /// <summary>A replica applies this much within a few milliseconds.</summary>
    private const int BatchBytesMax = 224 << 10;
    private const int BatchKeysMax = 2048;

    /// <summary>Beside other clients, each node stores about one batch of this size at a time.</summary>
    private const int GentleBatchBytesMax = 32 << 10;

    /// <summary>With very many shards, the batches get smaller.</summary>
    private const int OpenBytesMax = 16 << 20;

    private const int RunningPerNodeMax = 4;
    private const int RunningBytesMax = 32 << 20;

    private readonly Dictionary<int, Batch> _open = [];
    private readonly Queue<Batch> _full = [];
    private readonly Queue<(Task Task, int Bytes)> _running = [];
    private readonly int _batchBytesMax = target.IsInUse ? GentleBatchBytesMax : BatchBytesMax;
    private long _runningBytes;

    public bool HasFull => _full.Count > 0;

    /// <summary>Copies the key and the record.</summary>
    public void Add(ReadOnlySpan<byte> key, BulkRecord record, int userBytes = 0, long changesAtMs = 0)
    {
        var (shard, bytes) = (target.Shards.ShardOf(key), key.Length + record.Length);
        if (!_open.TryGetValue(shard, out var batch) || !batch.HasRoomFor(bytes))
        {
            if (batch is not null)
                _full.Enqueue(batch);
            var usualBytes = Math.Min(_batchBytesMax, OpenBytesMax / target.Shards.Count);
            _open[shard] = batch = new Batch(Math.Max(bytes, usualBytes));
        }
        var room = batch.Take(bytes);
        key.CopyTo(room.Span);
        record.Encode(room.Span[key.Length..]);
        batch.Items.Add(new(new KvBytes(room[..key.Length]), new KvBytes(room[key.Length..]), userBytes, changesAtMs));
        // A large value must not wait in memory for the next key of its shard.
        if (bytes >= _batchBytesMax && _open.Remove(shard))
            _full.Enqueue(batch);
    }

    /// <summary>Starts the full batches, and waits for earlier ones as far as the limits require.</summary>
    public async ValueTask SendFullAsync()
    {
        var runningMax = target.IsInUse ? Math.Max(1, target.NodeCount / target.Shards.Replicas)
            : RunningPerNodeMax * Math.Min(target.NodeCount, target.Shards.Count);
        while (_full.TryDequeue(out var batch))
        {
            while (_running.Count >= runningMax || _runningBytes > RunningBytesMax)
                await FinishOldestAsync();
            _running.Enqueue((send(batch.Items), batch.Bytes));
            _runningBytes += batch.Bytes;
        }
    }

    /// <summary>Returns when every record has been handled.</summary>
    public async Task FlushAsync()
    {
        foreach (var batch in _open.Values)
            _full.Enqueue(batch);
        _open.Clear();
        await SendFullAsync();
        while (_running.Count > 0)
            await FinishOldestAsync();
    }

    /// <summary>After a failure, this waits for the other batches, so that none is written later.</summary>
    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_running.Select(each => each.Task)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Task FinishOldestAsync()
    {
        var (task, bytes) = _running.Dequeue();
        _runningBytes -= bytes;
        return task;
    }

    private sealed class Batch(int capacity)
    {
        private readonly byte[] _bytes = GC.AllocateUninitializedArray<byte>(capacity);

        public List<BulkItem> Items { get; } = [];
        public int Bytes { get; private set; }

        public bool HasRoomFor(int bytes) => bytes <= _bytes.Length - Bytes && Items.Count < BatchKeysMax;

        public Memory<byte> Take(int bytes) => _bytes.AsMemory((Bytes += bytes) - bytes, bytes);
    }
}
