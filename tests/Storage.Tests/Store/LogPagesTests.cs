using ShardStore.Storage.Checkpoints;
using ShardStore.Storage.Faster;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class LogPagesTests
{
    private const byte Mark = 0xA5;
    private const int PageBytes = 1 << 20;

    /// <summary>What the system has taken back reads as zeros.</summary>
    [Fact]
    public void A_closed_log_gives_its_memory_back_without_a_collection()
    {
        using TemporaryDirectory directory = new();
        byte[] value = [.. Enumerable.Repeat(Mark, 1_000)];
        LogShape shape = new(PageBytes, 64 << 20, 1 << 16, 16 << 20);
        ShardLog log = ShardLog.Create(directory.Path, 1, shape, new StoreBudget(new StoreOptions()));
        for (int key = 0; key < 4_000; key++)
            log.Upsert(BitConverter.GetBytes(key), value);
        byte[][] pages = log.Pages.Arrays;
        int Marked() => pages.Sum(page => page.AsSpan().Count(Mark));
        Assert.InRange(Marked(), 4_000 * value.Length, int.MaxValue);

        log.Dispose();

        int edgesBytes = 2 * Environment.SystemPageSize * pages.Length;
        Assert.True(SpinWait.SpinUntil(() => Marked() <= edgesBytes, TimeSpan.FromSeconds(60)), $"{Marked()} are left");
    }
}
