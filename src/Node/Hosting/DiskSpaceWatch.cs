using System.Globalization;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Hosting;

/// <summary>Measures the free space of the data directory's file system ten times a second, and whenever a writer asks
/// for it, and keeps the account of what writers have claimed since.</summary>
public sealed class DiskSpaceWatch : IDiskSpace, IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    /// <summary>No disk fills this much within the longer period.</summary>
    private const long AmpleBytes = 8L << 30;
    private static readonly TimeSpan AmplePeriod = TimeSpan.FromSeconds(1);

    // What each use must leave free. These are parts of the smallest reserve, and not of the own one, which may be set
    // higher than what is free.
    private const long DeletionFloorBytes = 64 << 20;
    private const long LogFloorBytes = 32 << 20;
    private const long SmallEntryFloorBytes = 20 << 20;
    private const long CompactionFloorBytes = 12 << 20;
    private const long CheckpointFloorBytes = 2 << 20;

    /// <summary>Dead space is reclaimed until this much more is free than writes need, so that they do not stop again
    /// at once.</summary>
    private const long ScarceBytes = 64 << 20;

    private const long SmallEntryBytes = 64 << 10;

    private readonly string _directory;
    private readonly string _node;
    private readonly long _reserveBytes;
    private readonly ILogger _logger;
    private readonly Timer _timer;
    private int _looking;
    private long _freeBytes;
    private long _totalBytes;
    private volatile bool _isLow;
    private volatile bool _isScarce;

    // Both only sum up. Their difference is what has been claimed and not yet written.
    private long _promisedBytes;
    private long _settledBytes;

    /// <summary>The free and the settled bytes of the last measurement, in one field so that they change together.
    /// </summary>
    private long _creditBytes;

    public DiskSpaceWatch(string directory, string node, long reserveBytes, ILogger logger)
    {
        _directory = directory;
        _node = node;
        _reserveBytes = reserveBytes;
        _logger = logger;
        Measure();
        _timer = new Timer(_ => Refresh());
        _timer.Change(Period, Period);
    }

    public long FreeBytes => Interlocked.Read(ref _freeBytes);

    /// <summary>Used part of the file system, 0..1, as far as this process may use it.</summary>
    public double UsedShare =>
        Interlocked.Read(ref _totalBytes) is > 0 and var total ? Math.Clamp(1 - ((double)FreeBytes / total), 0, 1) : 0;

    public bool IsLow => _isLow;

    public bool IsScarce => _isScarce;

    public long SpareBytes => _isLow ? 0 : Math.Max(0, UnclaimedBytes - _reserveBytes);

    public long EntryBytesMax => UnclaimedBytes switch
    {
        < SmallEntryFloorBytes => 0,
        < LogFloorBytes => SmallEntryBytes,
        _ => long.MaxValue,
    };

    public string Refusal => string.Create(CultureInfo.InvariantCulture,
        $"MISCONF the disk of node {_node} is nearly full: {Math.Max(0, UnclaimedBytes)} bytes free in {_directory}, "
        + $"{LeaveLowBytes} are needed; writes are rejected until space is freed, but reads and deletes still work");

    private long UnclaimedBytes => Interlocked.Read(ref _creditBytes) - Interlocked.Read(ref _promisedBytes);

    // Higher than where it began, or refusing would itself make it flicker.
    private long LeaveLowBytes => _reserveBytes + (_reserveBytes / 8);

    public bool HasRoomFor(long bytes, DiskUse use = DiskUse.Log) => UnclaimedBytes - bytes >= use switch
    {
        DiskUse.Copy => Math.Max(LeaveLowBytes, _reserveBytes + LogFloorBytes),
        DiskUse.Deletion => DeletionFloorBytes,
        DiskUse.Log => LogFloorBytes,
        DiskUse.Compaction => CompactionFloorBytes,
        _ => CheckpointFloorBytes,
    };

    public void Promise(long bytes) => Interlocked.Add(ref _promisedBytes, bytes);

    public void Settle(long bytes) => Interlocked.Add(ref _settledBytes, bytes);

    public void Dispose() => _timer.Dispose();

    public void Refresh()
    {
        // A file system that hangs holds this look up; the next ones must not pile up behind it.
        if (Interlocked.Exchange(ref _looking, 1) != 0)
            return;
        try
        {
            Measure();
            var period = UnclaimedBytes > _reserveBytes + AmpleBytes ? AmplePeriod : Period;
            _timer.Change(Polling.UntilNext(period), period);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // What was seen last stands; a disk that is gone shows in the next write.
            ControllerLog.SpaceUnknown(_logger, _directory, failure.Message);
        }
        finally
        {
            Volatile.Write(ref _looking, 0);
        }
    }

    private void Measure()
    {
        // Read first, so that what is written during the measurement counts twice rather than not at all.
        var settled = Interlocked.Read(ref _settledBytes);
        var drive = new DriveInfo(_directory);
        Interlocked.Exchange(ref _freeBytes, drive.AvailableFreeSpace);
        Interlocked.Exchange(ref _creditBytes, FreeBytes + settled);
        Interlocked.Exchange(ref _totalBytes, drive.TotalSize);
        var free = UnclaimedBytes;
        _isScarce = free < LeaveLowBytes + ScarceBytes;
        var isLow = free < (_isLow ? LeaveLowBytes : _reserveBytes);
        if (isLow == _isLow)
            return;
        _isLow = isLow;
        if (isLow)
            ControllerLog.DiskLow(_logger, _directory, free, _reserveBytes);
        else
            ControllerLog.DiskHasRoom(_logger, _directory, free);
    }
}
