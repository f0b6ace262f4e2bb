using System.Buffers;
using ShardStore.Storage.Segments;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class OpenSegmentsTests : StoreTestBase
{
    private const int Keys = 4000;

    /// <summary>Other tests may run meanwhile, which only makes them open their files more often.</summary>
    [Fact]
    public async Task The_open_files_of_a_store_and_its_readers_follow_the_limit()
    {
        int countMax = OpenSegments.Shared.CountMax;
        OpenSegments.Shared.CountMax = 4;
        try
        {
            using IKeyValueStore store = new FasterStoreEngine(Small with { SegmentBytes = 256 << 10 })
                .Create(PathOf("a"));
            Fill(store, ..Keys, 4000);
            store.Checkpoint(1);
            using IScrub scrub = store.OpenScrub()!;
            using ISnapshotSource source = store.OpenSnapshot()!;

            await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Task.Run(() => ReadAll(store, source))));
            AssertHolds(store, ..Keys);
            Assert.InRange(scrub.Read(1) + scrub.Read(int.MaxValue), Keys * 4000, Keys * 5000);

            Assert.InRange(Directory.GetFiles(PathOf("a"), "log.*", SearchOption.AllDirectories).Length, 60, 70);
            Assert.InRange(new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos()
                .Count(link => link.LinkTarget?.StartsWith(PathOf("a"), StringComparison.Ordinal) == true), 1, 12);
        }
        finally
        {
            OpenSegments.Shared.CountMax = countMax;
        }
    }

    private static void ReadAll(IKeyValueStore store, ISnapshotSource source)
    {
        using IStoreReader reader = store.OpenReader();
        RecordBuffer buffer = new();
        for (int key = 0; key < Keys; key++)
            Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, Key(key * 67 % Keys), buffer, mayWait: true));
        for (int chunk = 0; chunk < source.ChunkCount; chunk++)
            source.ReadChunk(chunk, new ArrayBufferWriter<byte>());
    }
}
