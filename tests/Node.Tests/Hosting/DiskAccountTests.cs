using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;
using ShardStore.Storage.Space;
using Xunit;

namespace ShardStore.Node.Tests.Hosting;

public sealed class DiskAccountTests
{
    private const long MiB = 1 << 20;

    [Fact]
    public void Each_use_leaves_room_for_the_work_that_frees_space()
    {
        var space = new DiskSpaceWatch(Path.GetTempPath(), "n1", 128 * MiB, NullLogger.Instance);
        // Without its timer, the measurement does not change.
        space.Dispose();
        using var claim = new DiskClaim(space);
        var uses = Enum.GetValues<DiskUse>();
        foreach (var use in uses)
        {
            while (TryGrow(claim, use, space.FreeBytes))
                Assert.True(space.HasRoomFor(0, use));

            Assert.False(space.HasRoomFor(MiB, use));
            Assert.All(uses.Where(later => later > use), later => Assert.True(space.HasRoomFor(8 * MiB, later)));
            Assert.Equal(use > DiskUse.Log, space.EntryBytesMax == 0);
        }

        // What has been written counts until it has been measured.
        claim.OnWritten(claim.Bytes);
        Assert.False(space.HasRoomFor(MiB, DiskUse.Checkpoint));
    }

    private static bool TryGrow(DiskClaim claim, DiskUse use, long bytes) =>
        claim.TryCover(claim.Bytes + bytes, use) || (bytes > MiB / 2 && TryGrow(claim, use, bytes / 2));
}
