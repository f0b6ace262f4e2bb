using ShardStore.Tests;

namespace ShardStore.Engine.Tests;

public sealed class SparseBitOperationTests
{
    private readonly Replicas _shard = new();

    public static TheoryData<string> Operations => ["and", "or", "xor", "diff", "diff1", "andor", "one"];

    [Theory]
    [MemberData(nameof(Operations))]
    public void The_result_for_bitmaps_of_50_MB_needs_little_memory_and_space(string operation)
    {
        _shard.Write("setbit a 400000000 1", "setbit a 7 1", "setbit b 399999999 1", "setbit b 7 1");
        var request = Replicas.Request($"bitop {operation} r a b");
        request.MemoryBytesMax = 32 << 20;

        Assert.Null(WriteTrial.Run(_shard.Leader, request, _shard.Index + 1, _shard.NowMs, DatabaseQuotas.None));
        Assert.Equal([":50000001"], _shard.Write([request]));

        Assert.Equal(":50000001", _shard.Read("strlen r"));
        Assert.InRange(_shard.Leader.Store.LiveBytes, 0, 50_000);
    }

    /// <summary>The previous release computes a plain string from whole copies of the sources.</summary>
    [Theory]
    [MemberData(nameof(Operations))]
    public void The_result_equals_the_plain_one(string operation)
    {
        var random = TestSeed.NewRandom();
        foreach (var (key, bits) in ((string, int)[])[("a", 600_000), ("b", 400_000), ("c", 200_000)])
        {
            _shard.Write([.. Enumerable.Range(0, 300).Select(
                i => $"setbit {key} {(i % 2 == 0 ? random.Next(bits) : 32_600 + random.Next(200))} 1")]);
        }
        _shard.Write($"set plain {new string('u', 10_000)}", "hset sparse f v", "expire sparse 100");

        foreach (var sources in (string[])["a b", "b a c", "plain a", "c plain b", "a none", "none a a", "sparse b"])
        {
            var length = _shard.WriteAt(CommandLevel.Release15, $"bitop {operation} whole {sources}");

            Assert.Equal([length], _shard.Write($"bitop {operation} sparse {sources}"));
            Assert.Equal((_shard.Read("get whole"), ":-1"), (_shard.Read("get sparse"), _shard.Read("ttl sparse")));
            Assert.True(_shard.AreEqual);
        }
    }
}
