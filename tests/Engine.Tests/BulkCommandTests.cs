using System.Buffers.Binary;
using System.Text;
using ShardStore.Resp;
using ShardStore.Storage;
using ShardStore.Storage.Files;
using ShardStore.Tests.Redis;

namespace ShardStore.Engine.Tests;

public sealed class BulkCommandTests
{
    private static readonly string s_padding = new('x', 100);

    public static TheoryData<string, string, int> Types => new()
    {
        { "hset k f# v#", "hgetall k", 3 },
        { "hsetex k px 5000000 fields 1 f# " + s_padding, "hpexpiretime k fields 2 f1 f3000", 4_000 },
        { "hset k f# " + new string('v', 20_000), "hmget k f1 f20", 20 },
        { "sadd k #" + s_padding, "smembers k", 4_000 },
        { "rpush k #" + s_padding, "lrange k 0 -1", 4_000 },
        { "zadd k -# m#" + s_padding, "zrange k 0 -1 withscores", 4_000 },
        { "setrange k #000 " + s_padding, "get k", 3_000 },
        { "bf.add k #", "bf.info k", 300 },
        { "xadd k #-1 f " + s_padding, "xinfo stream k full count 0", 4_000 },
    };

    [Theory]
    [MemberData(nameof(Types))]
    public void The_pieces_of_a_collection_give_the_same_collection(string write, string read, int count)
    {
        var (source, target) = (Filled(write, count), new Replicas());
        source.Write("pexpireat k 9000000");
        target.Write("rpush k " + new string('o', 5_000) + " old");

        var pieces = Load(source, target);

        Assert.Equal(source.Read(read), target.Read(read));
        Assert.Equal(":9000000", target.Read("pexpiretime k"));
        Assert.All(pieces, piece => Assert.True(Matches(target, piece)));
        foreach (var shard in new[] { source, target })
            shard.Write(write.Replace("#", "77777"));
        Assert.Equal(source.Read(read), target.Read(read));
        Assert.Contains(pieces, piece => !Matches(target, piece));
        AssertNothingRemains(target);
    }

    [Fact]
    public void A_stream_keeps_its_producers_and_the_times_of_its_consumers()
    {
        var (source, target) = (new Replicas(), new Replicas());
        var id = source.Write("xadd k idmp p 1 * f v", "xgroup create k g 0", "xreadgroup group g c streams k >")[0];
        source.NowMs += 500;
        source.Write("xreadgroup group g c streams k >");
        target.NowMs = source.NowMs += 500;

        Load(source, target);

        Assert.Equal(source.Read("xinfo consumers k g"), target.Read("xinfo consumers k g"));
        Assert.Equal([id, ":1"], target.Write("xadd k idmp p 1 * f again", "xlen k"));
    }

    [Fact]
    public void The_fields_of_a_loaded_hash_expire()
    {
        var (source, target) = (new Replicas(), new Replicas());
        source.Write("hset k a 1", "hsetex k px 10 fields 1 b 2");
        Load(source, target);

        target.NowMs += 10;

        Assert.True(target.Expire());
        Assert.Equal(":1", target.Read("hlen k"));
    }

    [Fact]
    public void Keep_leaves_existing_keys_and_lists_them()
    {
        var shard = new Replicas();
        shard.Write("set b old", "set c old");
        ReadOnlyMemory<byte> value = new BulkRecord(BulkForm.String, 0, "new"u8).ToArray();
        ReadOnlyMemory<byte> set = new BulkRecord(BulkForm.Rdb, 2_000_000, [2, 1, 1, (byte)'m']).ToArray();
        ReadOnlyMemory<byte> none = default(BulkRecord).ToArray();

        var kept = shard.Call("shardstore.load", "keep", "a", value, "b", value, "s", set);
        shard.Call("shardstore.load", "replace", "c", none);
        var different = shard.Call("shardstore.compare", "a", value, "b", value, "b", none, "c", none, "s", value);

        Assert.Equal([1], Numbers(kept));
        Assert.Equal([1, 3, 4], Numbers(different));
        Assert.Equal((":1", ":2000000"), (shard.Read("sismember s m"), shard.Read("pexpiretime s")));
    }

    [Fact]
    public void No_command_fails_on_an_unfinished_value()
    {
        var first = PiecesOf(Filled("zadd k # m#" + s_padding, 3_000))[0];
        foreach (var spec in ShardCommands.Table.WithSubcommands.Where(
            spec => spec is { RunsOnShard: true, IsListed: true, IsScript: false, Keys.Length: > 0 }))
        {
            var shard = new Replicas();
            shard.Call("shardstore.load", "replace", "k", first);
            var words = CommandSamples.ValidCall(spec).Select(word => CommandSamples.IsKey(word) ? "k" : word);

            var reply = shard.Call([.. words]);

            var isTyped = spec.Group is "hash" or "set" or "list" or "sorted-set" or "stream" || spec.Name == "dump";
            Assert.True(shard.AreEqual && (!isTyped || reply.IsError), spec.Name);
        }
    }

    [Fact]
    public void A_piece_that_does_not_continue_its_value_is_rejected()
    {
        var (pieces, shard) = (PiecesOf(Filled("sadd k #" + s_padding, 8_000)), new Replicas());
        Assert.Contains("deleted or changed", shard.Call("shardstore.load", "replace", "k", pieces[1]).Text);
        shard.Call("shardstore.load", "replace", "k", pieces[0]);

        Assert.Contains("deleted or changed", shard.Call("shardstore.load", "replace", "k", pieces[2]).Text);

        Assert.Equal("+unfinished", shard.Read("type k"));
        AssertNothingRemains(shard);
    }

    [Fact]
    public void A_corrupt_piece_is_rejected_and_loses_nothing()
    {
        var (piece, shard) = (PiecesOf(Filled("zadd k # m#", 3))[0].ToArray(), new Replicas());
        shard.Write("set k old");
        var bodyAt = piece.Length - BulkRecord.Parse(piece).Body.Length;
        for (var bit = 8 * bodyAt; bit < 8 * piece.Length; bit++)
        {
            var flipped = piece.ToArray();
            flipped[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Equal($"{RdbReader.BadFormat} (key 'k')", Send(flipped).Text);
            Assert.True(Send(piece[..(bit / 8)]).IsError);
        }
        Assert.Equal("old", shard.Call("get", "k").Text);

        RespReply Send(byte[] record) => shard.Call("shardstore.load", "replace", "k", (ReadOnlyMemory<byte>)record);
    }

    [Fact]
    public void A_malformed_piece_with_a_valid_checksum_leaves_no_pages_behind()
    {
        var (pieces, random) = (PiecesOf(Filled("sadd k #" + s_padding, 2_500)), new Random(1));
        for (var round = 0; round < 40; round++)
        {
            var (shard, changed) = (new Replicas(), pieces[1].ToArray());
            var body = changed.AsSpan(changed.Length - BulkRecord.Parse(changed).Body.Length);
            random.NextBytes(body.Slice(random.Next(sizeof(uint), body.Length - 120), 120));
            BinaryPrimitives.WriteUInt32LittleEndian(body, Crc32C.Compute(body[sizeof(uint)..]));
            shard.Call("shardstore.load", "replace", "k", pieces[0]);

            Assert.True(shard.Call("shardstore.load", "replace", "k", (ReadOnlyMemory<byte>)changed).IsError);

            AssertNothingRemains(shard);
        }
    }

    private static Replicas Filled(string write, int count)
    {
        var shard = new Replicas();
        foreach (var numbers in Enumerable.Range(1, count).Chunk(1_000))
            shard.Write([.. numbers.Select(number => write.Replace("#", $"{number}"))]);
        return shard;
    }

    private static List<ReadOnlyMemory<byte>> PiecesOf(Replicas source)
    {
        var (writer, head, next) = (new PieceWriter(source.Leader.Store), new RecordBuffer(), 0L);
        Assert.True(source.Leader.Store.TryRead(KeySpace.User, "k"u8, head));
        List<ReadOnlyMemory<byte>> pieces = [];
        do
        {
            var piece = writer.Write(Encoding.ASCII.GetBytes("k"), head.Value, head.Sequence, ref next);
            pieces.Add(new BulkRecord(BulkForm.Piece, head.ExpireAtMs, piece).ToArray());
        }
        while (next != 0);
        return pieces;
    }

    private static List<ReadOnlyMemory<byte>> Load(Replicas source, Replicas target)
    {
        var pieces = PiecesOf(source);
        foreach (var piece in pieces)
            Assert.Empty(Numbers(target.Call("shardstore.load", "replace", "k", piece)));
        Assert.True(target.AreEqual);
        return pieces;
    }

    private static bool Matches(Replicas shard, ReadOnlyMemory<byte> piece) =>
        Numbers(shard.Call("shardstore.compare", "k", piece)) is [];

    private static long[] Numbers(RespReply reply)
    {
        Assert.False(reply.IsError, $"{reply}");
        return [.. reply.Items.ToArray().Select(item => item.Integer)];
    }

    private static void AssertNothingRemains(Replicas shard)
    {
        shard.Write("del k");
        while (shard.Expire())
        {
        }
        Assert.Equal((0, true), (shard.Leader.Store.LiveBytes, shard.AreEqual));
    }
}
