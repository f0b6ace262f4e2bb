using Xunit;

namespace ShardStore.Storage.Tests.Store;

/// <summary>Log pages are written in the background, so their failure has no caller. It must neither go unnoticed nor
/// leave anything waiting.</summary>
public sealed class FailedPageWriteTests : IDisposable
{
    private const int ValueBytes = 10_000;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private readonly TemporaryDirectory _root = new();
    private readonly FasterStoreEngine _engine = new(new() { MemoryBytes = 2 << 20, SegmentBytes = 1 << 18 });
    private readonly IKeyValueStore _store;
    private readonly string _obstacle;

    public FailedPageWriteTests()
    {
        _store = _engine.Create(StorePath);
        Put(0, 10);
        _store.Checkpoint(1);
        // A directory in the place of the second segment makes every write to that segment fail.
        string first = Directory.GetFiles(StorePath, "log.*", SearchOption.AllDirectories).Single();
        _obstacle = Directory.CreateDirectory(Path.ChangeExtension(first, "00000001")).FullName;
    }

    private string StorePath => Path.Combine(_root.Path, "a");

    public void Dispose() => _root.Dispose();

    [Fact]
    public async Task A_checkpoint_fails_and_the_store_opens_with_the_previous_one()
    {
        Put(10, 60);

        await AssertFailsAsync(() => _store.Checkpoint(2));

        await Task.Run(_store.Dispose).WaitAsync(s_patience);
        Directory.Delete(_obstacle);
        using IKeyValueStore reopened = _engine.Open(StorePath, out _);
        Assert.Equal(10, reopened.KeyCount);
    }

    [Fact]
    public async Task A_store_that_gets_no_more_requests_reports_the_failure_in_a_tick()
    {
        Put(10, 60);
        _store.Maintenance!.FlushFullPages();

        await AssertFailsAsync(() => SpinWait.SpinUntil(
            () =>
            {
                _store.Maintenance.Tick(0);
                return false;
            },
            s_patience));

        await Task.Run(_store.Dispose).WaitAsync(s_patience);
    }

    [Fact]
    public async Task Writes_fail_before_they_run_out_of_memory_and_no_key_is_reported_as_missing()
    {
        using IStoreReader reader = _store.OpenReader();

        await AssertFailsAsync(() => Put(10, 1_000));

        for (int key = 0; key < 50; key++)
        {
            Assert.Throws<IOException>(() => _store.TryRead(KeySpace.User, BitConverter.GetBytes(key), new()));
            Assert.NotEqual(StoreRead.Missing, reader.TryRead(KeySpace.User, BitConverter.GetBytes(key), new(), true));
        }
        await Task.Run(_store.Dispose).WaitAsync(s_patience);
    }

    private void Put(int from, int until)
    {
        for (int key = from; key < until; key++)
            _store.Put(KeySpace.User, BitConverter.GetBytes(key), new byte[ValueBytes], 0, 1);
    }

    private async Task AssertFailsAsync(Action action)
    {
        IOException failure = await Assert.ThrowsAsync<IOException>(() => Task.Run(action).WaitAsync(s_patience));
        Assert.Contains(_obstacle, failure.Message, StringComparison.Ordinal);
    }
}
