using Xunit;

namespace ShardStore.Storage.Tests.Store;

/// <summary>Pages that are written, and whose checksums are taken, before their checkpoint.</summary>
public sealed class EarlyFlushTests : StoreTestBase
{
    private readonly FasterStoreEngine _engine = new(Small with { MemoryBytes = 16 << 20, SegmentBytes = 1 << 20 });

    [Fact]
    public void Full_pages_reach_their_files_without_a_checkpoint()
    {
        using (IKeyValueStore store = _engine.Create(PathOf("a")))
        {
            Fill(store, ..1000, 4000);
            store.Maintenance!.FlushFullPages();
            AssertHolds(store, ..1000);
        }

        var files = new DirectoryInfo(PathOf("a")).GetFiles("log.*", SearchOption.AllDirectories);
        Assert.Equal(15 * Small.PageBytes, files.Sum(file => file.Length));
    }

    [Fact]
    public void A_checkpoint_waits_for_a_flush_that_already_covers_the_whole_log()
    {
        const int firstAddress = 64;
        const int overheadBytes = 44;
        int keys = 0;
        using (IKeyValueStore store = _engine.Create(PathOf("a")))
        {
            while (keys < 3000 || RoomInPage() is < overheadBytes or > 10_000)
                Fill(store, keys..++keys, 4000);
            store.Put(KeySpace.User, "end"u8, new byte[RoomInPage() - overheadBytes], 0, 1);
            Assert.Equal(0, RoomInPage());
            store.Maintenance!.FlushFullPages();
            store.Checkpoint(1);

            long RoomInPage() => -(firstAddress + store.Maintenance!.UncheckpointedBytes) & (Small.PageBytes - 1);
        }
        using IKeyValueStore reopened = _engine.Open(PathOf("a"), out _);
        AssertHolds(reopened, ..keys);
    }

    [Fact]
    public void Repeated_overwrites_do_not_keep_the_log_growing()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        for (int round = 0; round < 20; round++)
        {
            Fill(store, ..1000, 4000);
            store.Maintenance!.FlushFullPages();
        }

        Assert.InRange(store.Maintenance!.UncheckpointedBytes, store.LiveBytes, 2.2 * store.LiveBytes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Checkpoints_hold_every_write_that_was_made_between_flushes(int seed)
    {
        var (random, model, sequence) = (new Random(seed), new StoreModel(), 0UL);
        using (IKeyValueStore store = _engine.Create(PathOf("a")))
        {
            while (++sequence <= 6000)
            {
                model.ApplyRandom(random, store, sequence);
                if (random.Next(20) == 0)
                    store.Maintenance!.FlushFullPages();
                if (random.Next(300) == 0)
                    store.Checkpoint(sequence);
            }
            store.Checkpoint(sequence);
        }

        using IKeyValueStore reopened = _engine.Open(PathOf("a"), out _);
        model.AssertEqual(reopened);
    }

    [Fact]
    public void A_record_on_a_flushed_page_is_not_overwritten_in_place()
    {
        using (IKeyValueStore store = _engine.Create(PathOf("a")))
        {
            Fill(store, ..1000, 4000, expireAtMs: 1000);
            store.Maintenance!.FlushFullPages();
            Fill(store, ..1000, 4000, expireAtMs: 2000);
            store.Checkpoint(1);
        }

        using IKeyValueStore reopened = _engine.Open(PathOf("a"), out _);
        for (int key = 0; key < 1000; key++)
        {
            AssertHolds(reopened, key..(key + 1));
            Assert.Equal(2000, Buffer.ExpireAtMs);
        }
    }
}
