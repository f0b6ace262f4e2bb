using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;
using ShardStore.Storage.Space;
using Xunit;

namespace ShardStore.Node.Tests.Hosting;

public sealed class LogCommitterThreadTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly string _directory = Directory.CreateTempSubdirectory("shardstore-committer-").FullName;
    private readonly AppendLog _log;
    private readonly Disk _disk = new();
    private readonly LogCommitterThread _committer;
    private Exception? _fatal;

    public LogCommitterThreadTests()
    {
        _log = AppendLog.Open(DiskFileSystem.Instance, _directory, new AppendLogOptions { SegmentBytes = 1 << 20 });
        var world = new LogCommitterWorld(new LatencyHistogram(), _disk, NullLogger.Instance);
        _committer = new LogCommitterThread(_log, world, "n1", failure => _fatal = failure);
    }

    public void Dispose()
    {
        _committer.Dispose();
        _log.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Each_loop_hears_of_its_own_batches_once_they_are_durable()
    {
        var loops = Enumerable.Range(1, 4).Select(stream => Task.Run(() => CommitInTurn((ulong)stream, 300)));
        await Task.WhenAll(loops);
        Assert.Null(_fatal);
    }

    [Fact]
    public void Batches_that_wait_share_one_sync_and_a_full_disk_holds_up_entries_alone()
    {
        _disk.EntryBytesMax = 0;
        using var entries = new CountdownEvent(3);
        for (var stream = 1UL; stream <= 3; stream++)
            _committer.Begin(EntryOf(stream, 1), () => entries.Signal());
        var state = new LogBatch();
        state.SetState(9, [1]);
        using var isStateDone = new ManualResetEventSlim();
        _committer.Begin(state, isStateDone.Set);
        Assert.True(isStateDone.Wait(Patience));
        Assert.Equal(3, entries.CurrentCount);
        var syncs = _log.Counters.Syncs;
        _disk.EntryBytesMax = long.MaxValue;
        Assert.True(entries.Wait(Patience));
        Assert.Equal(syncs + 1, _log.Counters.Syncs);
    }

    [Fact]
    public void Small_entries_go_on_where_large_ones_wait()
    {
        _disk.EntryBytesMax = 1_000;
        var large = new LogBatch();
        large.Append(1, 1, 1, 1, new byte[2_000]);
        using var isLargeDone = new ManualResetEventSlim();
        using var isSmallDone = new ManualResetEventSlim();
        _committer.Begin(large, isLargeDone.Set);
        _committer.Begin(EntryOf(2, 1), isSmallDone.Set);
        Assert.True(isSmallDone.Wait(Patience));
        Assert.False(isLargeDone.IsSet);
        _disk.EntryBytesMax = long.MaxValue;
        Assert.True(isLargeDone.Wait(Patience));
    }

    [Fact]
    public void The_free_space_is_measured_after_every_few_megabytes_of_entries()
    {
        CommitInTurn(stream: 1, count: 100);
        Assert.False(_disk.Measured.IsSet);
        var large = new LogBatch();
        large.Append(2, 1, 1, 1, new byte[4 << 20]);
        _committer.Begin(large, () => { });
        Assert.True(_disk.Measured.Wait(Patience));
    }

    private void CommitInTurn(ulong stream, ulong count)
    {
        using var isDone = new AutoResetEvent(false);
        for (var position = 1UL; position <= count; position++)
        {
            _committer.Begin(EntryOf(stream, position), () => isDone.Set());
            Assert.True(isDone.WaitOne(Patience));
            Assert.Equal(position, _log.LastPosition(stream));
        }
    }

    private static LogBatch EntryOf(ulong stream, ulong position)
    {
        var batch = new LogBatch();
        batch.Append(stream, position, 1, 1, new byte[100]);
        return batch;
    }

    private sealed class Disk : IDiskSpace
    {
        private long _entryBytesMax = long.MaxValue;

        public long EntryBytesMax
        {
            get => Volatile.Read(ref _entryBytesMax);
            set => Volatile.Write(ref _entryBytesMax, value);
        }

        public ManualResetEventSlim Measured { get; } = new();
        public bool IsLow => false;
        public string Refusal => "full";
        public bool HasRoomFor(long bytes, DiskUse use) => true;
        public void Refresh() => Measured.Set();
    }
}
