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

    [Fact]
    public void The_mark_at_the_end_of_a_piped_snapshot_is_ignored()
    {
        var mark = "0123456789abcdef0123456789abcdef01234567"u8.ToArray();
        Assert.Equal(10, CountKeys([.. _bytes, .. mark]));
        Assert.Matches("truncated|corrupt", ErrorFor([.. _bytes[..^1], .. mark]));
    }

    [Theory]
    [InlineData("REDIS0010\u00FA\u0001a\u0001b\u00FA\u0008aof-base\u00C0\u0001\u00FF\0\0\0\0\0\0\0\0", "append-only")]
    [InlineData("REDIS0009\u00FA\u000Caof-preamble\u00C0\u0001\u00FF\0\0\0\0\0\0\0\0*1\r\n", "append-only")]
    [InlineData("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n", "append-only")]
    [InlineData("file appendonly.aof.1.base.rdb seq 1 type b\n", "append-only")]
    [InlineData("VCS\u0001\u0001\0\0\0\0\0", "set rdbcompression to yes")]
    public void Another_file_that_Redis_or_Valkey_loads_is_refused_with_a_remedy(string content, string text) =>
        Assert.Contains(text, ErrorFor(System.Text.Encoding.Latin1.GetBytes(content)));

    private static string ErrorFor(byte[] bytes) => Assert.Throws<BackupException>(() => CountKeys(bytes)).Message;

    private static int CountKeys(byte[] bytes)
    {
        using var file = new RdbFile(new MemoryStream(bytes), "dump.rdb");
        file.Verify();
        return file.Records().Count();
    }
}
