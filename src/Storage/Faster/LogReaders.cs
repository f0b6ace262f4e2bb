using System.Collections.Immutable;
using FASTER.core;

namespace ShardStore.Storage.Faster;

/// <summary>The open readers of one log. A reader may be opened on any thread.</summary>
internal sealed class LogReaders(FasterKV<SpanByte, SpanByte> faster, LogDevice device)
{
    private ImmutableArray<LogReader> _readers = [];
    private volatile bool _arePaused;
    private volatile bool _areClosed;

    public bool ArePaused => _arePaused;

    public long Reads
    {
        get
        {
            long reads = 0;
            foreach (LogReader reader in _readers)
                reads += reader.Reads;
            return reads;
        }
    }

    public LogReader Open()
    {
        LogReader reader = new(faster, device, this);
        ImmutableInterlocked.Update(ref _readers, all => all.RemoveAll(each => each.IsClosed).Add(reader));
        if (_areClosed)
            reader.Dispose();
        return reader;
    }

    /// <summary>Waits for the reads in progress. Until the action returns, readers leave new reads to the log's own
    /// thread.</summary>
    public void RunWithoutReads(Action action)
    {
        _arePaused = true;
        Interlocked.MemoryBarrier();
        foreach (LogReader reader in _readers)
            reader.WaitUntilIdle();
        action();
        _arePaused = false;
    }

    /// <summary>Waits for the reads in progress. Afterwards, readers find nothing.</summary>
    public void CloseAll()
    {
        _areClosed = true;
        foreach (LogReader reader in ImmutableInterlocked.InterlockedExchange(ref _readers, []))
            reader.Dispose();
    }
}
