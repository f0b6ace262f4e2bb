using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage.Background;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Hosting;

/// <summary>Writes and syncs the node's log on a thread of its own: all batches that wait, of whichever loop, with one
/// write and one sync. A failed write or sync is fatal: what was promised may be lost, so nothing more may be promised.
/// A batch for which there is no room has promised nothing yet: it waits, as on a disk that stalls, until there is.
/// </summary>
public sealed class LogCommitterThread : ILogCommitter, IDisposable
{
    /// <summary>So long a full disk is left alone before it is tried again. Unit: milliseconds.</summary>
    private const int RoomPauseMs = 50;

    /// <summary>Reading the thread's CPU time is a system call, and it is sampled only once a second.</summary>
    private const int CpuPeriodMs = 10;

    /// <summary>Batches that come to more are not held up for each other. Unit: bytes.</summary>
    private const long TogetherBytesMax = 8 << 20;

    /// <summary>The free space is measured after this much was written, because a fast disk can use up the reserve
    /// between two measurements of a timer. Unit: bytes.</summary>
    private const long MeasuredBytes = 4 << 20;

    private readonly AppendLog _log;
    private readonly LogCommitterWorld _world;
    private readonly Action<Exception> _onFatal;
    private readonly ConcurrentQueue<(LogBatch Batch, Action Done)> _arrived = new();
    private readonly List<(LogBatch Batch, Action Done)> _waiting = [];
    private readonly List<LogBatch> _together = [];
    // The thread is woken for almost every commit, and .NET's events need several locks and system calls for that.
    private readonly Epoll _wake = new();
    private readonly Thread _thread;
    private volatile bool _isStopping;
    private int _isAsleep;
    // Since the last commit that did not fit: nothing, or no entries.
    private bool _isFull;
    private bool _isFullForEntries;
    private long _fullAtMs;
    private bool _isSaid;
    private long _committingSince;
    private long _cpuReadMs;
    private long _measuredAtBytes;

    public LogCommitterThread(AppendLog log, LogCommitterWorld world, string nodeName, Action<Exception> onFatal)
    {
        _log = log;
        _world = world;
        _onFatal = onFatal;
        _thread = new Thread(Run) { Name = $"{nodeName}-log", IsBackground = true };
        _thread.Start();
    }

    /// <summary>CPU time of the writing thread so far. Unit: microseconds.</summary>
    public long CpuMicros { get; private set; }

    /// <summary>When the write and sync that go on began; 0: none does. Unit: microseconds of the monotonic clock.
    /// </summary>
    public long CommittingSinceMicros => Interlocked.Read(ref _committingSince);

    public void Begin(LogBatch batch, Action done)
    {
        _arrived.Enqueue((batch, done));
        // The exchange also orders the look at the thread behind the entry in its queue.
        if (Interlocked.Exchange(ref _isAsleep, 0) != 0)
            _wake.Wake();
    }

    /// <summary>Batches that wait are still made durable, unless there is no room.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _wake.Wake();
        if (Thread.CurrentThread == _thread)
            return;
        _thread.Join();
        _wake.Dispose();
    }

    private void Run()
    {
        try
        {
            while (Gather() || !_isStopping)
            {
                if (_together.Count == 0)
                    Sleep(_waiting.Count == 0 ? Timeout.Infinite : RoomPauseMs);
                else if (TryCommit())
                    TellLoops();
                MeasureSpaceIfDue();
            }
        }
        catch (Exception failure)
        {
            _onFatal(failure);
        }
    }

    /// <summary>Chooses what to write together. False when nothing waits that there is room for.</summary>
    private bool Gather()
    {
        while (_arrived.TryDequeue(out var work))
            _waiting.Add(work);
        _together.Clear();
        if (Environment.TickCount64 - _fullAtMs >= RoomPauseMs)
            _isFull = _isFullForEntries = false;
        var entryBytesMax = _isFullForEntries ? 0 : _world.Space.EntryBytesMax;
        var bytes = 0L;
        foreach (var (batch, _) in _waiting)
        {
            if (_isFull || (batch.HasEntries && batch.Bytes > entryBytesMax))
                SayThatItWaits(_world.Space.Refusal);
            else if (bytes == 0 || bytes + batch.Bytes <= TogetherBytesMax)
            {
                bytes += batch.Bytes;
                _together.Add(batch);
            }
        }
        return _together.Count > 0;
    }

    /// <summary>False when the disk is full; then entries wait, and what frees space may still get through.</summary>
    private bool TryCommit()
    {
        var started = SystemClock.NowMicros;
        Interlocked.Exchange(ref _committingSince, started);
        try
        {
            _log.IsSpaceScarce = _world.Space.IsScarce;
            _log.Commit(CollectionsMarshal.AsSpan(_together));
        }
        catch (LogSpaceException full)
        {
            _isFull = !_together.Exists(batch => batch.HasEntries);
            (_isFullForEntries, _fullAtMs) = (true, Environment.TickCount64);
            SayThatItWaits(full.Message);
            return false;
        }
        finally
        {
            Interlocked.Exchange(ref _committingSince, 0);
        }
        if (_together.Exists(batch => batch.Count > 0))
            _world.Commits.Record(SystemClock.NowMicros - started);
        return true;
    }

    private void TellLoops()
    {
        if (Environment.TickCount64 - _cpuReadMs >= CpuPeriodMs)
            (CpuMicros, _cpuReadMs) = (ThreadCpu.Micros(), Environment.TickCount64);
        // Both lists are in the order of arrival.
        var told = 0;
        var left = 0;
        for (var i = 0; i < _waiting.Count; i++)
        {
            var (batch, done) = _waiting[i];
            if (told == _together.Count || batch != _together[told])
            {
                _waiting[left++] = (batch, done);
                continue;
            }
            told++;
            _isSaid &= !batch.HasEntries;
            done();
        }
        _waiting.RemoveRange(left, _waiting.Count - left);
    }

    private void MeasureSpaceIfDue()
    {
        if (_log.Counters.BytesWritten - _measuredAtBytes < MeasuredBytes)
            return;
        _measuredAtBytes = _log.Counters.BytesWritten;
        _world.Space.Refresh();
    }

    private void SayThatItWaits(string reason)
    {
        if (!_isSaid)
            ControllerLog.LogWaits(_world.Logger, reason);
        _isSaid = true;
    }

    private void Sleep(int milliseconds)
    {
        Interlocked.Exchange(ref _isAsleep, 1);
        if (_arrived.IsEmpty && !_isStopping)
            _wake.Wait(milliseconds);
        Volatile.Write(ref _isAsleep, 0);
    }
}

/// <summary>What is around the log's thread. <paramref name="Commits"/> gets the time of every commit: one write and
/// one sync.</summary>
public sealed record LogCommitterWorld(LatencyHistogram Commits, IDiskSpace Space, ILogger Logger);
