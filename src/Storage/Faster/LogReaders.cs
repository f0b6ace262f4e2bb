using System.Collections.Immutable;

namespace ShardStore.Storage.Faster;

/// <summary>The open readers of one log. A reader may be opened on any thread.</summary>
internal sealed class LogReaders
{
    private ImmutableArray<LogReader> _readers = [];
    private volatile bool _areClosed;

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
        LogReader reader = new();
        ImmutableInterlocked.Update(ref _readers, all => all.RemoveAll(each => each.IsClosed).Add(reader));
        if (_areClosed)
            reader.Close();
        return reader;
    }

    /// <summary>Afterwards, readers find nothing.</summary>
    public void CloseAll()
    {
        _areClosed = true;
        foreach (LogReader reader in ImmutableInterlocked.InterlockedExchange(ref _readers, []))
            reader.Close();
    }
}
