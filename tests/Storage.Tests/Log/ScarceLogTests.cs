using ShardStore.Storage.Files;
using ShardStore.Storage.Log;
using ShardStore.Storage.Tests.Store;
using Xunit;

namespace ShardStore.Storage.Tests.Log;

public sealed class ScarceLogTests
{
    private const int SegmentBytes = 64 << 10;

    [Fact]
    public void A_log_shrinks_when_space_is_scarce_and_does_not_grow_by_being_opened()
    {
        using var folder = new TemporaryDirectory();
        var options = new AppendLogOptions { SegmentBytes = SegmentBytes };
        long diskBytes;
        using (var log = AppendLog.Open(DiskFileSystem.Instance, folder.Path, options))
        {
            Commit(log, batch => batch.SetState(7, [7]));
            Churn(log, 1, 80);
            Assert.InRange(log.DiskBytes, 2 * SegmentBytes, long.MaxValue);

            log.IsSpaceScarce = true;
            Churn(log, 81, 160);

            Assert.InRange(diskBytes = log.DiskBytes, 1, SegmentBytes / 2);
        }
        using var reopened = AppendLog.Open(DiskFileSystem.Instance, folder.Path, options);
        Assert.Equal((diskBytes, 160UL), (reopened.DiskBytes, reopened.LastPosition(9)));
        Assert.Equal([7UL, 9UL], reopened.Streams());
    }

    private static void Churn(AppendLog log, ulong first, ulong last)
    {
        for (var position = first; position <= last; position++)
        {
            Commit(log, batch => batch.Append(9, position, 1, 1, new byte[1000]));
            Commit(log, batch => batch.SetBase(9, position, 1));
        }
    }

    private static void Commit(AppendLog log, Action<LogBatch> fill)
    {
        var batch = new LogBatch();
        fill(batch);
        log.Commit(batch);
    }
}
