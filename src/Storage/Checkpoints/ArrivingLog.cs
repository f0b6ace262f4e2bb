using System.Runtime.ExceptionServices;
using ShardStore.Storage.Background;
using ShardStore.Storage.Faster;

namespace ShardStore.Storage.Checkpoints;

/// <summary>Opens a log while it is still being received: it is read once from beginning to end to verify it and to
/// rebuild the indexes, and each segment is waited for until it is durable.</summary>
internal sealed class ArrivingLog : IDisposable
{
    /// <summary>The sender paces the copy, so pauses only have to spread the work for a segment. A smaller share of a
    /// saturated node would delay repairs.</summary>
    private const double ShareMin = 0.25;

    private readonly ArrivedSegments _segments;
    private readonly Task<ShardLog> _opening;
    private long _resumedCpuMicros;
    private bool _isTaken;

    public ArrivingLog(string directory, CheckpointManifest manifest, StoreOptions options, StoreBudget budget)
    {
        _segments = new ArrivedSegments(directory, manifest, options);
        // As of the segments, a thread that waits.
        _opening = Task.Factory.StartNew(
            () =>
            {
                ThreadPriorities.Lower();
                LogShape shape = LogShape.Reopened(options, manifest);
                return ShardLog.Recover(directory, manifest, shape, budget, Wait);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>All segments below one are written to their end.</summary>
    /// <exception cref="StorageCorruptException">One of those before is damaged.</exception>
    public void AddBelow(int end)
    {
        if (_opening.Exception is { InnerException: { } failure })
            ExceptionDispatchInfo.Throw(failure);
        _segments.AddBelow(end);
    }

    /// <summary>The log is whole and durable, and open when this returns.</summary>
    /// <exception cref="StorageCorruptException">It is damaged.</exception>
    public ShardLog Complete()
    {
        _segments.Complete();
        // Called on a thread of low priority, which has nothing else to do.
        ShardLog log = _opening.GetAwaiter().GetResult();
        _isTaken = true;
        return log;
    }

    public void Dispose()
    {
        _segments.Dispose();
        Task.WaitAny(_opening);
        if (!_isTaken && _opening.IsCompletedSuccessfully)
            _opening.Result.Dispose();
    }

    private void Wait(int segment)
    {
        BackgroundPool.Shared.WaitForTurn(ThreadCpu.Micros() - _resumedCpuMicros, static () => ShareMin);
        _segments.WaitFor(segment);
        _resumedCpuMicros = ThreadCpu.Micros();
    }
}
