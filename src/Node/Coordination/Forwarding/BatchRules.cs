using System.Collections.Frozen;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>pipeline-order: which requests wait for the earlier ones of their connection on other shards.</summary>
public enum PipelineOrder
{
    /// <summary>None do.</summary>
    Shard,

    /// <summary>A write that may hand work to another client waits for earlier writes, and other writes become visible
    /// in order, as a <see cref="WriteGroup"/>.</summary>
    Writes,

    /// <summary>All take effect in order. Reads are validated (<see cref="ReadOrder"/>), and a long series of writes
    /// runs as one transaction.</summary>
    Strict,
}

/// <summary>Decides which of a connection's waiting requests may be sent at the same time. Owned by a loop.</summary>
internal sealed class BatchRules(ContendedSlots contended)
{
    public const int TransactionRequestsMax = 512;
    public const int TransactionBytesMax = 1 << 20;

    /// <summary>A transaction across shards takes about as long as this many batches of writes.</summary>
    private const int BatchesPerTransaction = 4;

    private const int LongReadBatch = 32;

    private static readonly FrozenSet<string> s_handOvers =
    [
        "lpush", "rpush", "lpushx", "rpushx", "linsert", "lmove", "blmove", "rpoplpush", "brpoplpush", "xadd", "zadd",
        "publish", "spublish",
    ];

    private readonly HashSet<int> _readSlots = [];
    private bool _isCaptured;

    /// <summary>Whether a command may hand work to another client.</summary>
    public static bool HandsOver(CommandSpec command) => s_handOvers.Contains(command.Name);

    /// <summary>Returns how many requests, from the first on, should run as one transaction across shards, or 0. Such a
    /// transaction keeps any order, so it also replaces a long series of batches that would wait for each other.
    /// A change stream would get only the last of its writes to a key, so those that it captures are left out.
    /// </summary>
    public int CountTransaction(ReadOnlySpan<ClientRequest> waiting, PipelineOrder order, ChangeCatalog changes)
    {
        var (count, bytes) = (0, 0L);
        // A transaction is much slower than a batch of reads.
        if (order == PipelineOrder.Strict && waiting.Length >= LongReadBatch && !waiting[0].IsWrite
            && CountOrdered(waiting[..LongReadBatch], order) == LongReadBatch)
            return 0;
        while (count < Math.Min(waiting.Length, TransactionRequestsMax) && MayJoin(waiting[count])
            && (bytes += waiting[count].PayloadBytes) <= TransactionBytesMax)
            count++;
        return NeedsManyBatches(waiting[..count], order)
            && NeedsManyBatches(waiting[..(count = CountUncaptured(waiting[..count], changes))], order)
            ? count : waiting[0].Forwarding.IsCrossShard ? 1 : 0;
    }

    /// <summary>Returns how many requests may be sent to their shards. A write is not in the same batch as an earlier
    /// read of its slot, because that read might be repeated.</summary>
    public int CountBatch(ReadOnlySpan<ClientRequest> waiting, PipelineOrder order)
    {
        var countMax = CountOrdered(waiting[..Math.Min(waiting.Length, ForwardedClient.BatchRequestsMax)], order);
        var (examined, readsMany) = (0, order == PipelineOrder.Strict);
        _readSlots.Clear();
        for (var count = 1; count < countMax; count++)
        {
            if (waiting[count] is not { IsWrite: true } write)
                continue;
            for (; examined < count; examined++)
            {
                if (waiting[examined] is not { IsWrite: false } read)
                    continue;
                _readSlots.Add(read.Slot);
                readsMany |= !read.Spec.HasSingleKey;
            }
            if (_readSlots.Count > 0 && (readsMany || !write.Spec.HasSingleKey || _readSlots.Contains(write.Slot)))
                return count;
        }
        return countMax;
    }

    /// <summary>Whether the writes of a batch could become visible in another order without a group.</summary>
    public static bool NeedsGroup(ReadOnlySpan<Attempt> batch, PipelineOrder order)
    {
        if (order != PipelineOrder.Writes || batch.Length < 2)
            return false;
        var (shard, isSpread, isOrdered) = (0, false, false);
        foreach (ref readonly var attempt in batch)
        {
            if (attempt.Request is not { IsWrite: true } write)
                continue;
            isSpread |= shard != 0 && shard != write.ShardId;
            isOrdered |= write.Forwarding.MayCrossShards;
            if (isSpread && isOrdered)
                return true;
            shard = write.ShardId;
        }
        return false;
    }

    /// <summary>Whether a request may be added to the transaction that its connection has in progress.</summary>
    public static bool MayFollow(TransactionSubmission submission, ClientRequest next) =>
        submission.IsWrite && next.Forwarding.IsCrossShard && MayJoin(submission.First) && MayJoin(next);

    /// <summary>Counts the requests up to the first one that must wait for another shard.</summary>
    public int CountOrdered(ReadOnlySpan<ClientRequest> waiting, PipelineOrder order)
    {
        var reads = 0;
        while (order == PipelineOrder.Strict && reads < waiting.Length && ReadOrder.Covers(waiting[reads]))
            reads++;
        return reads == waiting.Length ? reads : Math.Max(reads, CountUnvalidated(waiting, order));
    }

    private int CountUnvalidated(ReadOnlySpan<ClientRequest> waiting, PipelineOrder order)
    {
        // Each is 0, the only such shard, or -1 for several.
        var (written, exclusive) = (0, 0);
        var hasContention = order == PipelineOrder.Writes && contended.HasAny;
        for (var count = 0; count < waiting.Length; count++)
        {
            var (next, shard) = (waiting[count], waiting[count].ShardId);
            if (next.Forwarding.IsCrossShard)
                return count;
            if (!next.Forwarding.MayCrossShards || !(next.IsWrite || order == PipelineOrder.Strict))
                continue;
            var staysAlone = order == PipelineOrder.Strict || (hasContention && contended.MayContain(next));
            if ((exclusive != 0 && exclusive != shard) || (written != 0 && written != shard
                && (staysAlone || (order == PipelineOrder.Writes && HandsOver(next)))))
                return count;
            written = written == 0 || written == shard ? shard : -1;
            // A script that turns out to need other shards runs again, and later writes there must not be earlier.
            if (staysAlone || next.Script?.Reach == ScriptReach.Unknown)
                exclusive = shard;
        }
        return waiting.Length;
    }

    private bool NeedsManyBatches(ReadOnlySpan<ClientRequest> waiting, PipelineOrder order)
    {
        var (batches, at) = (0, 0);
        for (; at < waiting.Length && batches <= BatchesPerTransaction; batches++)
        {
            batches += waiting[at].Forwarding.IsCrossShard ? BatchesPerTransaction - 1 : 0;
            at += waiting[at].Forwarding.IsCrossShard ? 1 : CountOrdered(waiting[at..], order);
        }
        return batches > BatchesPerTransaction;
    }

    /// <summary>Counts the requests up to the first write within one shard that a change stream captures.</summary>
    private int CountUncaptured(ReadOnlySpan<ClientRequest> waiting, ChangeCatalog changes)
    {
        _isCaptured = false;
        for (var count = 0; count < waiting.Length && changes.Definitions.Count > 0; count++)
        {
            if (waiting[count] is not { IsWrite: true, Forwarding.IsCrossShard: false } write)
                continue;
            ShardCommands.VisitKeys(write.Spec, write.Arguments.List, (Rules: this, changes, write.Database),
                static (state, _, key) => state.Rules._isCaptured |= state.changes.Captures(state.Database, key));
            if (_isCaptured)
                return count;
        }
        return waiting.Length;
    }

    /// <summary>WATCH must not see the provisional versions of earlier writes in the same transaction.</summary>
    private static bool MayJoin(ClientRequest request) => request is
    {
        Forwarding: { MayCrossShards: true, RunsAlone: false },
        Spec.Name: not WatchCommand.Name,
    } && !request.Spec.Has(CommandFlags.ReportsUsage);

    private static bool HandsOver(ClientRequest write) => HandsOver(write.Spec)
        || write.Connection.Afterwards is not null
        || (write.Script is { } script && MayHandOver(script))
        || (write.Spec.Name == ExecCommand.Name && ExecCommand.Any(
            write.Arguments.List, static command => HandsOver(ShardCommands.Table.Resolve(command)!)));

    /// <summary>A script may do what its earlier runs did not, which is harmless because a group keeps the order.
    /// </summary>
    private static bool MayHandOver(ScriptCall script) => script.Reach == ScriptReach.Unknown || script.MayHandOver;
}
