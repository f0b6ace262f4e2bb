using Xunit;

namespace ShardStore.Storage.Tests.Log;

public sealed class LogShrinkTests : IDisposable
{
    private readonly LogTestFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void A_log_asks_for_commits_until_its_dead_segments_are_gone()
    {
        _files.Append(7, 1, 1);
        for (var position = 1UL; position <= 200; position++)
            _files.Append(9, position, position, payloadBytes: 2000);
        Assert.False(_files.Log.CanShrink);
        _files.Commit(batch => batch.SetBase(9, 200, 1));

        for (var commits = 0; _files.Log.CanShrink; commits++)
        {
            Assert.InRange(commits, 0, 10);
            _files.Commit(batch => batch.SetState(7, [7]));
        }

        Assert.InRange(_files.Log.DiskBytes, 0, 3 * _files.Options.SegmentBytes);
        Assert.Equal(1UL, _files.Log.LastPosition(7));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void A_purge_leaves_only_the_live_entries_in_the_files(ulong liveEntries)
    {
        _files.Commit(batch => batch.Append(9, 1, 1, 1, "secret"u8.ToArray()));
        for (var position = 1UL; position <= liveEntries; position++)
            _files.Append(7, position, position, payloadBytes: 2000);
        _files.Commit(batch => batch.SetBase(9, 1, 1));
        Assert.True(HasSecret());

        _files.Log.BeginPurge();
        for (var commits = 0; _files.Log.IsPurging; commits++)
        {
            Assert.InRange(commits, 0, 100);
            _files.Commit(batch => batch.SetState(7, [7]));
        }

        Assert.False(HasSecret());
        _files.Reopen();
        List<Storage.Log.LogRecord> records = [];
        _files.Log.Read(7, 1, liveEntries, long.MaxValue, records);
        Assert.Equal(
            Enumerable.Range(1, (int)liveEntries).Select(position => LogTestFiles.Payload(7, (ulong)position, 2000)),
            records.Select(record => record.Payload.ToArray()));
        Assert.Equal((1UL, 1UL), _files.Log.Base(9));

        bool HasSecret() => _files.Files.Files.Any(file => file.Bytes.AsSpan().IndexOf("secret"u8) >= 0);
    }

    [Theory]
    [InlineData(0, 8)]
    [InlineData(250, 6)]
    [InlineData(10_000, 2)]
    public void A_tail_is_limited_by_its_bytes(long bytesMax, ulong start)
    {
        _files.Append(1, 1, 10, payloadBytes: 100);
        Assert.Equal(start, _files.Log.StartOfTail(1, from: 2, to: 8, bytesMax));
    }
}
