using System.Buffers;
using ShardStore.Storage.Faster;
using ShardStore.Storage.Segments;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

/// <summary>Cold segments are compressed and get hints, and nothing but the store's size and speed shows it.</summary>
public sealed class SealedSegmentTests : StoreTestBase
{
    private const int Keys = 5000;

    private static readonly StoreOptions s_plain = Small with { SegmentBytes = 512 << 10 };
    private static readonly StoreOptions s_sealing = s_plain with { MaySeal = true };

    private readonly FasterStoreEngine _engine = new(s_sealing);
    private long _nowMs;

    private string Log => Directory.GetDirectories(PathOf("a")).Single();

    /// <summary>All but the raw segments.</summary>
    private IEnumerable<string> AddedFiles =>
        new DirectoryInfo(Log).GetFiles().Select(file => file.Name).Where(name => name.Count('.') > 1);

    [Fact]
    public void A_sealed_store_is_smaller_and_every_kind_of_read_works()
    {
        using IKeyValueStore store = NewStore(_engine);
        long rawBytes = store.DiskBytes;
        using IStoreReader reader = store.OpenReader();
        Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, Key(0), Buffer, mayWait: true));
        Seal(store);

        Assert.InRange(store.DiskBytes, 0, rawBytes / 4);
        Assert.Single(Directory.GetFiles(Log, "log.????????"));
        AssertHolds(store, ..Keys);
        Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, Key(1), Buffer, mayWait: true));
        Assert.Equal(store.ContentHash, store.ComputeContentHash());
        Assert.InRange(Scrub(store), Keys * 1000, rawBytes);
    }

    [Fact]
    public void Nothing_is_sealed_while_an_older_release_may_open_the_store()
    {
        using IKeyValueStore store = NewStore(new FasterStoreEngine(s_plain));
        Seal(store);
        Assert.Empty(AddedFiles);
    }

    [Fact]
    public void A_segment_in_memory_is_sealed_only_after_a_while()
    {
        using IKeyValueStore store = NewStore(new FasterStoreEngine(s_sealing with { MemoryBytes = 32 << 20 }));
        Tick(store, SegmentSealer.PeriodMs);
        Tick(store, SegmentSealer.PeriodMs - 1000);
        Assert.Empty(AddedFiles);
        Tick(store, 1000);
        Assert.NotEmpty(Directory.GetFiles(Log, "*.lz4"));
    }

    [Fact]
    public void Segments_in_memory_stay_raw_if_most_records_are_dead()
    {
        using IKeyValueStore store = NewStore(new FasterStoreEngine(s_sealing with { MemoryBytes = 32 << 20 }));
        for (int key = 0; key < Keys * 2 / 3; key++)
            store.Delete(KeySpace.User, Key(key), 2);
        Seal(store);
        Seal(store);
        Assert.Empty(AddedFiles);
    }

    [Fact]
    public void Random_values_stay_raw_and_only_get_hints()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        var (random, value) = (TestSeed.NewRandom(), new byte[1000]);
        for (int key = 0; key < Keys; key++)
        {
            random.NextBytes(value);
            store.Put(KeySpace.User, Key(key), value, 0, 1);
        }
        store.Checkpoint(1);
        long rawBytes = store.DiskBytes;
        Seal(store);
        Assert.Empty(Directory.GetFiles(Log, "*.lz4"));
        Assert.InRange(store.DiskBytes, rawBytes + 1, rawBytes * 1.01);
    }

    [Fact]
    public void Opening_skips_the_values_and_their_corruption_is_found_later()
    {
        SealAndClose();
        string path = SegmentNames.Compressed(Log, 0);
        File.WriteAllBytes(path, new byte[new FileInfo(path).Length]);

        using IKeyValueStore store = _engine.Open(PathOf("a"), out _);
        AssertHolds(store, 1000..Keys);
        Assert.Equal(path, Assert.Throws<StorageCorruptException>(() => AssertHolds(store, ..1)).File);
        Assert.Equal(path, Assert.Throws<StorageCorruptException>(() => Scrub(store)).File);
        using ISnapshotSource source = store.OpenSnapshot()!;
        Assert.Throws<StorageCorruptException>(() => source.ReadChunk(1, new ArrayBufferWriter<byte>()));
        Assert.Equal(path, store.Damage?.File);
    }

    [Fact]
    public void A_missing_segment_is_found_although_its_hints_exist()
    {
        SealAndClose();
        File.Delete(SegmentNames.Compressed(Log, 1));
        Assert.Throws<StorageCorruptException>(() => _engine.Open(PathOf("a"), out _));
    }

    [Theory]
    [InlineData(256 << 10)]
    [InlineData(512 << 10)]
    public void Hints_give_the_same_store_as_the_segments(int pageBytes)
    {
        FasterStoreEngine engine = new(s_sealing with
        {
            PageBytes = pageBytes,
            SegmentBytes = 1 << 20,
            MemoryBytes = 8L * pageBytes,
            TotalMemoryBytes = 1 << 20,
        });
        Random random = TestSeed.NewRandom();
        engine.Create(PathOf("a")).Dispose();
        string? expected = null;
        for (int round = 0; round < 6; round++)
        {
            using IKeyValueStore store = engine.Open(PathOf("a"), out _);
            Assert.Equal(expected ?? Describe(store), Describe(store));
            WriteRandomly(store, random);
            store.Checkpoint(1);
            Seal(store);
            // This moves the beginning of the log into a sealed segment.
            for (int step = 0; step < 3; step++)
                store.Maintenance!.RunStep(isIdle: true);
            store.Checkpoint(1);
            expected = Describe(store);
            Assert.NotEmpty(Directory.GetFiles(Log, "*.hints"));
        }
    }

    [Fact]
    public void Corrupt_hints_are_ignored_and_written_again()
    {
        SealAndClose();
        string[] paths = [.. Enumerable.Range(0, 3).Select(segment => SegmentNames.Hints(Log, segment))];
        byte[][] intact = [.. paths.Select(File.ReadAllBytes)];
        File.WriteAllBytes(paths[0], [.. intact[0][..100], (byte)(intact[0][100] ^ 1), .. intact[0][101..]]);
        File.WriteAllBytes(paths[1], intact[0]);
        File.WriteAllBytes(paths[2], []);

        using IKeyValueStore store = _engine.Open(PathOf("a"), out _);
        AssertHolds(store, ..Keys);
        Seal(store);
        Assert.Equal(intact, paths.Select(File.ReadAllBytes));
    }

    [Fact]
    public void An_interrupted_compression_is_cleaned_up_and_repeated()
    {
        byte[] raw;
        using (IKeyValueStore first = NewStore(_engine))
        {
            raw = File.ReadAllBytes(SegmentNames.Raw(Log, 1));
            Seal(first);
        }
        string[] sealedFiles = Files();
        File.WriteAllBytes(SegmentNames.Raw(Log, 1), raw);
        File.WriteAllBytes(SegmentNames.Temporary(Log, 2), raw);

        using IKeyValueStore store = _engine.Open(PathOf("a"), out _);
        AssertHolds(store, ..Keys);
        Seal(store);
        Assert.Equal(sealedFiles, Files());

        string[] Files() => [.. Directory.GetFiles(Log).Order(StringComparer.Ordinal)];
    }

    [Fact]
    public void A_full_disk_postpones_the_compression_and_is_reported_once()
    {
        List<string> reports = [];
        using IKeyValueStore store = NewStore(new FasterStoreEngine(
            s_sealing with { OnSealingFailed = (log, failure) => reports.Add($"{log} {failure.Message}") }));
        for (int attempt = 0; attempt < 2; attempt++)
        {
            File.CreateSymbolicLink(SegmentNames.Temporary(Log, 0), "/dev/full");
            Tick(store, SegmentSealer.PeriodMs);
            Assert.Empty(AddedFiles);
        }
        Assert.StartsWith($"{Log} No space left", Assert.Single(reports));
        AssertHolds(store, ..Keys);
        Seal(store);
        Assert.True(File.Exists(SegmentNames.Compressed(Log, 0)));
    }

    [Fact]
    public void A_corrupt_segment_is_reported_and_not_compressed()
    {
        using IKeyValueStore store = NewStore(_engine);
        string path = SegmentNames.Raw(Log, 1);
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            RandomAccess.Write(file, [1], 9000);
        Tick(store, SegmentSealer.PeriodMs);
        Assert.Equal(path, store.Damage?.File);
        Assert.DoesNotContain(AddedFiles, name => name.StartsWith("log.00000001", StringComparison.Ordinal));
    }

    [Fact]
    public void Compaction_deletes_sealed_segments_with_their_hints()
    {
        using IKeyValueStore store = NewStore(_engine);
        Seal(store);
        Delete(store, 100..Keys);
        Rest(store);
        store.Checkpoint(2);
        Assert.Empty(Directory.GetFiles(Log, "log.00000000*"));
        AssertHolds(store, ..100);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_keeps_the_stored_frames_if_its_node_may(bool maySeal)
    {
        using IKeyValueStore store = NewStore(_engine);
        Seal(store);
        using ISnapshotSource source = store.OpenSnapshot()!;
        FasterStoreEngine target = new(maySeal ? s_sealing : s_plain);
        using (ISnapshotReceiver receiver = target.Receive(PathOf("b")))
        {
            Array.ForEach(Chunks(source), chunk => receiver.WriteChunk(receiver.NextChunk, chunk));
            receiver.Complete();
        }
        Assert.Equal(maySeal ? Compressed("a") : [], Compressed("b"));
        using IKeyValueStore copy = target.Open(PathOf("b"), out _);
        AssertHolds(copy, ..Keys);

        SnapshotVerifier verifier = new("backup");
        Array.ForEach(Chunks(source), chunk => verifier.Add(chunk));
        verifier.Complete();

        IEnumerable<byte[]> Compressed(string name) => Directory
            .GetFiles(PathOf(name), "*.lz4", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(File.ReadAllBytes);
    }

    [Fact]
    public void A_copy_continues_from_any_chunk_and_from_either_form_of_its_source()
    {
        using IKeyValueStore store = NewStore(_engine);
        using ISnapshotSource source = store.OpenSnapshot()!;
        byte[][] raw = Chunks(source);
        Seal(store);
        byte[][] compressed = Chunks(source);
        Assert.True(ChunkCodec.IsStored(compressed[1]) && !ChunkCodec.IsStored(raw[1]));
        Random random = TestSeed.NewRandom();
        for (int end = 1; end <= raw.Length; end++)
        {
            using ISnapshotReceiver receiver = _engine.Receive(PathOf("b"));
            // A segment has two chunks.
            Assert.InRange(receiver.NextChunk, end - 2, end - 1);
            while (receiver.NextChunk < end)
                receiver.WriteChunk(receiver.NextChunk, (random.Next(3) == 0 ? raw : compressed)[receiver.NextChunk]);
            if (end == raw.Length)
                receiver.Complete();
        }
        using IKeyValueStore copy = _engine.Open(PathOf("b"), out _);
        Assert.Equal(store.ContentHash, copy.ComputeContentHash());
    }

    [Fact]
    public void An_older_checkpoint_stays_readable_and_does_not_keep_the_raw_files()
    {
        using IKeyValueStore store = NewStore(_engine);
        using IScrub scrub = store.OpenScrub()!;
        using ISnapshotSource source = store.OpenSnapshot()!;
        Fill(store, Keys..(2 * Keys), 1000);
        store.Checkpoint(2);
        Seal(store);
        Tick(store, SegmentSealer.PeriodMs);

        string deleted = $"{SegmentNames.Raw(Log, 0)} (deleted)";
        Assert.True(SpinWait.SpinUntil(
            () => new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos().All(link => link.LinkTarget != deleted),
            TimeSpan.FromMinutes(1)));
        Assert.InRange(scrub.Read(1) + scrub.Read(int.MaxValue), Keys * 1000, Keys * 1100);
        SnapshotVerifier verifier = new("backup");
        Array.ForEach(Chunks(source), chunk => verifier.Add(chunk));
        verifier.Complete();
    }

    private static void WriteRandomly(IKeyValueStore store, Random random)
    {
        KeySpace[] spaces = [KeySpace.User, KeySpace.Session, Databases.KeysOf(3)];
        for (int write = 0; write < 3000; write++)
        {
            int number = random.Next(1500);
            var (space, key) = (spaces[number % spaces.Length], Key(number));
            byte[] value = new byte[random.Next(300) == 0 ? 150_000 : random.Next(2000)];
            random.NextBytes(value.AsSpan(0, value.Length / 2));
            if (random.Next(5) == 0)
                store.Delete(space, key, 1);
            else
                store.Put(space, key, value, random.Next(8) == 0 ? random.Next(1, 1000) : 0, (ulong)write);
        }
    }

    /// <summary>Each part depends on another piece of the hints.</summary>
    private static string Describe(IKeyValueStore store)
    {
        KeyCounter expired = new(), numbered = new();
        store.FindExpired(500, int.MaxValue, expired);
        store.FindKeys(Databases.KeysOf(3), int.MaxValue, numbered);
        Assert.Equal(store.ContentHash, store.ComputeContentHash());
        return $"hash {store.ContentHash}, {expired.Count} expired, {numbered.Count} in database 3";
    }

    private static long Scrub(IKeyValueStore store)
    {
        using IScrub scrub = store.OpenScrub()!;
        return scrub.Read(1) + (long)scrub.Read(int.MaxValue);
    }

    private static byte[][] Chunks(ISnapshotSource source) =>
    [
        .. Enumerable.Range(0, source.ChunkCount).Select(number =>
        {
            ArrayBufferWriter<byte> chunk = new();
            source.ReadChunk(number, chunk);
            return chunk.WrittenSpan.ToArray();
        }),
    ];

    private IKeyValueStore NewStore(FasterStoreEngine engine)
    {
        IKeyValueStore store = engine.Create(PathOf("a"));
        Fill(store, ..Keys, 1000);
        store.Checkpoint(1);
        return store;
    }

    private void SealAndClose()
    {
        using IKeyValueStore store = NewStore(_engine);
        Seal(store);
    }

    private void Seal(IKeyValueStore store)
    {
        Tick(store, SegmentSealer.PeriodMs);
        Tick(store, SegmentSealer.PeriodMs);
        Assert.Null(store.Damage);
    }

    private void Tick(IKeyValueStore store, long elapsedMs)
    {
        store.Maintenance!.Tick(_nowMs += elapsedMs);
        Assert.True(SpinWait.SpinUntil(() => !((FasterKeyValueStore)store).IsSealing, TimeSpan.FromMinutes(5)));
    }

    private sealed class KeyCounter : IRecordVisitor
    {
        public int Count { get; private set; }

        public void Visit(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence) =>
            Count++;
    }
}
