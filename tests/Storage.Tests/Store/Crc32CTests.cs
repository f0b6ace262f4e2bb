using ShardStore.Storage.Files;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class Crc32CTests
{
    [Fact]
    public void The_check_value_is_that_of_the_standard() => Assert.Equal(0xE306_9283, Crc32C.Compute("123456789"u8));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(61_440)]
    [InlineData(131_071)]
    public void Bytes_that_were_summed_once_can_be_appended_to_another_checksum(int length)
    {
        var (random, bytes) = (new Random(length), new byte[length]);
        random.NextBytes(bytes);
        var (running, before) = ((uint)random.NextInt64(), (uint)random.NextInt64());
        Assert.Equal(
            Crc32C.Append(running, bytes), Crc32C.AppendSummed(running, length, before, Crc32C.Append(before, bytes)));
    }

    [Fact]
    public void Every_length_gives_the_same_checksum_as_single_bytes()
    {
        var bytes = new byte[3_000];
        new Random(1).NextBytes(bytes);
        var expected = Crc32C.Seed;
        for (var length = 1; length < bytes.Length; length++)
        {
            expected = Crc32C.Append(expected, bytes[length]);
            Assert.Equal(expected, Crc32C.Append(Crc32C.Seed, bytes.AsSpan(1, length)));
            Assert.Equal(expected, Crc32C.AppendWords(Crc32C.Seed, bytes.AsSpan(1, length)));
        }
    }
}
