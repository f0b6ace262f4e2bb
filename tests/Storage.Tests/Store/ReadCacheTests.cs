using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class ReadCacheTests : StoreTestBase
{
    private readonly FasterStoreEngine _engine = new(Small with { ReadCacheBytes = 256 << 10 });

    [Fact]
    public void A_record_that_was_read_from_disk_is_read_again_without_waiting()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        using IStoreReader reader = store.OpenReader();
        Fill(store, ..5000, 1000);
        Assert.Equal(StoreRead.Slow, reader.TryRead(KeySpace.User, Key(7), Buffer, false));
        Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, Key(7), Buffer, true));
        Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, Key(7), Buffer, false));
        Assert.Equal(7, BitConverter.ToInt32(Buffer.Value));
        Delete(store, 7..8);
        Assert.Equal(StoreRead.Missing, reader.TryRead(KeySpace.User, Key(7), Buffer, false));
    }

    [Fact]
    public void A_prefetched_key_is_no_longer_on_disk()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        using IStoreReader reader = store.OpenReader();
        Fill(store, ..1000, 5000);
        Assert.False(reader.IsOnDisk(KeySpace.User, Key(999)) || reader.IsOnDisk(KeySpace.User, Key(1000)));
        Assert.True(reader.IsOnDisk(KeySpace.User, Key(7)));
        reader.Prefetch(KeySpace.User, Key(7));
        Assert.False(reader.IsOnDisk(KeySpace.User, Key(7)) || reader.IsSlow(KeySpace.User, Key(7)));
    }

    [Fact]
    public void Stores_that_share_the_cache_see_only_their_own_current_records()
    {
        Random random = TestSeed.NewRandom();
        using IKeyValueStore first = _engine.Create(PathOf("a"));
        using IKeyValueStore second = _engine.Create(PathOf("b"));
        (IKeyValueStore Store, StoreModel Model)[] all = [(first, new()), (second, new())];
        for (ulong sequence = 1; sequence <= 4000; sequence++)
        {
            foreach ((IKeyValueStore store, StoreModel model) in all)
            {
                model.ApplyRandom(random, store, sequence);
                if (sequence % 1000 != 0)
                    continue;
                store.Checkpoint(sequence);
                model.AssertEqual(store);
            }
        }
    }
}
