using System.Runtime.CompilerServices;
using ShardStore.Engine;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Where a node's loops find the shards that they may read themselves, by shard id.</summary>
public sealed class ReadBoard(int loops, IClock clock)
{
    private readonly Lock _opening = new();
    private readonly PageCache[] _pages = [.. Enumerable.Range(0, loops).Select(static _ => new PageCache())];
    private volatile LeasedReads?[] _shards = [];

    public KeyHolds Holds { get; } = new();

    public ReaderBudget Budget { get; init; } = new(HeapLimits.OfThisProcess.HeapBytes);

    /// <summary>A loop's reads and its own shards' writes share one cache.</summary>
    public PageCache PagesOf(int loop) => _pages[loop];

    /// <summary>For a replica that begins; in the place of the one before.</summary>
    public LeasedReads Open(ShardMeter meter)
    {
        var reads = new LeasedReads(_pages, meter, clock, Holds, Budget);
        lock (_opening)
        {
            var shards = _shards;
            if (meter.ShardId >= shards.Length)
                Array.Resize(ref shards, 2 * (meter.ShardId + 1));
            Volatile.Write(ref shards[meter.ShardId], reads);
            _shards = shards;
        }
        return reads;
    }

    /// <summary>For a replica that has been removed. Shard's loop.</summary>
    public void Close(ReplicaGroup group)
    {
        if (group.Leased is not { } reads)
            return;
        reads.Close();
        lock (_opening)
            Interlocked.CompareExchange(ref _shards[group.Id], null, reads);
    }

    public LeasedReads? Find(int shard) =>
        _shards is var shards && shard < shards.Length ? Volatile.Read(ref shards[shard]) : null;

    /// <summary>
    /// Answers a command that only reads keys of one shard, on the loop of its connection. If it returns false, the
    /// shard's loop must answer.
    /// </summary>
    public bool TryAnswer(int loop, ClientRequest request) =>
        request.Spec.ReadsKeysOnly && Find(request.ShardId)?.TryRead(loop, request) == LeasedRead.Answered;

    /// <summary>
    /// Returns how many reads of a run it has answered, from the first on. One reading of the clock confirms all their
    /// leases.
    /// </summary>
    public int Answer(int loop, ReadOnlySpan<ClientRequest> run)
    {
        var readers = default(RunReaders);
        var (count, startMicros, untilMicros) = (0, clock.MonotonicMicros, long.MaxValue);
        if (run.Length > 1)
            Prefetch(loop, run);
        foreach (var read in run)
        {
            if (Find(read.ShardId) is not { } shard
                || shard.Execute(loop, read, startMicros, out var leaseMicros) != LeasedRead.Answered)
                break;
            untilMicros = Math.Min(untilMicros, leaseMicros);
            readers[count++] = shard.ReaderOf(loop);
        }
        var nowMicros = clock.MonotonicMicros;
        var isLeased = nowMicros < untilMicros;
        for (var i = 0; i < count; i++)
        {
            if (isLeased)
                readers[i].Count(run[i], startMicros, nowMicros, count);
            else
                LeasedReads.Discard(run[i]);
        }
        return isLeased ? count : 0;
    }

    /// <summary>A lookup waits for memory twice, for its bucket and for its record. The waits of a run overlap.
    /// </summary>
    private void Prefetch(int loop, ReadOnlySpan<ClientRequest> run)
    {
        var (readers, count) = (default(RunReaders), 0);
        Span<long> keys = stackalloc long[IRequestRouter.RunReadsMax];
        foreach (var read in run)
        {
            if (Find(read.ShardId)?.FindReader(loop) is not { } reader)
                break;
            (readers[count], keys[count]) = (reader, reader.PrefetchIndex(read));
            count++;
        }
        for (var i = 0; i < count; i++)
            readers[i].PrefetchRecord(keys[i]);
    }

    [InlineArray(IRequestRouter.RunReadsMax)]
    private struct RunReaders
    {
        private LeasedReader _first;
    }
}
