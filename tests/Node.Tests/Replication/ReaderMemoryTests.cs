using ShardStore.Engine;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Tests.Replication;

/// <summary>A node has a reader for each pair of a shard and a loop.</summary>
public sealed class ReaderMemoryTests : IDisposable
{
    private const int Loops = 64;
    private const int ShardBytes = Loops * (16 << 10);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();
    private readonly ReadBoard _board = new(Loops, SystemClock.Instance) { Budget = new(16 * 2 * ShardBytes) };
    private readonly ClientRequest _read = new(DetachedOwner.Instance);
    private readonly ShardReplica _shard;

    public ReaderMemoryTests()
    {
        var key = new byte[30_000];
        var store = new FasterStoreEngine(new StoreOptions()).Create(Path.Combine(_directory.FullName, "store"));
        store.Put(KeySpace.User, key, new byte[200_000], expireAtMs: 0, sequence: 1);
        _shard = new ShardReplica(shardId: 1, store, clockMs: 0, events: null, startsClosed: false);
        _read.Prepare(protocol: 2);
        _read.Arguments.Add("strlen"u8);
        _read.Arguments.Add(key);
        _read.Spec = ShardCommands.Table.Find("strlen"u8)!;
    }

    public void Dispose()
    {
        _shard.Store.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public void Readers_keep_neither_large_keys_nor_large_values()
    {
        Assert.Equal(Loops, CountAnswers(Open()));
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(Loops, CountAnswers(Open()));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, ShardBytes);
    }

    [Fact]
    public void A_shard_beyond_the_budget_is_read_only_by_its_own_loop_until_there_is_room()
    {
        var (first, _, third) = (Open(), Open(), Open());
        third.Probe(loop: 5, _read);
        Assert.Equal(1, CountAnswers(third));
        first.Close();
        third.Allow(_shard, appliedIndex: 1, untilMicros: long.MaxValue);
        Assert.Equal(Loops, CountAnswers(third));
    }

    private LeasedReads Open()
    {
        var reads = _board.Open(_shard.Meter);
        reads.PublishView(new ReplicaView(new ReplicaId(1), new Term(1), new ReplicaId(1), Configuration.Empty));
        reads.Allow(_shard, appliedIndex: 1, untilMicros: long.MaxValue);
        return reads;
    }

    private int CountAnswers(LeasedReads reads) => Enumerable.Range(0, Loops).Count(loop =>
    {
        _read.Reply.Clear();
        return reads.TryRead(loop, _read, ReadProof.Immediate) == LeasedRead.Answered
            && _read.Reply.Written.SequenceEqual(":200000\r\n"u8);
    });
}
