using ShardStore.Node.Shards.Telemetry;
using Xunit;

namespace ShardStore.Node.Tests.Telemetry;

public class UtilizationBlockTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(UtilizationBlock.DemandsMax)]
    public void A_block_comes_back_as_it_was(int demandCount)
    {
        var block = Sample(demandCount);
        var bytes = Encode(block);
        Assert.True(UtilizationBlock.TryDecode(bytes, out var read, out var consumed, out var error), error);
        Assert.Equal(bytes.Length, consumed);
        Assert.Equal(block.Node, read!.Node);
        Assert.Equal(block.AgeMs, read.AgeMs);
        Assert.Equal(block.Demands, read.Demands);
    }

    [Theory]
    [InlineData(null, 6, 174)]
    [InlineData(0.5f, 7, 190)]
    public void Only_a_block_with_an_unserved_share_uses_version_7(float? unserved, int version, int length)
    {
        var block = Sample(1);
        var certificate = unserved is null ? default : new CertificateExpiry(AtUnixS: 9, DueUnixS: 8);
        block = block with { Node = block.Node with { UnservedShare = unserved, Certificate = certificate } };
        var bytes = Encode(block);
        Assert.True(UtilizationBlock.TryDecode(bytes, out var read, out var consumed, out var error), error);
        Assert.Equal((version, length, block.Node, length), (bytes[0], bytes.Length, read!.Node, consumed));
    }

    [Fact]
    public void Blocks_follow_each_other_in_a_frame()
    {
        byte[] frame = [.. Encode(Sample(2)), .. Encode(Sample(0))];
        Assert.True(UtilizationBlock.TryDecode(frame, out _, out var first, out _));
        Assert.True(UtilizationBlock.TryDecode(frame.AsSpan(first), out var second, out var rest, out _));
        Assert.Empty(second!.Demands);
        Assert.Equal(frame.Length, first + rest);
    }

    [Fact]
    public void A_cut_block_is_refused_at_every_length()
    {
        var bytes = Encode(Sample(3));
        for (var length = 0; length < bytes.Length; length++)
        {
            Assert.False(UtilizationBlock.TryDecode(bytes.AsSpan(0, length), out var block, out var consumed, out _));
            Assert.Null(block);
            Assert.Equal(0, consumed);
        }
    }

    [Fact]
    public void Another_version_is_refused_by_its_number()
    {
        var bytes = Encode(Sample(0));
        bytes[0] = 9;
        Assert.False(UtilizationBlock.TryDecode(bytes, out _, out _, out var error));
        Assert.Equal("utilization block version 9; this node reads 6 and 7", error);
    }

    [Fact]
    public void More_demands_than_allowed_are_refused() =>
        Assert.Throws<ArgumentException>(() => Encode(Sample(UtilizationBlock.DemandsMax + 1)));

    [Theory]
    [InlineData(float.NaN)]
    [InlineData(float.PositiveInfinity)]
    [InlineData(-1f)]
    public void A_senseless_rate_is_refused(float rate)
    {
        var block = Sample(1);
        block = block with { Node = block.Node with { CpuShare = rate } };
        Assert.False(UtilizationBlock.TryDecode(Encode(block), out _, out _, out var error));
        Assert.Contains("node 7", error);
    }

    [Fact]
    public void Random_bytes_never_throw()
    {
        const int seed = 20261122;
        var random = new Random(seed);
        var bytes = new byte[4096];
        for (var round = 0; round < 50_000; round++)
        {
            var span = bytes.AsSpan(0, random.Next(300));
            random.NextBytes(span);
            if (span.Length > 1 && random.Next(2) == 0)
                (span[0], span[1]) = (UtilizationBlock.Version, (byte)random.Next(8));
            if (UtilizationBlock.TryDecode(span, out var block, out var consumed, out _))
                Assert.Equal(block!.EncodedBytes, consumed);
        }
    }

    [Fact]
    public void The_size_of_the_files_is_sent_with_the_health_report()
    {
        var block = Sample(demandCount: 2);
        var health = default(HealthReport) with { UnopenedCount = 7 };
        var node = block.Node with { ErrorsPerSecond = 0, Entry = default(EntryWork), Health = health };
        var bytes = Encode(block with { Node = node with { DiskBytes = 5e8f } });

        Assert.True(UtilizationBlock.TryDecode(bytes, out var decoded, out var consumed, out _));
        Assert.Equal((5e8f, bytes.Length), (decoded!.Node.DiskBytes, consumed));
        Assert.Equal(health, decoded.Node.Health);
        Assert.Equal(block.Demands, decoded.Demands);
    }

    private static byte[] Encode(UtilizationBlock block)
    {
        var bytes = new byte[UtilizationBlock.BlockBytesMax];
        return bytes[..block.Encode(bytes)];
    }

    private static UtilizationBlock Sample(int demandCount)
    {
        var node = new NodeUtilization(7, 123_456)
        {
            CpuShare = 0.75f,
            CpuAttributedShare = 0.5f,
            MemoryBytes = 3L << 30,
            MemoryShare = 0.25f,
            DiskShare = 0.5f,
            IsDiskLow = true,
            IsDamaged = true,
            DiskReadBytesPerSecond = 1e6f,
            DiskWriteBytesPerSecond = 2e6f,
            NetworkInBytesPerSecond = 3e6f,
            NetworkOutBytesPerSecond = 4e6f,
            FsyncMicrosP99 = 1800,
            RequestMicrosP99 = 900,
            ReadsPerSecond = 40_000,
            WritesPerSecond = 10_000,
            StoredBytes = 1e9f,
            ErrorsPerSecond = 2.5f,
            IsStarting = true,
            Loops = 8,
            LogEntriesPerSecond = 9,
            Entry = new EntryWork(4, 3, 2, 1),
            Storage = new StorageUse(1e9f, true, 3) { CountedBytes = 7, DiskReadsPerSecond = 2, SyncMicrosMean = 900 },
            Health = default(HealthReport),
        };
        var demands = Enumerable.Range(1, demandCount).Select(id => new ShardDemand(id, id * 10, id)
        {
            BytesInPerSecond = 100 * id,
            BytesOutPerSecond = 200 * id,
            CpuMicrosPerSecond = 5000,
            RequestMicrosP99 = 300,
            SizeBytes = 1L << 22,
            FollowerReadShare = 0.25f,
            DiskReadsPerSecond = 5,
            EvictedBytesPerSecond = 6,
        });
        return new UtilizationBlock(node, 250, [.. demands]);
    }
}
