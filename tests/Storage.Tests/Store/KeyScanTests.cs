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
    [InlineData(long.MaxValue, false)]
    [InlineData(long.MaxValue, true)]
    [InlineData(0, false)]
    public void A_scan_misses_no_key_while_the_log_is_compacted_and_the_index_grows(
        long randomReadBytesMax, bool isInLogOrder)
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
        }, isInLogOrder ? KeyCursor.LogOrderStart : default);

        Assert.True(store.ReclaimableBytes > 0 && store.IndexBytes > Small.IndexBytes);
        Assert.Equal(Enumerable.Range(100, Keys - 100), visits.Keys.Where(key => key < Keys).Order());
        Assert.InRange(visits.Values.Max(), 1, 2);
    }

    [Fact]
    public void An_index_grows_at_once_for_the_records_that_are_expected()
    {
        using FasterKeyValueStore store = (FasterKeyValueStore)new FasterStoreEngine(Small).Create(PathOf("a"));
        store.ExpectRecords(1_000_000);
        Fill(store, ..Keys, 100);
        Assert.Equal(16 << 20, store.IndexBytes);
        Assert.Equal(Keys, Scan(store, _ => { }).Count);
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

    [Theory]
    [InlineData(long.MaxValue, false, true)]
    [InlineData(0, false, false)]
    [InlineData(0, true, true)]
    public void A_scan_of_a_database_misses_no_key_while_the_index_grows(
        long randomReadBytesMax, bool startsCompact, bool isCompact)
    {
        FasterStoreEngine engine = new(Small with { ScanRandomReadBytesMax = randomReadBytesMax });
        using FasterKeyValueStore store = (FasterKeyValueStore)engine.Create(PathOf("a"));
        Fill(store, ..Keys, 1000);
        Delete(store, ..100);
        store.Put(Databases.KeysOf(1), Key(0), [], 0, 1);
        (List<int> seen, long indexBytes) = ([], store.IndexBytes);
        CollectingVisitor visitor = new(key => seen.Add(NumberOf(key)));
        KeyCursor cursor = startsCompact ? KeyCursor.CompactStart : default;
        for (int page = 1; (cursor = store.ScanSpace(KeySpace.User, cursor, 100, visitor)) != default; page++)
        {
            Assert.Equal(isCompact, cursor.IsCompact);
            if (page <= 8)
                Fill(store, (page * Keys)..((page + 1) * Keys), 8);
        }
        Assert.True(store.IndexBytes > indexBytes);
        Assert.Equal(Enumerable.Range(100, Keys - 100), seen.Where(key => key < Keys).Order());
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1000)]
    public void A_scan_of_a_small_database_does_not_read_the_others(int keysMax)
    {
        FasterStoreEngine engine = new(Small with { ScanRandomReadBytesMax = 0 });
        using FasterKeyValueStore store = (FasterKeyValueStore)engine.Create(PathOf("a"));
        for (int key = 0; key < 10; key++)
            store.Put(Databases.KeysOf(1), Key(key), [], 0, 1);
        Fill(store, ..20_000, 100);
        store.Swap(1, 2, version: 1);
        List<int> seen = [];
        CollectingVisitor visitor = new(key => seen.Add(NumberOf(key)));
        KeyCursor cursor = default;
        for (int page = 1; (cursor = store.ScanSpace(Databases.KeysOf(2), cursor, keysMax, visitor)) != default; page++)
            Assert.InRange(seen.Count, page * keysMax, 10);
        Assert.Equal(Enumerable.Range(0, 10), seen.Order());
        Assert.InRange(store.ExaminedRecords, 10, 400);
    }

    private static Dictionary<int, int> Scan(
        IKeyValueStore store, Action<List<int>> afterPage, KeyCursor cursor = default)
    {
        Dictionary<int, int> visits = [];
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
