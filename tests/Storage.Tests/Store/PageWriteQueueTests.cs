using ShardStore.Storage.Faster;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class PageWriteQueueTests
{
    [Fact]
    public async Task Waiting_pages_leave_the_thread_pool_to_other_work_and_are_written_in_order()
    {
        const int Pages = 4_000;
        PageWriteQueue queue = new();
        List<int> written = [];
        using ManualResetEventSlim disk = new();
        foreach (int page in Enumerable.Range(0, Pages))
        {
            queue.Add(() =>
            {
                disk.Wait();
                written.Add(page);
            });
        }

        TaskCompletionSource other = new();
        ThreadPool.QueueUserWorkItem(_ => other.SetResult());
        await other.Task.WaitAsync(TimeSpan.FromSeconds(60));
        disk.Set();
        queue.WaitUntilEmpty();

        Assert.Equal(Enumerable.Range(0, Pages), written);
    }
}
