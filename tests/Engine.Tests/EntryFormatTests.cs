using System.Buffers;

namespace ShardStore.Engine.Tests;

/// <summary>Released nodes read these bytes during a rolling upgrade, and their logs contain them.</summary>
public sealed class EntryFormatTests
{
    private const int FlagsAt = 11;

    [Theory]
    [InlineData(0, 2, 0b0000)]
    [InlineData(1, 2, 0b0110)]
    [InlineData(3, 3, 0b1111)]
    public void A_command_carries_its_level_beside_the_two_bits_that_releases_read(int level, int protocol, int flags)
    {
        var entry = Encode(level, protocol);
        Assert.Equal([1, 1, 5, 0, 0, 0, 0, 0, 0, 0, 1, (byte)flags, 2, 4, 1, .. "incrn"u8], entry);
        Assert.Equal(level, LevelOf(entry));
    }

    [Fact]
    public void The_level_bit_of_release_1_1_means_level_1()
    {
        var entry = Encode(level: 0, protocol: 2);
        entry[FlagsAt] = 0b10;
        Assert.Equal(1, LevelOf(entry));
    }

    [Fact]
    public void Every_entry_has_a_kind()
    {
        Assert.Equal([0xFE], EntryCodec.Marker.ToArray());
        Assert.Equal(ShardEntryKind.Marker, EntryCodec.KindOf(EntryCodec.Marker.Span));
        Assert.Equal(ShardEntryKind.Commands, EntryCodec.KindOf(Encode(level: 0, protocol: 2)));
        Assert.Null(EntryCodec.KindOf("{}"u8));
    }

    private static byte[] Encode(int level, int protocol)
    {
        var call = Replicas.Request("incr n", protocol);
        call.Level = level;
        var entry = new ArrayBufferWriter<byte>();
        ShardStateMachine.Encode([call], timeMs: 5, entry);
        return entry.WrittenSpan.ToArray();
    }

    private static int LevelOf(byte[] entry)
    {
        var reader = new EntryReader(1, entry);
        int[] ends = [];
        reader.ReadCommand(ref ends, out _);
        return reader.Level;
    }
}
