using ShardStore.Storage.Files;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

/// <summary>Any flipped bit in a store's files is found when it is opened, said clearly, and nothing is destroyed.
/// </summary>
public sealed class StoreCorruptionTests : IDisposable
{
    private readonly TemporaryDirectory _root = new();
    private readonly FasterStoreEngine _engine = new(new StoreOptions { MemoryBytes = 2 << 20 });
    private readonly string _store;
    private readonly string _manifest;
    private readonly string _log;

    public StoreCorruptionTests()
    {
        _store = Path.Combine(_root.Path, "a");
        using IKeyValueStore store = _engine.Create(_store);
        for (int key = 0; key < 300; key++)
            store.Put(KeySpace.User, BitConverter.GetBytes(key), new byte[key], 0, 1);
        store.Checkpoint(1);
        _manifest = Directory.GetFiles(_store, "manifest-*").Single();
        _log = Directory.GetFiles(_store, "log.*", SearchOption.AllDirectories).Single();
    }

    public void Dispose() => _root.Dispose();

    [Fact]
    public void A_flipped_bit_anywhere_in_the_manifest_is_refused() => FlipEverywhere(_manifest, 1);

    [Fact]
    public void A_flipped_bit_anywhere_in_the_log_is_refused() =>
        FlipEverywhere(_log, (int)(new FileInfo(_log).Length / 150));

    [Fact]
    public void A_missing_or_short_log_is_refused()
    {
        byte[] good = File.ReadAllBytes(_log);
        File.WriteAllBytes(_log, good.AsSpan(0, good.Length - 1));
        Assert.Throws<StorageCorruptException>(() => _engine.Open(_store, out _));
        File.Delete(_log);
        StorageCorruptException missing = Assert.Throws<StorageCorruptException>(() => _engine.Open(_store, out _));
        Assert.Contains(_log, missing.Message, StringComparison.Ordinal);
        File.WriteAllBytes(_log, good);
        AssertOpens();
    }

    [Fact]
    public void A_newer_manifest_version_is_refused_by_name()
    {
        byte[] good = File.ReadAllBytes(_manifest);
        byte[] newer = [.. good];
        newer[4] = 9;
        uint crc = Crc32C.Compute(newer.AsSpan(0, newer.Length - 4));
        BitConverter.TryWriteBytes(newer.AsSpan(newer.Length - 4), crc);
        File.WriteAllBytes(_manifest, newer);
        IOException refused = Assert.Throws<IOException>(() => _engine.Open(_store, out _));
        Assert.Contains("manifest version 9, this node reads version 1", refused.Message, StringComparison.Ordinal);
        File.WriteAllBytes(_manifest, good);
        AssertOpens();
    }

    [Fact]
    public void A_store_that_has_held_a_paged_string_keeps_a_manifest_that_older_releases_refuse()
    {
        Assert.Equal(1, File.ReadAllBytes(_manifest)[4]);
        for (ulong index = 2; index <= 3; index++)
        {
            using IKeyValueStore store = _engine.Open(_store, out _);
            byte tag = index == 2 ? RecordTag.LongValuesMin : default;
            store.Put(KeySpace.User, "k"u8, [0], 0, RecordTag.Add(tag, index));
            store.Checkpoint(index);
        }
        Assert.All(Directory.GetFiles(_store, "manifest-*"), file => Assert.Equal(5, File.ReadAllBytes(file)[4]));
    }

    [Fact]
    public void A_flipped_bit_behind_the_stores_back_is_found_when_the_record_is_read()
    {
        FasterStoreEngine engine = new(new StoreOptions { MemoryBytes = 2 << 20 });
        using IKeyValueStore store = engine.Create(Path.Combine(_root.Path, "b"));
        byte[] value = new byte[1000];
        for (int key = 0; key < 4000; key++)
            store.Put(KeySpace.User, BitConverter.GetBytes(key), value, 0, 1);
        string[] logs = Directory.GetFiles(Path.Combine(_root.Path, "b"), "log.*", SearchOption.AllDirectories);
        string log = logs.Order().First();
        using (FileStream file = new(log, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            file.Position = 64 + 8 + 16 + 4 + 24 + 500;
            file.WriteByte(1);
        }
        StorageCorruptException found = Assert.Throws<StorageCorruptException>(() =>
            store.TryRead(KeySpace.User, BitConverter.GetBytes(0), new RecordBuffer()));
        Assert.Equal((log, 0), (found.File, found.Offset));
        Assert.Throws<StorageCorruptException>(() => store.ComputeContentHash());
    }

    [Fact]
    public void A_flipped_bit_in_a_long_value_is_found_when_only_its_range_is_read()
    {
        using IKeyValueStore store = _engine.Open(_store, out _);
        byte[] value = new byte[200_000];
        "needle"u8.CopyTo(value.AsSpan(100_000));
        store.Put(KeySpace.User, "long"u8, value, 0, 2);
        for (int key = 1000; key < 1200; key++)
            store.Put(KeySpace.User, BitConverter.GetBytes(key), new byte[20_000], 0, 3);
        store.Checkpoint(2);

        FileDamage.FlipBit(_log, File.ReadAllBytes(_log).AsSpan().IndexOf("needle"u8), 0);

        Assert.Throws<StorageCorruptException>(() =>
            new RecordBuffer().TryRead(store, KeySpace.User, "long"u8, new ValueRange(100_000, 100_001)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_flipped_bit_in_a_record_brings_the_previous_value_back(bool isDeleted)
    {
        using IKeyValueStore store = _engine.Open(_store, out _);
        store.Put(KeySpace.User, "balance"u8, "100"u8, 0, 2);
        store.Checkpoint(2);
        long start = new FileInfo(_log).Length;
        if (isDeleted)
            store.Delete(KeySpace.User, "balance"u8, 3);
        else
            store.Put(KeySpace.User, "balance"u8, "25000"u8, 0, 3);
        for (int key = 1000; key < 1200; key++)
            store.Put(KeySpace.User, BitConverter.GetBytes(key), new byte[20_000], 0, 4);
        using IStoreReader reader = store.OpenReader();
        RecordBuffer value = new();

        for (int bit = 0; bit < 64 * 8; bit++)
        {
            FileDamage.FlipBit(_log, start + (bit / 8), bit % 8);
            Assert.Equal(StoreRead.Unsure, reader.TryRead(KeySpace.User, "balance"u8, value, mayWait: true));
            Assert.Throws<StorageCorruptException>(() => store.TryRead(KeySpace.User, "balance"u8, value));
            Assert.Throws<StorageCorruptException>(() => store.Put(KeySpace.User, "balance"u8, "101"u8, 0, 5));
            Assert.Throws<StorageCorruptException>(() => store.Delete(KeySpace.User, "balance"u8, 5));
            FileDamage.FlipBit(_log, start + (bit / 8), bit % 8);
        }

        Assert.Equal(!isDeleted, store.TryRead(KeySpace.User, "balance"u8, value));
        Assert.Equal(store.ContentHash, store.ComputeContentHash());
    }

    private void FlipEverywhere(string path, int step)
    {
        byte[] good = File.ReadAllBytes(path);
        for (int offset = 0; offset < good.Length; offset += step)
        {
            byte[] flipped = [.. good];
            flipped[offset] ^= (byte)(1 << (offset % 8));
            File.WriteAllBytes(path, flipped);
            Assert.Throws<StorageCorruptException>(() => _engine.Open(_store, out _));
        }
        File.WriteAllBytes(path, good);
        AssertOpens();
    }

    private void AssertOpens()
    {
        using IKeyValueStore store = _engine.Open(_store, out CheckpointState? state);
        Assert.Equal(1ul, state!.AppliedIndex);
        Assert.Equal(300, store.KeyCount);
        Assert.Equal(store.ContentHash, store.ComputeContentHash());
    }
}
