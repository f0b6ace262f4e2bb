using System.Diagnostics;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Log;

/// <summary>The real disk, with real errors injected by the kernel's tracing interface.</summary>
public sealed class DiskFileSystemTests : IDisposable
{
    private const string Strace = OutsidePrograms.Strace;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly ITestOutputHelper _output;
    private readonly string _directory = Directory.CreateTempSubdirectory("shardstore-log-").FullName;
    private readonly DiskFileSystem _files = DiskFileSystem.Instance;

    public DiskFileSystemTests(ITestOutputHelper output) => _output = output;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_log_on_a_real_disk_comes_back_after_reopening()
    {
        var options = new AppendLogOptions { SegmentBytes = 64 * 1024, CacheBytesMax = 0 };
        string written;
        using (var log = AppendLog.Open(_files, _directory, options))
        {
            CommitOne(log, 1);
            CommitOne(log, 2);
            written = LogModel.Describe(log);
            Assert.Equal(64 * 1024, log.DiskBytes);
            Assert.True(log.Counters.SyncMicros(0.99) > 0);
        }
        using var again = AppendLog.Open(_files, _directory, options);
        Assert.Equal(written, LogModel.Describe(again));
    }

    [Fact]
    public void Entries_are_read_from_the_disk_after_the_cache_was_released()
    {
        using var log = AppendLog.Open(_files, _directory, new AppendLogOptions { SegmentBytes = 64 * 1024 });
        CommitOne(log, 1);
        var cached = LogModel.Describe(log);
        Assert.Equal(0, log.Counters.DiskReads);

        log.TryReleaseCache();

        Assert.Equal(cached, LogModel.Describe(log));
        Assert.Equal(1, log.Counters.DiskReads);
    }

    [Theory]
    [InlineData(11, 0)]
    [InlineData(12, 1)]
    public void Only_old_entries_leave_a_cache_that_has_room(int seconds, int diskReads)
    {
        using var log = AppendLog.Open(_files, _directory, new AppendLogOptions { SegmentBytes = 64 * 1024 });
        CommitOne(log, 1);
        for (var second = 0; second < seconds; second++)
            log.NoteSecond(cachedSeconds: 12);
        CommitOne(log, 2);

        LogModel.Describe(log);

        Assert.Equal(diskReads, log.Counters.DiskReads);
    }

    [Theory]
    [InlineData(1, 3 << 20)]
    [InlineData(2, (1 << 20) + 777)]
    [InlineData(3, 5000)]
    [InlineData(4, 24 << 20, (1 << 20) + 40_000)]
    public void Appends_of_any_size_are_readable_at_once_and_leave_zeros_behind_them(
        int seed, int fileBytes, int large = 40_000)
    {
        var random = new Random(seed);
        var (expected, found) = (new byte[fileBytes], new byte[fileBytes]);
        using var file = _files.Create(Path.Combine(_directory, "appended"));
        file.Preallocate(fileBytes);
        for (var end = 0; end < fileBytes;)
        {
            var length = random.Next(8) switch { 0 => 4096 - (end % 4096), 1 => large, _ => random.Next(1, 9000) };
            var record = expected.AsSpan(end, Math.Min(length, fileBytes - end));
            random.NextBytes(record);
            file.Append(end, record, hasLargeRecords: random.Next(2) == 0);
            end += record.Length;

            var around = Math.Max(0, end - 50_000)..Math.Min(fileBytes, end + 50_000);
            file.ReadAt(around.Start.Value, found.AsSpan(around));
            Assert.True(expected.AsSpan(around).SequenceEqual(found.AsSpan(around)), $"after {end} bytes");
        }
        file.Sync();
        Assert.Equal(expected, File.ReadAllBytes(file.Path));
    }

    [Fact]
    public void A_large_write_at_any_place_leaves_its_neighbours_as_they_were()
    {
        const int fileBytes = 8 << 20;
        var random = new Random(4);
        var expected = new byte[fileBytes];
        using var file = _files.Create(Path.Combine(_directory, "large"));
        file.Preallocate(fileBytes);
        for (var write = 0; write < 40; write++)
        {
            var bytes = new byte[random.Next(2) == 0 ? random.Next(5000) : random.Next(1 << 20, 4 << 20)];
            random.NextBytes(bytes);
            var offset = random.Next(fileBytes - bytes.Length);
            file.WriteAt(offset, bytes);
            bytes.CopyTo(expected, offset);
        }
        file.Sync();
        file.ForgetCached();
        var found = new byte[fileBytes];
        Assert.Equal(fileBytes, file.ReadAt(0, found));
        Assert.True(expected.AsSpan().SequenceEqual(found));
    }

    [Fact]
    public void Files_are_made_renamed_listed_and_deleted()
    {
        var (first, second) = (Path.Combine(_directory, "b"), Path.Combine(_directory, "a"));
        using (var file = _files.Create(first))
        {
            file.Preallocate(1000);
            file.WriteAt(10, [1, 2, 3]);
            file.Sync();
            Assert.Equal(1000, file.Length);
            Assert.Throws<IOException>(() => _files.Create(first));
        }
        _files.Rename(first, second);
        _files.SyncDirectory(_directory);
        Assert.Equal(["a"], _files.ListFiles(_directory));
        Assert.Throws<FileNotFoundException>(() => _files.Open(first));
        using (var file = _files.Open(second))
        {
            var bytes = new byte[4];
            Assert.Equal(4, file.ReadAt(9, bytes));
            Assert.Equal([0, 1, 2, 3], bytes);
            Assert.Equal(0, file.ReadAt(1000, bytes));
        }
        _files.Delete(second);
        Assert.Throws<FileNotFoundException>(() => _files.Delete(second));
        Assert.True(_files.AvailableBytes(_directory) > 0);
    }

    [Fact]
    public void Space_that_does_not_exist_is_refused_when_it_is_reserved()
    {
        using var file = _files.Create(Path.Combine(_directory, "huge"));
        var error = Assert.Throws<IOException>(() => file.Preallocate(long.MaxValue / 2));
        Assert.Contains("cannot reserve", error.Message);
    }

    [TracingFact]
    public async Task A_sync_that_the_kernel_fails_is_fatal_and_the_committed_part_survives()
    {
        var options = new AppendLogOptions { SegmentBytes = 64 * 1024 };
        using var log = AppendLog.Open(_files, _directory, options);
        CommitOne(log, 1);
        var segment = Directory.GetFiles(_directory).Single();
        using var strace = StartStrace(segment);
        Assert.True(await IsAttached(strace), "strace could not attach to this process");
        var error = Assert.Throws<FatalStorageException>(() => CommitOne(log, 2));
        strace.Kill();
        await strace.WaitForExitAsync().WaitAsync(Deadline);
        Assert.Equal(5, error.Errno);
        Assert.Contains(segment, error.Message);
        Assert.Throws<FatalStorageException>(() => CommitOne(log, 2));
        log.Dispose();
        using var again = AppendLog.Open(_files, _directory, options);
        Assert.InRange(again.LastPosition(1), 1UL, 2UL);
    }

    private static void CommitOne(AppendLog log, ulong position)
    {
        var batch = new LogBatch();
        batch.Append(1, position, 1, 1, LogTestFiles.Payload(1, position, 100));
        log.Commit(batch);
    }

    // Only calls on the given file are touched: other tests of this process go on undisturbed.
    private static Process StartStrace(string path)
    {
        var start = new ProcessStartInfo(Strace) { RedirectStandardError = true };
        foreach (var argument in new[]
        {
            "-f", "-p", Environment.ProcessId.ToString(), "-P", path,
            "-e", "trace=fdatasync", "-e", "inject=fdatasync:error=EIO",
        })
            start.ArgumentList.Add(argument);
        return Process.Start(start)!;
    }

    private static async Task<bool> IsAttached(Process strace)
    {
        while (await strace.StandardError.ReadLineAsync().WaitAsync(Deadline) is { } line)
        {
            if (line.Contains("attached", StringComparison.Ordinal)
                && !line.Contains("Operation not permitted", StringComparison.Ordinal))
                return true;
        }
        return false;
    }

    /// <summary>Most kernels allow only root to attach strace to its parent process.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class TracingFactAttribute : FactAttribute
    {
        public TracingFactAttribute() => Skip = Environment.IsPrivilegedProcess
            ? OutsidePrograms.Missing([Strace]) : "attaching strace needs root";
    }
}
