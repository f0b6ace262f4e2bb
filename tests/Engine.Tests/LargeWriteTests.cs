using System.Buffers;
using System.Text;
using ShardStore.Resp;
using ShardStore.Tests;

namespace ShardStore.Engine.Tests;

[Trait("Category", Categories.Slow)]
public sealed class LargeWriteTests
{
    private const int Limit = 1 << 20;
    private const string TooLarge = "ERR the command needs more than 1 MiB";
    private const int Elements = 200;
    private static readonly string s_padding = new('v', 10_000);
    private readonly Replicas _shard = new();

    public LargeWriteTests()
    {
        for (var i = 0; i < Elements; i++)
            _shard.Write($"rpush q {i}{s_padding}", $"sadd s {i}{s_padding}", $"zadd z {i} {i}{s_padding}");
    }

    public static TheoryData<string> Excessive =>
    [
        "lpop q 1000", "rpop q 1000", "spop s 1000", "zpopmin z 1000", "zpopmax z 1000", "lmpop 1 q left count 1000",
        "zmpop 1 z max count 1000", "blmpop 0 1 q right count 1000", "bzmpop 0 1 z min count 1000", "sort q alpha",
        "sort s alpha store n", "georadius z 0 0 30000 km", "setrange n 1048576 x", "setbit n 8388608 1",
        "bitfield n set u8 #1048576 1", "sunionstore n" + string.Concat(Enumerable.Repeat(" s", 200)),
        "zinterstore n 200" + string.Concat(Enumerable.Repeat(" z", 200)),
    ];

    [Theory]
    [MemberData(nameof(Excessive))]
    public void The_trial_refuses_an_excessive_write_at_every_level(string line)
    {
        var before = _shard.Leader.Store.ContentHash;
        Assert.StartsWith(TooLarge, Try(Request(line, CommandLevel.Release12)));
        Assert.StartsWith(TooLarge, Try(Request("shardstore.once 1 1 1 " + line)));
        Assert.Equal(before, _shard.Leader.Store.ContentHash);
    }

    [Theory]
    [MemberData(nameof(Excessive))]
    public void The_limit_of_a_logged_write_holds_on_all_replicas_and_only_from_release_13(string line)
    {
        Assert.StartsWith("-" + TooLarge, _shard.Write([Request(line)])[0]);
        Assert.Equal($":{Elements}:{Elements}:{Elements}:0",
            _shard.Read("llen q") + _shard.Read("scard s") + _shard.Read("zcard z") + _shard.Read("exists n"));
        Assert.NotEqual('-', _shard.Write([Request(line, CommandLevel.Release12)])[0][0]);
        Assert.True(_shard.AreEqual);
    }

    [Fact]
    public void An_entry_of_an_earlier_level_does_not_contain_the_limit()
    {
        var without = Request("lpop q", CommandLevel.Release12);
        without.MemoryBytesMax = 0;
        Assert.Equal(Encode(without), Encode(Request("lpop q", CommandLevel.Release12)));
    }

    [Fact]
    public void A_compressed_payload_is_refused_before_it_is_unpacked()
    {
        const int copies = 4000;
        var payload = new RdbWriter();
        payload.WriteRaw([(byte)RdbType.String, RdbWriter.Compressed]);
        payload.WriteLength(2 + (3 * copies));
        payload.WriteLength(1 + (264 * copies));
        payload.WriteRaw([0, (byte)'a']);
        for (var i = 0; i < copies; i++)
            payload.WriteRaw([0xE0, 0xFF, 0]);
        var restore = Request("restore n 0");
        restore.Arguments.Add(DumpFormat.Finish(payload, DumpFormat.Redis70));
        Assert.StartsWith(TooLarge, Try(restore));
        restore.MemoryBytesMax = 2 * Limit;
        Assert.Null(Try(restore));
    }

    [Fact]
    public void A_transaction_whose_reply_does_not_fit_is_refused_as_a_whole()
    {
        var exec = Request("shardstore.exec 0 2 4 lrange q 0 -1 2 del q");
        exec.Reply.Budget = new ReplyBudget(2 * Limit);
        Assert.StartsWith("EXECABORT Transaction discarded because of: the reply exceeds 1 MiB", Try(exec));
    }

    [Fact]
    public void A_follower_does_not_build_the_reply()
    {
        var reads = string.Concat(Enumerable.Repeat(" 4 lrange q 0 -1 4 sort q by nosort", 50));
        var entry = Encode(Replicas.Request($"shardstore.exec 0 101{reads} 3 lpop q 1000"));
        var before = GC.GetAllocatedBytesForCurrentThread();
        _shard.Follower.Apply(_shard.Index + 1, entry, waiting: null);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10 * Elements * s_padding.Length);
        Assert.Equal(2, _shard.Follower.Store.KeyCount);
    }

    [Theory]
    [InlineData("lpop q 1000", true)]
    [InlineData("shardstore.exec 0 2 4 lrange q 0 -1 2 del q", true)]
    [InlineData("shardstore.once 1 1 1 lpop q 1000", false)]
    [InlineData("shardstore.deliver 7 blmpop 0 1 q left count 1000", false)]
    [InlineData("lpop q 1000", false)]
    public void The_budget_of_the_leader_does_not_change_what_is_stored(string line, bool isForwarded)
    {
        var request = Replicas.Request(line);
        request.Ticket = isForwarded ? new WriteTicket(Lane: 1, Round: 1, Ordinal: 1, After: 0) : default;
        request.Reply.Budget = new ReplyBudget(100_000);
        _shard.Write([request]);
        Assert.True(request.Reply.IsDropped);
        Assert.True(_shard.AreEqual);
        Assert.Equal(":0", _shard.Read("exists q"));
    }

    [Theory]
    [InlineData("lmpop 100000", " left")]
    [InlineData("blpop", " 0")]
    public void A_pop_holds_no_memory_for_each_missing_key(string head, string tail)
    {
        var pop = Replicas.Request(head);
        for (var i = 0; i < 100_000; i++)
            pop.Arguments.Add("n"u8);
        pop.Arguments.Add(Encoding.ASCII.GetBytes(tail.Trim()));
        var entry = Encode(pop);
        var before = GC.GetAllocatedBytesForCurrentThread();
        _shard.Follower.Apply(_shard.Index + 1, entry, waiting: null);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20 << 20);
    }

    [Fact]
    public void A_write_that_stores_too_much_during_a_split_restarts_the_copy()
    {
        var scan = new RangeCopy(new ShardRange(1, 0, HashSlot.Count - 1))
        {
            PendingBytesMax = Limit,
        };
        _shard.Leader.Mirror = scan;
        _shard.Write("lpop q 10");
        Assert.False(scan.IsOutdated);
        _shard.Write("copy q n");
        Assert.True(scan.IsOutdated);
        Assert.InRange(scan.PendingBytes, Limit, Limit + (2 * s_padding.Length));
    }

    private static Invocation Request(string line, int level = CommandLevel.Release13)
    {
        var request = Replicas.Request(line);
        (request.Level, request.MemoryBytesMax) = (level, Limit);
        return request;
    }

    private byte[] Encode(Invocation request)
    {
        var entry = new ArrayBufferWriter<byte>();
        ShardStateMachine.Encode([request], _shard.NowMs, entry);
        return entry.WrittenSpan.ToArray();
    }

    private string? Try(Invocation request) =>
        WriteTrial.Run(_shard.Leader, request, _shard.Index + 1, _shard.NowMs, DatabaseQuotas.None);
}
