using ShardStore.Storage.Encryption;
using ShardStore.Storage.Log;
using ShardStore.Storage.Tests.Log;
using ShardStore.Tests.Fakes;
using Xunit;

namespace ShardStore.Storage.Tests.Encryption;

/// <summary>A block of the cipher is corrupt as a whole if any of its bytes is, which must not confuse a torn write
/// with corruption.</summary>
public sealed class EncryptedLogTests
{
    private const int SectorBytes = 512;

    private readonly FaultyFileSystem _disk = new();
    private readonly EncryptedFileSystem _files;
    private readonly byte[] _before;
    private readonly byte[] _after;

    public EncryptedLogTests()
    {
        _files = new(_disk, new EncryptionKey(new byte[EncryptionKey.Bytes])) { FillSalt = salt => salt.Fill(1) };
        Append(position: 1, bytes: 13);
        _before = [.. Segment.Bytes];
        Append(position: 2, bytes: 1100);
        _after = [.. Segment.Bytes];
    }

    private FaultyFile Segment => _disk.Files.Single();

    private int Start => _before.AsSpan().CommonPrefixLength(_after);

    private int End => _after.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;

    [Fact]
    public void A_batch_changes_no_byte_that_was_synced() =>
        Assert.False(_before.AsSpan(Start).ContainsAnyExcept((byte)0));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_batch_that_is_torn_at_any_byte_is_discarded(bool hasLaterSectors)
    {
        for (int cut = Start; cut < End; cut++)
        {
            Segment.Bytes = [.. _after];
            Segment.Bytes.AsSpan(cut..(hasLaterSectors ? (cut | (SectorBytes - 1)) + 1 : End)).Clear();
            if (Segment.Bytes.SequenceEqual(_after))
                continue;
            Append(position: 2, bytes: 5);
            using AppendLog log = Open();
            List<LogRecord> records = [];
            log.Read(1, 1, 2, long.MaxValue, records);
            Assert.Equal([13, 5], records.Select(record => record.Payload.Length));
        }
    }

    [Fact]
    public void A_flipped_bit_in_the_last_batch_is_reported()
    {
        for (int at = Start; at < End; at++)
        {
            Segment.Bytes = [.. _after];
            Segment.Bytes[at] ^= (byte)(1 << (at % 8));
            Assert.Throws<StorageCorruptException>(Open);
        }
    }

    private AppendLog Open() => AppendLog.Open(_files, "/log", new() { SegmentBytes = 4096, Salt = 3 });

    private void Append(ulong position, int bytes)
    {
        using AppendLog log = Open();
        Assert.Equal(position - 1, log.LastPosition(1));
        LogBatch batch = new();
        batch.Append(1, position, tag: 1, kind: 1, LogTestFiles.Payload(1, position, bytes));
        log.Commit(batch);
    }
}
