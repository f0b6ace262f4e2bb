using ShardStore.Node.Clocks;
using ShardStore.Node.Requests;
using ShardStore.Node.Telemetry;

namespace ShardStore.Node.Replication;

/// <summary>Where a node's loops find the shards that they may read themselves, by shard id.</summary>
public sealed class ReadBoard(int loops, IClock clock)
{
    private readonly LeasedReads?[] _shards = new LeasedReads?[Routing.ShardMap.ShardIdMax + 1];

    /// <summary>For a replica that begins; in the place of the one before.</summary>
    public LeasedReads Open(ShardMeter meter)
    {
        var reads = new LeasedReads(loops, meter, clock);
        Volatile.Write(ref _shards[meter.ShardId], reads);
        return reads;
    }

    /// <summary>Answers a command that only reads keys of one shard, on the loop of its connection, which has nothing
    /// else under way. False: the shard's loop must answer.</summary>
    public bool TryAnswer(int loop, ClientRequest request) =>
        request.Spec.ReadsKeysOnly && Volatile.Read(ref _shards[request.ShardId]) is { } shard
        && shard.TryRead(loop, request) == LeasedRead.Answered;
}
