using System.Buffers;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;
using ShardStore.Storage.Tests.Store;
using Xunit;

namespace ShardStore.Storage.Tests.Encryption;

/// <summary>Stores with raw and compressed segments and hints, of which no file may show a key.</summary>
public sealed class EncryptedSegmentTests : StoreTestBase
{
    private const int Keys = 4000;

    private static readonly EncryptionKey s_key = EncryptionKey.Generate();
    private static readonly StoreOptions s_options = Small with { SegmentBytes = 512 << 10, MaySeal = true };

    private readonly FasterStoreEngine _plain = new(s_options);
    private readonly FasterStoreEngine _encrypted = new(s_options with { Key = s_key });

    [Fact]
    public void A_copy_that_is_interrupted_after_every_third_chunk_is_complete_and_shows_no_key()
    {
        using IKeyValueStore store = NewSealedStore(_encrypted);
        using ISnapshotSource source = store.OpenSnapshot()!;
        for (int end = 1; end < source.ChunkCount; end += 3)
        {
            using ISnapshotReceiver interrupted = _encrypted.Receive(PathOf("b"));
            Assert.InRange(interrupted.NextChunk, end - 4, end);
            Send(source, interrupted, end);
        }
        using (ISnapshotReceiver receiver = _encrypted.Receive(PathOf("b")))
        {
            Send(source, receiver, source.ChunkCount);
            receiver.Complete();
        }

        using IKeyValueStore copy = _encrypted.Open(PathOf("b"), out _);
        AssertHolds(copy, ..Keys);
        Assert.Empty(PlaintextFiles());
    }

    [Fact]
    public void A_conversion_that_is_interrupted_after_every_file_loses_nothing()
    {
        NewSealedStore(_plain).Dispose();
        string[] hints = Directory.GetFiles(PathOf("a"), "*.hints", SearchOption.AllDirectories);
        // The batch ends within a block of the cipher.
        AppendToLog(DiskFileSystem.Instance, position: 1, "key:1 of 16 byte"u8.ToArray());
        File.WriteAllBytes(Path.Combine(PathOf("a"), "manifest-7.tmp"), Key(1));
        Assert.NotEmpty(PlaintextFiles());

        int interruptions = 0;
        while (!TryConvertOneFile())
            interruptions++;

        Assert.InRange(interruptions, 2 * hints.Length, 100);
        EncryptedFileSystem files = new(DiskFileSystem.Instance, s_key);
        AppendToLog(files, position: 2, Key(2));
        AppendToLog(files, position: 3, Key(3));
        Assert.Equal(2, Directory.GetFiles(PathOf("log")).Length);
        using IKeyValueStore store = _encrypted.Open(PathOf("a"), out _);
        Assert.All(hints, path => Assert.True(File.Exists(path), $"{path} was rejected"));
        Fill(store, Keys..(Keys + 100), 1000);
        store.Checkpoint(2);
        AssertHolds(store, ..(Keys + 100));
        Assert.Empty(PlaintextFiles());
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

    private IKeyValueStore NewSealedStore(FasterStoreEngine engine)
    {
        IKeyValueStore store = engine.Create(PathOf("a"));
        Fill(store, ..Keys, 1000);
        store.Checkpoint(1);
        for (long nowMs = 60_000; nowMs <= 120_000; nowMs += 60_000)
        {
            store.Maintenance!.Tick(nowMs);
            Assert.True(SpinWait.SpinUntil(() => !((FasterKeyValueStore)store).IsSealing, TimeSpan.FromMinutes(5)));
        }
        Assert.NotEmpty(Directory.GetFiles(PathOf("a"), "*.lz4", SearchOption.AllDirectories));
        return store;
    }

    private void AppendToLog(IFileSystem files, ulong position, byte[] payload)
    {
        using AppendLog log = AppendLog.Open(files, PathOf("log"), new() { SegmentBytes = 64 << 10 });
        Assert.Equal(position - 1, log.LastPosition(1));
        LogBatch batch = new();
        batch.Append(1, position, tag: 1, kind: 1, payload);
        log.Commit(batch);
    }

    /// <summary>Returns true if none was left.</summary>
    private bool TryConvertOneFile()
    {
        using CancellationTokenSource stop = new();
        FileConversion conversion = new(s_key, _ => stop.Cancel(), stop.Token);
        Exception? failure = Record.Exception(() =>
        {
            conversion.ConvertLog(PathOf("log"));
            conversion.ConvertStores(PathOf("a"));
        });
        Assert.True(failure is null or OperationCanceledException, $"{failure}");
        return !stop.IsCancellationRequested;
    }

    private string[] PlaintextFiles() => [.. Directory.GetFiles(PathOf(""), "*", SearchOption.AllDirectories).Where(
        path => File.ReadAllBytes(path) is var bytes
            && (!EncryptionKey.IsMessage(bytes) || bytes.AsSpan().IndexOf("key:1"u8) >= 0))];
}
