using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class FasterReaderTests : StoreReaderContract
{
    private readonly TemporaryDirectory _root = new();

    /// <summary>So small that most records lie on disk, are moved often, and their files go.</summary>
    protected override IStoreEngine Engine { get; } = new FasterStoreEngine(new StoreOptions
    {
        MemoryBytes = 2 << 20,
        SegmentBytes = 256 << 10,
        CompactionSlackBytes = 64 << 10,
    });

    protected override string Root => _root.Path;

    public override void Dispose() => _root.Dispose();

    [Fact]
    public void A_record_on_disk_is_left_to_who_may_wait()
    {
        using IKeyValueStore store = Engine.Create(Root + "/a");
        using IStoreReader reader = store.OpenReader();
        WriteBeyondMemory(store);
        for (int round = 0; round < 3; round++)
        {
            Assert.Equal(StoreRead.Slow, reader.TryRead(KeySpace.User, BitConverter.GetBytes(0), Buffer, false));
            Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, BitConverter.GetBytes(0), Buffer, true));
            Assert.Equal(1000, Buffer.Length);
            Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, BitConverter.GetBytes(4999), Buffer, false));
        }
    }

    [Fact]
    public void A_damaged_record_on_disk_is_left_to_the_owner()
    {
        using IKeyValueStore store = Engine.Create(Root + "/a");
        using IStoreReader reader = store.OpenReader();
        WriteBeyondMemory(store);
        string first = Directory.GetFiles(Root, "log.00000000", SearchOption.AllDirectories).Single();
        byte[] sound = File.ReadAllBytes(first);
        for (int at = 64; at < 128; at++)
        {
            byte[] damaged = [.. sound];
            damaged[at] ^= 0x55;
            File.WriteAllBytes(first, damaged);
            StoreRead read = reader.TryRead(KeySpace.User, BitConverter.GetBytes(0), Buffer, true);
            Assert.Equal(StoreRead.Unsure, read);
        }
        File.WriteAllBytes(first, sound);
        Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, BitConverter.GetBytes(0), Buffer, true));
    }

    [Fact]
    public void A_read_from_memory_allocates_nothing()
    {
        using IKeyValueStore store = Engine.Create(Root + "/a");
        using IStoreReader reader = store.OpenReader();
        store.Put(KeySpace.User, "k"u8, new byte[100], 0, 1);
        Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, "k"u8, Buffer, false));
        Assert.Equal(0, Allocation.Bytes(() =>
        {
            for (int read = 0; read < 1000; read++)
                reader.TryRead(KeySpace.User, "k"u8, Buffer, false);
        }));
    }

    [Fact]
    public async Task A_reader_never_goes_back_in_time_while_pages_are_evicted()
    {
        const int keys = 3000;
        using IKeyValueStore store = Engine.Create(Root + "/a");
        using IStoreReader reader = store.OpenReader();
        ulong[] written = new ulong[keys];
        Task writing = Task.Run(() =>
        {
            Random random = new(1);
            for (ulong sequence = 1; sequence <= 60_000; sequence++)
            {
                int key = random.Next(keys);
                store.Put(KeySpace.User, BitConverter.GetBytes(key), new byte[random.Next(500, 1500)], 0, sequence);
                Volatile.Write(ref written[key], sequence);
            }
        });
        for (int key = 0, found = 0; !writing.IsCompleted || (found == 0 && !writing.IsFaulted); key = (key + 1) % keys)
        {
            ulong before = Volatile.Read(ref written[key]);
            StoreRead read = reader.TryRead(KeySpace.User, BitConverter.GetBytes(key), Buffer, false);
            Assert.False(read == StoreRead.Missing && before > 0);
            Assert.False(read == StoreRead.Found && Buffer.Sequence < before);
            found |= read == StoreRead.Found ? 1 : 0;
        }
        await writing;
    }

    private static void WriteBeyondMemory(IKeyValueStore store)
    {
        for (int key = 0; key < 5000; key++)
            store.Put(KeySpace.User, BitConverter.GetBytes(key), new byte[1000], 0, 1);
    }
}
