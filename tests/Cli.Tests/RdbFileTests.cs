using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests;

public sealed class RdbFileTests
{
    private readonly byte[] _bytes =
        File.ReadAllBytes(Path.Combine(DocPages.Root, "tests/Cluster/Import/redis-8.8.rdb"));

    [Fact]
    public void Every_truncation_is_reported()
    {
        Assert.Equal(10, CountKeys(_bytes));
        for (var length = 0; length < _bytes.Length; length++)
            Assert.Matches("truncated|corrupt|not an RDB file", ErrorFor(_bytes[..length]));
    }

    [Fact]
    public void Every_flipped_bit_is_reported()
    {
        for (var bit = 0; bit < 8 * _bytes.Length; bit++)
        {
            var flipped = _bytes.ToArray();
            flipped[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.StartsWith("dump.rdb: ", ErrorFor(flipped));
        }
    }

    private static string ErrorFor(byte[] bytes) => Assert.Throws<BackupException>(() => CountKeys(bytes)).Message;

    private static int CountKeys(byte[] bytes)
    {
        using var file = new RdbFile(new MemoryStream(bytes), "dump.rdb");
        file.Verify();
        return file.Records().Count();
    }
}
