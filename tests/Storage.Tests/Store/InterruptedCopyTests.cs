using System.Buffers;
using ShardStore.Storage.Segments;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class InterruptedCopyTests : IDisposable
{
    private readonly TemporaryDirectory _root = new();
    private readonly FasterStoreEngine _engine = new(new StoreOptions { SegmentBytes = 512 << 10 });

    public void Dispose() => _root.Dispose();

    [Fact]
    public void A_copy_continues_at_the_first_page_that_a_power_failure_has_lost()
    {
        using IKeyValueStore store = _engine.Create(Path.Combine(_root.Path, "a"));
        for (int key = 0; key < 5000; key++)
            store.Put(KeySpace.User, BitConverter.GetBytes(key), new byte[1000], 0, 1);
        store.Checkpoint(1);
        using ISnapshotSource source = store.OpenSnapshot()!;
        string target = Path.Combine(_root.Path, "b");
        using (ISnapshotReceiver first = _engine.Receive(target))
            Send(source, first, end: 17);
        File.WriteAllBytes(SegmentNames.Raw(Directory.GetDirectories(target).Single(), 6), new byte[512 << 10]);

        using ISnapshotReceiver second = _engine.Receive(target);
        Assert.Equal(13, second.NextChunk);
        Send(source, second, source.ChunkCount);
        second.Complete();

        using IKeyValueStore copy = _engine.Open(target, out _);
        Assert.Equal(source.ContentHash, copy.ComputeContentHash());
    }

    private static void Send(ISnapshotSource source, ISnapshotReceiver receiver, int end)
    {
        while (receiver.NextChunk < end)
        {
            ArrayBufferWriter<byte> chunk = new();
            source.ReadChunk(receiver.NextChunk, chunk);
            receiver.WriteChunk(receiver.NextChunk, chunk.WrittenSpan);
        }
    }
}
