using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class LazyStoreTests : StoreTestBase
{
    private readonly FasterStoreEngine _engine = new(Small with { EagerStoresMax = 0 });
    private readonly RecordBuffer _record = new();

    [Fact]
    public void An_empty_store_takes_no_memory_and_answers_like_an_open_one()
    {
        using IKeyValueStore lazy = _engine.Create(PathOf("lazy"));
        using IKeyValueStore open = new FasterStoreEngine(Small).Create(PathOf("open"));
        lazy.Clear(1);

        Assert.False(lazy.TryRead(KeySpace.User, "k"u8, _record));
        Assert.Equal(
            (open.KeyCount, open.LiveBytes, open.ContentHash, open.ComputeContentHash(), open.EarliestExpiryMs),
            (lazy.KeyCount, lazy.LiveBytes, lazy.ContentHash, lazy.ComputeContentHash(), lazy.EarliestExpiryMs));
        Assert.Equal(0, lazy.CountByScan());
        Assert.Null(lazy.OpenSnapshot());
        Assert.Equal(0, _engine.UsedMemoryBytes);
    }

    [Fact]
    public void A_reader_from_before_the_first_write_sees_it_and_is_closed_with_the_store()
    {
        IKeyValueStore store = _engine.Create(PathOf("a"));
        IStoreReader reader = store.OpenReader();
        Assert.Equal(StoreRead.Missing, reader.TryRead(KeySpace.User, "k"u8, _record, mayWait: false));

        store.Put(KeySpace.User, "k"u8, "v"u8, expireAtMs: 0, sequence: 1);
        Assert.Equal(StoreRead.Found, reader.TryRead(KeySpace.User, "k"u8, _record, mayWait: false));

        store.Dispose();
        Assert.True(reader.IsClosed);
    }

    [Fact]
    public void A_reader_of_a_store_that_was_never_opened_is_closed_with_it()
    {
        IKeyValueStore store = _engine.Create(PathOf("a"));
        IStoreReader reader = store.OpenReader();
        store.Dispose();
        Assert.Equal(StoreRead.Unsure, reader.TryRead(KeySpace.User, "k"u8, _record, mayWait: false));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public void Its_checkpoint_survives_a_restart(int keys)
    {
        using (IKeyValueStore store = _engine.Create(PathOf("a")))
        {
            Fill(store, ..keys, 8);
            store.Checkpoint(7);
        }
        using IKeyValueStore reopened = _engine.Open(PathOf("a"), out CheckpointState? state);
        Assert.Equal(7UL, state?.AppliedIndex);
        AssertHolds(reopened, ..keys);
    }
}
