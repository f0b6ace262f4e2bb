using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class KeyScanTests : StoreTestBase
{
    private const int Keys = 4000;

    [Theory]
    [InlineData(long.MaxValue, 1)]
    [InlineData(0, 2)]
    public void A_scan_ends_although_every_key_that_it_returns_is_rewritten(long randomReadBytesMax, int visitsMax)
    {
        FasterStoreEngine engine = new(Small with { ScanRandomReadBytesMax = randomReadBytesMax });
        using IKeyValueStore store = engine.Create(PathOf("a"));
        Fill(store, ..Keys, 1000);

        Dictionary<int, int> visits = Scan(store, page => page.ForEach(key => Fill(store, key..(key + 1), 1010)));

        Assert.Equal(Keys, visits.Count);
        Assert.InRange(visits.Values.Max(), 1, visitsMax);
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(0)]
    public void A_scan_misses_no_key_while_the_log_is_compacted_and_the_index_grows(long randomReadBytesMax)
    {
        FasterStoreEngine engine = new(Small with { ScanRandomReadBytesMax = randomReadBytesMax });
        using FasterKeyValueStore store = (FasterKeyValueStore)engine.Create(PathOf("a"));
        Fill(store, ..Keys, 600);
        Delete(store, ..100);
        int round = 0;

        Dictionary<int, int> visits = Scan(store, _ =>
        {
            if (round++ >= 10)
                return;
            Fill(store, (Keys + (500 * round))..(Keys + (500 * (round + 1))), 8);
            Fill(store, (Keys / 2)..Keys, 600 + round);
        });

        Assert.True(store.ReclaimableBytes > 0 && store.IndexBytes > Small.IndexBytes);
        Assert.Equal(Enumerable.Range(100, Keys - 100), visits.Keys.Where(key => key < Keys).Order());
        Assert.InRange(visits.Values.Max(), 1, 2);
    }

    [Fact]
    public void A_scan_ends_when_the_store_is_cleared()
    {
        using IKeyValueStore store = new FasterStoreEngine(Small).Create(PathOf("a"));
        Fill(store, ..Keys, 8);
        CollectingVisitor nobody = new(_ => { });
        KeyCursor cursor = store.ScanKeys(default, 10, nobody);
        store.Clear(2);
        Fill(store, ..Keys, 8);
        Assert.Equal(default, store.ScanKeys(cursor, 10, nobody));
    }

    private static Dictionary<int, int> Scan(IKeyValueStore store, Action<List<int>> afterPage)
    {
        Dictionary<int, int> visits = [];
        KeyCursor cursor = default;
        int pages = 0;
        do
        {
            List<int> page = [];
            cursor = store.ScanKeys(cursor, 100, new CollectingVisitor(key => page.Add(NumberOf(key))));
            page.ForEach(key => visits[key] = visits.GetValueOrDefault(key) + 1);
            afterPage(page);
            Assert.True(++pages < 1000, "the scan does not end");
        }
        while (cursor != default);
        return visits;
    }
}
