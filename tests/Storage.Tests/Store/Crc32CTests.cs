using ShardStore.Storage.Files;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class Crc32CTests
{
    [Fact]
    public void The_check_value_is_that_of_the_standard() => Assert.Equal(0xE306_9283, Crc32C.Compute("123456789"u8));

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
