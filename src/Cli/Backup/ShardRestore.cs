using ShardStore.Cli.Loading;
using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>Puts the keys that one unpacked shard has in the target's database into a cluster, and reads them back.
/// Most of them go in batches, and the others through <see cref="ValueRestore"/>.</summary>
internal sealed class ShardRestore(IKeyValueStore store, RestoreTarget target, RestoreTally tally, KeyRules rules)
    : IRecordVisitor
{
    private const int StepKeysMax = 2048;
    private const int StepBytes = 1 << 20;

    /// <summary>A scan cannot pause, so the values beyond this are left out and read again after its step.</summary>
    private const int WaitingBytesMax = 8 * StepBytes;

    private const int CollectionsAtOnce = 128;

    private readonly KeySpace _space = Databases.KeysOf(target.Database);
    private readonly OfflineKeys _shard = new(store);
    private readonly PieceWriter _pieces = new(store);
    private readonly long _startedMs = target.NowMs;
    private readonly Queue<byte[]> _leftOut = [];
    private readonly List<StoredCollection> _single = [];

    // The queue of the current scan, which owns it.
    private BatchQueue _queue = null!;
    private bool _isReadingBack;
    private long _batchedCount;
    private long _nowMs;
    private long _passedBytes;
    private long _waitingBytes;

    /// <param name="passed">Receives the sizes of the keys and values that have been handled.</param>
    /// <param name="stop">Cancels the writes.</param>
    public Task WriteAsync(Action<long> passed, CancellationToken stop) =>
        ScanAsync(new BatchRestore(target, tally, rules, stop).WriteAsync, passed, stop);

    /// <summary>Looks for the keys of the batches, unless a count has shown that they are there.</summary>
    public async Task ReadBackAsync(bool areCounted, CancellationToken stop)
    {
        if (!rules.ReadsBackLater || _batchedCount == 0)
            return;
        _isReadingBack = true;
        if (areCounted)
            tally.OnReadBack(_batchedCount);
        else
            await ScanAsync(new BatchRestore(target, tally, rules, stop).ReadBackAsync, _ => { }, stop);
    }

    public void VisitKey(KeySpace space, ReadOnlySpan<byte> key, int valueBytes, long expireAtMs, ulong sequence)
    {
        if (space == _space)
            _leftOut.Enqueue(key.ToArray());
    }

    public void Visit(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space != _space || _waitingBytes > WaitingBytesMax)
        {
            VisitKey(space, key, value.Length, expireAtMs, sequence);
            return;
        }
        var (type, bytes) = (KeyTypes.Of(sequence), key.Length + KeyTypes.ValueBytes(sequence, value));
        var dueAtMs = type == KeyType.Hash ? PieceWriter.DueAtMsOf(value) : 0;
        var isWanted = type != KeyType.Unfinished && rules.Selects(key);
        if (isWanted && IsSingle(type, bytes, dueAtMs))
        {
            var single = new StoredCollection(_shard, key.ToArray(), type, bytes, expireAtMs) { NowMs = _nowMs };
            if (!_isReadingBack)
                _single.Add(single with { Database = target.Database });
            return;
        }
        _passedBytes += bytes;
        if (isWanted && (expireAtMs == 0 || expireAtMs > _nowMs))
        {
            var record = RecordOf(key, value, expireAtMs, sequence);
            var changesAtMs = dueAtMs == 0 || (expireAtMs != 0 && expireAtMs < dueAtMs) ? expireAtMs : dueAtMs;
            _queue.Add(key, record, (int)bytes, changesAtMs);
            _waitingBytes += key.Length + record.Length;
            _batchedCount++;
        }
        else if (isWanted && !_isReadingBack)
        {
            tally.OnExpired();
        }
    }

    /// <summary>A hash whose fields expire can only be judged field by field.</summary>
    private bool IsSingle(KeyType type, long bytes, long dueAtMs) => type == KeyType.String
        ? bytes > StoredCollection.StringPartBytes
        : bytes > StoredCollection.OnePieceBytesMax
            || (dueAtMs != 0 && (rules.ComparesValues || dueAtMs <= _startedMs));

    private BulkRecord RecordOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (rules.IsDryRun || (_isReadingBack && !rules.ComparesValues))
            return default;
        if (KeyTypes.Of(sequence) == KeyType.String)
            return new BulkRecord(BulkForm.String, expireAtMs, value);
        long next = 0;
        var piece = _pieces.Write(key, value, sequence, ref next);
        Invariant.Check(next == 0, "a small collection is one piece");
        return new BulkRecord(BulkForm.Piece, expireAtMs, piece);
    }

    private async Task ScanAsync(Func<IReadOnlyList<BulkItem>, Task> send, Action<long> passed, CancellationToken stop)
    {
        await using var queue = new BatchQueue(target, send);
        _queue = queue;
        var (cursor, keys, record) = (default(KeyCursor), 1, new RecordBuffer());
        do
        {
            stop.ThrowIfCancellationRequested();
            _nowMs = target.NowMs;
            cursor = store.ScanSpace(_space, cursor, keys, this);
            keys = (int)Math.Clamp(keys * (long)StepBytes / Math.Max(1, _waitingBytes), 1, StepKeysMax);
            for (_waitingBytes = 0; _leftOut.TryDequeue(out var key); _waitingBytes = 0)
            {
                await queue.SendFullAsync();
                Invariant.Check(store.TryRead(_space, key, record), "an unpacked shard does not change");
                Visit(_space, key, record.Value, record.ExpireAtMs, record.Sequence);
            }
            await queue.SendFullAsync();
            await RestoreSingleAsync(passed, stop);
            passed(_passedBytes);
            _passedBytes = 0;
        }
        while (cursor != default);
        await queue.FlushAsync();
    }

    /// <summary>Long strings take turns, because each needs much memory.</summary>
    private async Task RestoreSingleAsync(Action<long> passed, CancellationToken stop)
    {
        foreach (var values in _single.ToLookup(value => value.Type == KeyType.String ? 1 : CollectionsAtOnce))
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = values.Key, CancellationToken = stop };
            await Parallel.ForEachAsync(values, options, async (value, token) =>
            {
                await new ValueRestore(target, tally, rules, token).RunAsync(value);
                passed(value.Bytes);
            });
        }
        _single.Clear();
    }
}
