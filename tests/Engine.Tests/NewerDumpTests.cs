using System.Text;
using System.Text.Json.Nodes;
using ShardStore.Tests;

namespace ShardStore.Engine.Tests;

/// <summary>RESTORE of the binary JSON of Redis 8.8, and of keys with module metadata.</summary>
public sealed class NewerDumpTests
{
    private const string Rejected = "ERR Bad data format";
    private readonly Replicas _shard = new();

    [Theory]
    [InlineData("84f4f5f660", "[false,true,null,\"\"]")]
    [InlineData("851718181903e8203863", "[23,24,1000,-1,-100]")]
    [InlineData("821bffffffffffffffff3b7fffffffffffffff", "[18446744073709551615,-9223372036854775808]")]
    [InlineData("85f90000f98000f93e00fa47c35000fb3ff199999999999a", "[0.0,-0.0,1.5,100000.0,1.1]")]
    [InlineData("83f97c00f97e00fb7e37e43c8800759c", "[null,null,1e300]")]
    [InlineData("a262225c62c3bc61618201a0", "{\"\\\"\\\\\":\"ü\",\"a\":[1,{}]}")]
    [InlineData("84d8404200ffd8454201ffd84644ffffffffd84748ffffffffffffffff",
        "[[0,255],[65281],[4294967295],[18446744073709551615]]")]
    [InlineData("84d84842807fd84d42feffd84e44fdffffffd84f480000000000000080",
        "[[-128,127],[-2],[-3],[-9223372036854775808]]")]
    [InlineData("84d85444b15c00bcd855440000c03fd856489a9999999999b93fda00010000424940",
        "[[300.25,-1.0],[1.5],[0.1],[3.140625]]")]
    [InlineData("d84040", "[]")]
    public void A_binary_document_becomes_the_same_json(string cbor, string json)
    {
        Assert.Equal("OK", Restore(Document(Convert.FromHexString(cbor))));
        Assert.Equal(json, _shard.Call("json.get", "k").Text);
        Assert.True(_shard.AreEqual);
    }

    [Theory]
    [InlineData("")]
    [InlineData("0000")]
    [InlineData("4100")]
    [InlineData("9f00ff")]
    [InlineData("9bffffffffffffffff00")]
    [InlineData("3b8000000000000000")]
    [InlineData("a10000")]
    [InlineData("f7")]
    [InlineData("f814")]
    [InlineData("d84140")]
    [InlineData("d8454100")]
    [InlineData("d84060")]
    public void Other_cbor_is_rejected(string cbor) =>
        Assert.Equal(Rejected, Restore(Document(Convert.FromHexString(cbor))));

    [Fact]
    public void The_limits_of_documents_apply()
    {
        Assert.Equal("OK", Restore(Document([.. Enumerable.Repeat((byte)0x81, JsonLimits.DepthMax), 0])));
        Assert.Contains("recursion limit", Restore(Document([.. Enumerable.Repeat((byte)0x81, 100_000), 0])));
        Assert.Contains("UTF-8", Restore(Document([0x61, 0xFF])));
        Assert.Contains("would exceed", Restore(Document([0x7A, 0, 0x50, 0, 0, .. new byte[0x50_0000]])));
    }

    [Fact]
    public void Random_documents_are_restored_and_corrupt_ones_do_no_harm()
    {
        var random = new Random(TestSeed.Value);
        for (var round = 0; round < 300; round++)
        {
            List<byte> cbor = [];
            var expected = Generate(random, cbor, depth: 3);
            Assert.Equal("OK", Restore(Document([.. cbor])));
            Assert.True(JsonNode.DeepEquals(expected, JsonNode.Parse(_shard.Call("json.get", "k").Text)));
            cbor[random.Next(cbor.Count)] = (byte)random.Next(256);
            Assert.Matches("^(OK|ERR )", Restore(Document([.. cbor])));
            JsonNode.Parse(_shard.Call("json.get", "k").Text);
        }
        Assert.True(_shard.AreEqual);
    }

    [Fact]
    public void Key_metadata_is_dropped_if_its_module_allows_that()
    {
        Assert.Equal("OK", Restore(StringWithMetadata(flags: 1)));
        Assert.Equal("v", _shard.Call("get", "k").Text);
        Assert.EndsWith("requires the module KMT1", Restore(StringWithMetadata(flags: 0)));
        Assert.Equal(Rejected, Restore([243, 8, 0, 1, 0]));
    }

    [Fact]
    public void Both_get_the_replies_of_release_1_3_until_the_upgrade_is_finalized()
    {
        foreach (var value in new[] { Document([0]), StringWithMetadata(flags: 1) })
        {
            var line = $"restore k 0 \"{string.Concat(Payload(value).Select(part => $"\\x{part:x2}"))}\" replace";
            Assert.Equal($"-{Rejected}: values of RDB type {value[0]} are not supported",
                _shard.WriteAt(CommandLevel.Release13, line));
            Assert.Equal("+OK", _shard.WriteAt(CommandLevel.Release14, line));
        }
    }

    private static JsonNode? Generate(Random random, List<byte> cbor, int depth)
    {
        var (number, count) = (random.NextInt64() >> random.Next(63), random.Next(4));
        switch (random.Next(depth > 0 ? 6 : 4))
        {
            case 0:
                AddHead(count % 2, number);
                return count % 2 == 0 ? number : ~number;
            case 1:
                AddHead(7, BitConverter.DoubleToInt64Bits(number / 7.0));
                return number / 7.0;
            case 2:
                return AddText(string.Concat(random.GetItems<string>(["a", "\"", "\\", "\n", "\0", "é", "😀"], count)));
            case 3:
                cbor.Add(0xF6);
                return null;
            case 4:
                AddHead(4, count);
                return new JsonArray([.. Enumerable.Range(0, count).Select(_ => Generate(random, cbor, depth - 1))]);
            default:
                AddHead(5, count);
                return new JsonObject(Enumerable.Range(0, count).Select(
                    i => KeyValuePair.Create(AddText($"m{i}"), Generate(random, cbor, depth - 1))));
        }

        void AddHead(int major, long argument) =>
            cbor.AddRange([(byte)((major << 5) | 27), .. Convert.FromHexString($"{argument:x16}")]);

        string AddText(string text)
        {
            AddHead(3, Encoding.UTF8.GetByteCount(text));
            cbor.AddRange(Encoding.UTF8.GetBytes(text));
            return text;
        }
    }

    private static byte[] StringWithMetadata(byte flags) =>
        [243, 1, flags, 0xF5, 0xC4, 0x28, 2, 5, 5, 1, (byte)'x', 0, 0, 1, (byte)'v'];

    /// <summary>The module ID is ReJSON-RL with the encoding 4.</summary>
    private static byte[] Document(byte[] cbor) =>
        [.. Convert.FromHexString($"078145e25238df912c040580{cbor.Length:x8}"), .. cbor, 0];

    private static byte[] Payload(byte[] value)
    {
        var payload = new RdbWriter();
        payload.WriteRaw(value);
        return DumpFormat.Finish(payload, version: 14).ToArray();
    }

    private string Restore(byte[] value) =>
        _shard.Call("restore", "k", 0, new ReadOnlyMemory<byte>(Payload(value)), "replace").Text;
}
