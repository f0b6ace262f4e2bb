using System.Numerics;
using System.Text;
using ShardStore.Storage;

namespace ShardStore.Engine.Tests;

/// <summary>Paged strings, and hashes whose long values are stored apart.</summary>
public sealed class LongValueTests
{
    private const int BytesMax = 600_000;

    private static readonly string[] s_keys = ["{t}a", "{t}b", "c"];

    /// <summary>The level before has neither format, so it is the reference for every reply.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void Clients_cannot_tell_how_a_value_is_stored(int seed, bool isHash)
    {
        var (random, plain, paged) = (new Random(seed), new Replicas(), new Replicas());
        var (plainTags, pagedTags) = (new HashSet<byte>(), new HashSet<byte>());
        for (var step = 0; step < 1200; step++)
        {
            var line = Wrap(random, () => isHash ? HashCommand(random) : StringCommand(random), step);
            var expected = Write(plain, CommandLevel.Release14, line);
            Assert.True(expected == Write(paged, CommandLevel.Current, line), line[..Math.Min(line.Length, 99)]);
            plain.NowMs = paged.NowMs += 10;
            _ = (plain.Expire(), paged.Expire());
            _ = (plainTags.Add(TagOf(plain, s_keys[0])), pagedTags.Add(TagOf(paged, s_keys[0])));
        }
        Assert.InRange(plainTags.Max(), 0, RecordTag.LongValuesMin - 1);
        Assert.Contains((byte)(isHash ? KeyType.HashWithLongValues : KeyType.PagedString), pagedTags);
        Assert.True(paged.AreEqual);
        paged.Write([.. s_keys.Select(key => $"del {key}")]);
        while (paged.Expire())
        {
        }
        Assert.Empty(FoundRecords.In(paged.Leader.Store, KeySpace.Page));
    }

    [Theory]
    [InlineData(CommandLevel.Release14)]
    [InlineData(CommandLevel.Current)]
    public void Bits_and_ranges_agree_with_an_array(int level)
    {
        var (random, shard, model) = (new Random(level), new Replicas(), new byte[BytesMax]);
        shard.WriteAt(level, $"setbit k {(8 * BytesMax) - 1} 0");
        for (var step = 0; step < 200; step++)
        {
            var (at, text) = (Math.Min(Offset(random), BytesMax - 9000), new string('\u00ff', random.Next(9000)));
            var (bit, value) = ((8 * Offset(random)) + random.Next(8), random.Next(2));
            shard.WriteAt(level, step % 8 == 0 ? $"setrange k {at} \"{text}\"" : $"setbit k {bit} {value}");
            if (step % 8 == 0)
                Encoding.Latin1.GetBytes(text).CopyTo(model, at);
            else
                model[bit / 8] = (byte)((model[bit / 8] & ~(0x80 >> (bit % 8))) | (value << (7 - (bit % 8))));
            var start = Offset(random);
            var range = model[start..Math.Min(BytesMax, start + 1 + Offset(random))];
            var (bounds, skipped) = ($"{start} {start + range.Length - 1}", (byte)(value * 0xFF));
            var found = range.IndexOfAnyExcept(skipped);
            Assert.True(shard.Call([.. $"getrange k {bounds}".Split(' ')]).Bytes.Span.SequenceEqual(range));
            Assert.Equal($":{range.Sum(each => BitOperations.PopCount(each))}", shard.Read($"bitcount k {bounds}"));
            var position =
                found < 0 ? -1 : (8 * (start + found)) + byte.LeadingZeroCount((byte)(range[found] ^ skipped));
            Assert.Equal($":{position}", shard.Read($"bitpos k {1 - value} {bounds}"));
        }
    }

    [Theory]
    [InlineData("getdel k")]
    [InlineData("set k v get")]
    [InlineData("bitop not other k")]
    [InlineData("shardstore.exec 0 1 2 dump k")]
    public void A_write_cannot_expand_a_sparse_string_beyond_its_memory_limit(string line)
    {
        var (shard, request) = (new Replicas(), Replicas.Request(line));
        shard.Write("setbit k 4000000000 1");
        request.MemoryBytesMax = 1 << 20;

        Assert.Contains("-ERR the command needs more than 1 MiB", shard.Write([request])[0]);
        Assert.Equal(":500000001", shard.Read("strlen k"));
        Assert.True(shard.AreEqual);
    }

    [Fact]
    public void A_long_read_of_pages_leaves_the_event_loop_before_its_command_has_an_effect()
    {
        var (shard, request) = (new Replicas(), Replicas.Request("getset k v"));
        var entry = new System.Buffers.ArrayBufferWriter<byte>();
        shard.Write("setbit k 7999999 1");
        ShardStateMachine.Encode([request], shard.NowMs, entry);

        Assert.False(shard.Leader.Apply(shard.Index + 1, entry.WrittenSpan, [request], () => false));
        Assert.True(shard.AreEqual);
        Assert.True(shard.Leader.Apply(shard.Index + 1, entry.WrittenSpan, [request]));
        Assert.Equal("$1000000\r\n".Length + 1_000_002, request.Reply.Length);
    }

    [Fact]
    public void The_version_of_a_paged_string_works_for_a_conditional_write()
    {
        var shard = new Replicas();
        shard.Write("setbit k 1000000 1");
        var version = shard.Call("shardstore.getv", "k").Items.Span[1].Integer;

        Assert.True(shard.Call("shardstore.cas", "k", version, "v").Integer > version);
    }

    /// <summary>The line may be too long for an inline command.</summary>
    private static string Write(Replicas shard, int level, string line)
    {
        var request = new Invocation { Level = level, IsWrite = true };
        Array.ForEach(line.Split(' '), word => request.Arguments.Add(Encoding.ASCII.GetBytes(word)));
        request.Spec = ShardCommands.Table.Resolve(request.Arguments.List)!;
        return shard.Write([request])[0];
    }

    private static byte TagOf(Replicas shard, string key)
    {
        var record = new RecordBuffer();
        shard.Leader.Store.TryRead(KeySpace.User, Encoding.ASCII.GetBytes(key), record);
        return RecordTag.Of(record.Sequence);
    }

    /// <summary>Most offsets are near the boundary of a block.</summary>
    private static int Offset(Random random) => Math.Clamp(random.Next(-2, 3) + random.Next(4) switch
    {
        0 => random.Next(BytesMax),
        1 => PagedString.LargeBlockBytes * random.Next(9),
        _ => PagedString.SmallBlockBytes * random.Next(12),
    }, 0, BytesMax - 1);

    private static string Text(Random random) => new((char)('a' + random.Next(26)), random.Next(3) switch
    {
        0 => 1 + random.Next(9),
        1 => PagedString.PlainBytesMax + random.Next(-1, 2),
        _ => 1 + random.Next(150_000) / (1 + random.Next(3)),
    });

    private static string Wrap(Random random, Func<string> next, int step) => random.Next(8) switch
    {
        0 => "shardstore.exec 0 3" + string.Concat(Enumerable.Range(0, 3).Select(_ => next())
            .Select(line => $" {line.Split(' ').Length} {line}")),
        1 => $"shardstore.once 1 1 {step + 1} {next()}",
        _ => next(),
    };

    private static string StringCommand(Random random)
    {
        var (key, other) = (s_keys[random.Next(3)], s_keys[random.Next(3)]);
        var (at, end, bit) = (Offset(random), Offset(random), (8L * Offset(random)) + random.Next(8));
        return random.GetItems<Func<string>>(
        [
            () => $"setbit {key} {bit} {random.Next(2)}", () => $"setrange {key} {at} {Text(random)}",
            () => $"append {key} {Text(random)}", () => $"set {key} {Text(random)} px 900 get",
            () => $"bitfield {key} incrby i64 {bit} {random.NextInt64()} get u13 {bit + 3} set u8 {8 * end} 0",
            () => $"bitfield {key} overflow fail incrby u2 {bit} 9", () => $"bitfield_ro {key} get i64 {bit}",
            () => $"getbit {key} {bit}", () => $"getrange {key} {at} {end}", () => $"bitcount {key} {at} {bit} bit",
            () => $"bitpos {key} {random.Next(2)} {bit} -1 bit", () => $"bitpos {key} 0 {at}", () => $"strlen {key}",
            () => $"mget {key} {other}", () => $"getex {key} px 800", () => $"pexpire {key} 700", () => $"pttl {key}",
            () => $"persist {key}", () => $"rename {key} {other}", () => $"copy {key} {other} replace",
            () => $"bitop xor {key} {key} {other}", () => $"getdel {key}", () => $"digest {key}", () => $"dump {key}",
            () => $"type {key}", () => $"object encoding {key}", () => $"incr {key}", () => $"llen {key}",
            () => $"delex {key} ifne x", () => $"set {key} 1 ifeq x", () => $"pfcount {key}", () => $"get {key}",
        ], 1)[0]();
    }

    private static string HashCommand(Random random)
    {
        var (key, other, field) = (s_keys[random.Next(3)], s_keys[random.Next(3)], $"f{random.Next(5)}");
        return random.GetItems<Func<string>>(
        [
            () => $"hset {key} {field} {Text(random)}", () => $"hset {key} {field} {Text(random)} n 1",
            () => $"hsetex {key} px 100 fields 1 {field} {Text(random)}", () => $"hdel {key} {field} n",
            () => $"hpexpire {key} 200 fields 1 {field}", () => $"hpersist {key} fields 1 {field}",
            () => $"hgetex {key} px 300 fields 1 {field}", () => $"hgetdel {key} fields 2 {field} {field}",
            () => $"hstrlen {key} {field}", () => $"hget {key} {field}", () => $"hgetall {key}", () => $"dump {key}",
            () => $"hincrby {key} {field} 1", () => $"hpttl {key} fields 1 {field}", () => $"expire {key} 9",
            () => $"rename {key} {other}", () => $"copy {key} {other} replace", () => $"type {key}",
        ], 1)[0]();
    }
}
