using ShardStore.Node.Network.Transport;
using ShardStore.Raft;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Node.Tests.Transport;

public sealed class RaftMessageCodecTests
{
    [Fact]
    public void A_compressed_append_arrives_as_the_original_unless_its_length_is_wrong()
    {
        var entry = new LogEntry(new LogIndex(7), new Term(2), EntryKind.Command, new byte[5000]);
        var append = new Message { Type = MessageType.Append, Index = new LogIndex(6), Entries = [entry, entry] };
        var compressed = RaftMessageCodec.Compress(append);
        Assert.InRange(RaftMessageCodec.BytesMax(compressed), 1, 500);
        Assert.Equal(TestMessages.Describe(new GroupMessage(1, append)), TestMessages.Describe(Carry(compressed)));
        foreach (var length in new[] { 0UL, compressed.Context - 1, compressed.Context + 1, ulong.MaxValue })
            Assert.Throws<PeerProtocolException>(() => Carry(compressed with { Context = length }));

        static GroupMessage Carry(Message message)
        {
            ReadOnlySpan<byte> bytes = Encode(new GroupMessage(1, message));
            return RaftMessageCodec.Read(ref bytes);
        }
    }

    [Fact]
    public void Every_message_comes_back_as_it_was_sent()
    {
        var random = TestSeed.NewRandom();
        for (var i = 0; i < 3000; i++)
        {
            var message = TestMessages.Draw(random);
            var bytes = Encode(message);
            Assert.True(bytes.Length <= RaftMessageCodec.BytesMax(message.Message));
            ReadOnlySpan<byte> rest = bytes;
            Assert.Equal(TestMessages.Describe(message), TestMessages.Describe(RaftMessageCodec.Read(ref rest)));
            Assert.True(rest.IsEmpty);
        }
    }

    [Fact]
    public void A_message_cut_anywhere_is_refused()
    {
        var bytes = Encode(TestMessages.Draw(new Random(4)) with { Group = 7 });
        for (var length = 0; length < bytes.Length; length++)
            Assert.Throws<PeerProtocolException>(() =>
            {
                ReadOnlySpan<byte> rest = bytes.AsSpan(0, length);
                RaftMessageCodec.Read(ref rest);
            });
    }

    [Fact]
    public void Random_and_mutated_bytes_are_read_or_refused_within_bounded_memory()
    {
        var random = TestSeed.NewRandom();
        var refused = 0;
        for (var i = 0; i < 30_000; i++)
        {
            var bytes = random.Next(3) == 0 ? Random(random) : Mutate(random, Encode(TestMessages.Draw(random)));
            var before = GC.GetAllocatedBytesForCurrentThread();
            try
            {
                ReadOnlySpan<byte> rest = bytes;
                RaftMessageCodec.Read(ref rest);
            }
            catch (PeerProtocolException)
            {
                refused++;
            }
            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.True(allocated < 16_384 + (4 * bytes.Length), $"{bytes.Length} bytes allocated {allocated}");
        }
        Assert.InRange(refused, 1000, 29_000);
    }

    [Fact]
    public void A_heartbeat_is_written_and_read_without_allocation()
    {
        var buffer = new FrameBuffer();
        var heartbeat = TestMessages.Heartbeat(9) with { SentAt = 5 };
        Assert.Equal(0, Allocation.Bytes(() =>
        {
            buffer.Reset();
            RaftMessageCodec.Write(buffer, 12, heartbeat);
            ReadOnlySpan<byte> rest = buffer.Written;
            RaftMessageCodec.Read(ref rest);
        }));
        Assert.Equal(3 + (4 * 8), buffer.Length);
    }

    private static byte[] Encode(GroupMessage message)
    {
        var buffer = new FrameBuffer();
        RaftMessageCodec.Write(buffer, message.Group, message.Message);
        return buffer.Written.ToArray();
    }

    private static byte[] Random(Random random)
    {
        var bytes = new byte[random.Next(300)];
        random.NextBytes(bytes);
        return bytes;
    }

    private static byte[] Mutate(Random random, byte[] bytes)
    {
        for (var i = random.Next(1, 4); i > 0; i--)
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
        return bytes;
    }
}
