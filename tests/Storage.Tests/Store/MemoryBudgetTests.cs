using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class MemoryBudgetTests : StoreTestBase
{
    private const long Budget = 8 << 20;
    private readonly FasterStoreEngine _engine = new(new StoreOptions { TotalMemoryBytes = Budget });
    private long _nowMs;

    [Fact]
    public void An_empty_store_takes_next_to_nothing_and_a_closed_one_nothing()
    {
        using (_engine.Create(PathOf("a")))
            Assert.InRange(_engine.UsedMemoryBytes, 0, 80 << 10);
        Assert.Equal(0, _engine.UsedMemoryBytes);
    }

    [Fact]
    public void One_store_may_use_the_memory_that_the_others_leave()
    {
        using IKeyValueStore idle = _engine.Create(PathOf("idle"));
        using IKeyValueStore other = _engine.Create(PathOf("other"));
        using IKeyValueStore busy = _engine.Create(PathOf("busy"));
        Fill(busy, ..6000, 1000);
        Settle(idle, other, busy);
        Assert.True(busy.IsInMemory);
    }

    [Fact]
    public void An_idle_store_gives_its_memory_to_one_that_is_used()
    {
        using IKeyValueStore idle = _engine.Create(PathOf("idle"));
        using IKeyValueStore busy = _engine.Create(PathOf("busy"));
        Fill(idle, ..6750, 1000);
        Assert.True(idle.IsInMemory);
        for (int second = 0; second < 300; second++)
            Settle(idle, busy);

        for (int key = 0; key < 5000; key += 250)
        {
            Fill(busy, key..(key + 250), 1000);
            Settle(idle, busy);
        }

        Assert.True(busy.IsInMemory);
        Assert.False(idle.IsInMemory);
        AssertHolds(idle, ..6750);
    }

    [Fact]
    public void A_store_that_is_larger_than_the_budget_opens_within_it()
    {
        using (IKeyValueStore store = _engine.Create(PathOf("a")))
        {
            Fill(store, ..5000, 4000);
            Settle(store);
            store.Checkpoint(1);
        }
        using IKeyValueStore reopened = _engine.Open(PathOf("a"), out _);
        Assert.InRange(_engine.UsedMemoryBytes, Budget / 2, Budget);
        AssertHolds(reopened, ..5000);
    }

    [Fact]
    public void A_larger_index_is_announced_in_advance_and_takes_its_memory_gradually()
    {
        using (FasterKeyValueStore store = (FasterKeyValueStore)_engine.Create(PathOf("a")))
        {
            Fill(store, ..50_000, 8);
            Assert.InRange(_engine.IndexShare, 0.125, 0.14);
            int key = 50_000;
            while (_engine.IndexShare < 0.375)
                Fill(store, key..++key, 8);
            Assert.False(store.HasWork(isIdle: true));

            for (; store.IndexBytes == 1 << 20; key++)
            {
                long before = _engine.UsedMemoryBytes;
                Fill(store, key..(key + 1), 8);
                Assert.True(_engine.UsedMemoryBytes - before <= 1 << 20, $"{key} keys take a step that is too large");
            }
        }
        Assert.Equal(0, _engine.IndexShare);
    }

    /// <summary>Lets time pass until the budget is kept. Pages are evicted once they have been flushed.</summary>
    private void Settle(params IKeyValueStore[] stores)
    {
        // Time stands still during the wait, or the stores' recent use would depend on the speed of the disk.
        _nowMs += 1000;
        Assert.True(SpinWait.SpinUntil(() =>
        {
            Array.ForEach(stores, store => store.Maintenance!.Tick(_nowMs));
            return _engine.UsedMemoryBytes <= Budget;
        }, TimeSpan.FromSeconds(60)), $"{_engine.UsedMemoryBytes} bytes are in use");
    }
}
