using ShardStore.Node.Clocks;
using ShardStore.Node.Requests;
using ShardStore.Node.Telemetry;

namespace ShardStore.Node.Replication;

/// <summary>Where a node's loops find the shards that they may read themselves, by shard id.</summary>
public sealed class ReadBoard(int loops, IClock clock)
{
    private readonly Lock _opening = new();
    private volatile LeasedReads?[] _shards = [];

    /// <summary>For a replica that begins; in the place of the one before.</summary>
    public LeasedReads Open(ShardMeter meter)
    {
        var reads = new LeasedReads(loops, meter, clock);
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

    /// <summary>Answers a command that only reads keys of one shard, on the loop of its connection, which has nothing
    /// else under way. False: the shard's loop must answer.</summary>
    public bool TryAnswer(int loop, ClientRequest request) =>
        request.Spec.ReadsKeysOnly && _shards is var shards && request.ShardId < shards.Length
        && Volatile.Read(ref shards[request.ShardId]) is { } shard
        && shard.TryRead(loop, request) == LeasedRead.Answered;
}
