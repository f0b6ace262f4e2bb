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
    public bool TryAnswer(int loop, ClientRequest request, ReadProof proof) =>
        request.Spec.ReadsKeysOnly && Find(request.ShardId)?.TryRead(loop, request, proof) == LeasedRead.Answered;

    /// <summary>
    /// Returns how many reads of a run it has answered, from the first on. They share their readings of the clock.
    /// </summary>
    public int Answer(int loop, ReadOnlySpan<ClientRequest> run, ReadProof proof)
    {
        var (readers, count, startMicros) = (default(RunReaders), 0, clock.MonotonicMicros);
        Span<long> untilMicros = stackalloc long[IRequestRouter.RunReadsMax];
        if (run.Length > 1)
            Prefetch(loop, run);
        foreach (var read in run)
        {
            if (Find(read.ShardId) is not { } shard
                || shard.Execute(loop, read, proof, startMicros, out untilMicros[count]) != LeasedRead.Answered)
                break;
            readers[count++] = shard.ReaderOf(loop);
        }
        var (nowMicros, answered) = (clock.MonotonicMicros, 0);
        for (var i = 0; i < count; i++)
        {
            readers[i].CountWork(run[i], nowMicros - startMicros, count);
            // After one read is discarded, the later ones must be too.
            var isNext = answered == i;
            if (readers[i].TryEnd(run[i], isNext ? proof : ReadProof.Immediate, nowMicros, isNext ? untilMicros[i] : 0))
                answered++;
        }
        return answered;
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
