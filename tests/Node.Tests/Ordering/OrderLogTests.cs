using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Tests.Ordering;

public sealed class OrderLogTests : IAsyncLifetime, IOrderedState
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("shardstore-order-log-");
    private readonly Disk _disk = new();
    private readonly OrderDirectory _files;
    private readonly OrderMachine _machine;
    private readonly OrderLog _log;

    public OrderLogTests()
    {
        _files = new OrderDirectory(_folder.FullName);
        _machine = new OrderMachine(_files.Snapshots, this, _files.Members);
        var options = new WriteAheadLog.Options { Location = Path.Combine(_folder.FullName, "log") };
        _log = new OrderLog(options, _files, _machine, _disk);
    }

    ulong IOrderedState.Position => 0;

    private IAuditTrail<IRaftLogEntry> Trail => _log;

    public async ValueTask InitializeAsync() => await _log.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        await _log.DisposeAsync();
        await _machine.DisposeAsync();
        _files.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task An_entry_waits_for_a_disk_that_has_filled_since_it_was_measured()
    {
        _disk.FreeBytes = 0;
        var receiving = ReceiveAsync(startIndex: 1, terms: [1]);
        await Task.WhenAny(receiving, _disk.FoundFull.Task);
        Assert.Equal(0, _log.LastEntryIndex);
        _disk.FreeBytes = long.MaxValue;
        _disk.Refresh();
        await receiving;
        Assert.Equal("1", await TermsAsync());
    }

    [Fact]
    public async Task A_request_that_arrives_after_its_retry_removes_no_entry()
    {
        await ReceiveAsync(startIndex: 1, terms: [1, 1, 1]);
        await ReceiveAsync(startIndex: 1, terms: [1]);
        Assert.Equal("1 1 1", await TermsAsync());
    }

    [Fact]
    public async Task An_entry_of_another_term_replaces_the_rest_of_the_log()
    {
        await ReceiveAsync(startIndex: 1, terms: [1, 1, 1, 1]);
        await Trail.CommitAsync(1);
        await ReceiveAsync(startIndex: 1, terms: [1, 1, 2]);
        Assert.Equal("1 1 2", await TermsAsync());
    }

    [Fact]
    public async Task A_deposed_leader_adds_no_entry_that_would_pass_for_its_successors()
    {
        await Trail.AppendAsync(new EmptyLogEntry { Term = 1 });
        await Trail.AppendAsync(new WholeEntry("own"u8.ToArray(), Term: 1, null, false));

        await Assert.ThrowsAsync<NotLeaderException>(
            () => Trail.AppendAsync(new WholeEntry("late"u8.ToArray(), Term: 2, null, false)).AsTask());

        await ReceiveAsync(startIndex: 3, terms: [2], entryBytes: 100);
        using var entries = await _log.ReadAsync(3, _log.LastEntryIndex);
        Assert.Equal(100, Assert.Single(entries).Length);
    }

    [Theory]
    [InlineData(1_000, 6, HeartbeatResult.ReplicatedWithLeaderTerm)]
    [InlineData(1 << 20, 4, HeartbeatResult.Replicated)]
    public async Task A_follower_counts_for_a_commit_only_if_it_was_sent_every_entry(
        int entryBytes, int sent, HeartbeatResult expected)
    {
        await ReceiveAsync(startIndex: 1, terms: [1, 1, 1, 1, 1, 1], entryBytes);
        var follower = new Follower(HeartbeatResult.ReplicatedWithLeaderTerm, term: 0);
        var response = await Trail.ReadAsync(follower, 1, 6);
        Assert.Equal((sent, expected), (follower.Received, response.Value.Result));
    }

    [Theory]
    [InlineData(HeartbeatResult.ReplicatedWithLeaderTerm, 5, HeartbeatResult.Replicated)]
    [InlineData(HeartbeatResult.Rejected, 5, HeartbeatResult.Replicated)]
    [InlineData(HeartbeatResult.Rejected, 6, HeartbeatResult.Rejected)]
    public async Task A_snapshot_never_counts_for_a_commit_and_is_not_repeated_to_a_follower_that_has_it(
        HeartbeatResult answer, long followerTerm, HeartbeatResult expected)
    {
        var request = new ReplicationRequest(new Follower(answer, followerTerm), term: 5);
        var response = await request.ReadAsync<WholeEntry, WholeEntry[]>([default], snapshotIndex: 100, default);
        Assert.Equal(expected, response.Value.Result);
    }

    Task IOrderedState.ApplyAsync(ulong position, byte[] command, CancellationToken token) => Task.CompletedTask;

    Task IOrderedState.SettleAsync(CancellationToken token) => Task.CompletedTask;

    Task IOrderedState.WaitForAsync(ulong position, CancellationToken token) => Task.CompletedTask;

    void IOrderedState.Request(ulong position)
    {
    }

    private async Task ReceiveAsync(long startIndex, long[] terms, int entryBytes = 1)
    {
        await using var entries = new LogEntryProducer<WholeEntry>(
            terms.Select(term => new WholeEntry(new byte[entryBytes], term, null, false)).ToArray());
        await Trail.AppendAsync(entries, startIndex, skipCommitted: true);
    }

    private async Task<string> TermsAsync()
    {
        using var entries = await _log.ReadAsync(1, _log.LastEntryIndex);
        return string.Join(' ', entries.Select(entry => entry.Term));
    }

    private sealed class Follower(HeartbeatResult answer, long term)
        : ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>>
    {
        public int Received { get; private set; }

        public ValueTask<Result<ReplicationStatus>> ReadAsync<TEntry, TList>(
            TList entries, long? snapshotIndex, CancellationToken token)
            where TEntry : IRaftLogEntry
            where TList : IReadOnlyList<TEntry>
        {
            Received = entries.Count;
            return new(new Result<ReplicationStatus>
            {
                Term = term,
                Value = new ReplicationStatus { Result = answer, LastIndex = 0 },
            });
        }
    }

    private sealed class Disk : IDiskSpace
    {
        public TaskCompletionSource FoundFull { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
        public long FreeBytes { get; set; } = long.MaxValue;
        public long EntryBytesMax { get; private set; } = long.MaxValue;
        public bool IsLow => EntryBytesMax == 0;
        public string Refusal => "full";

        public bool HasRoomFor(long bytes, DiskUse use) => bytes <= EntryBytesMax;

        public void Refresh()
        {
            EntryBytesMax = FreeBytes;
            if (IsLow)
                FoundFull.TrySetResult();
        }
    }
}
