namespace ShardStore.Cli.Import;

/// <summary>Passes the records of a file to the writers of their databases, and counts them.</summary>
internal sealed class FileCopy(ImportRun run, CancellationToken stop) : IAsyncDisposable
{
    private readonly Dictionary<(ulong Database, bool Keeps), RecordWriter> _writers = [];
    private RecordWriter? _current;
    private (ulong Database, bool Keeps) _currentFor;

    /// <summary>Counts only up to the last <see cref="FlushAsync"/>.</summary>
    public long Written { get; private set; }

    public long Expired { get; private set; }

    /// <param name="record">Is skipped if it has expired.</param>
    /// <param name="keeps">It is written only if its key is missing.</param>
    public ValueTask AddAsync(RdbRecord record, bool keeps)
    {
        if (!record.ExistsAt(record.ExpireAtMs == 0 ? 0 : run.Target.Cluster.NowMs))
        {
            Expired++;
            return default;
        }
        return _current is { } writer && _currentFor == (record.Database, keeps)
            ? writer.AddAsync(record) : SwitchAndAddAsync(record, keeps);
    }

    public async Task FlushAsync()
    {
        foreach (var writer in _writers.Values)
            Written += await writer.FlushAsync();
        _writers.Clear();
        _current = null;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var writer in _writers.Values)
            await writer.DisposeAsync();
    }

    private async ValueTask SwitchAndAddAsync(RdbRecord record, bool keeps)
    {
        _currentFor = (record.Database, keeps);
        if (!_writers.TryGetValue(_currentFor, out _current))
        {
            var target = await run.TargetOfAsync(record.Database, stop);
            _writers[_currentFor] = _current = new RecordWriter(target.Cluster, keeps, stop);
        }
        await _current.AddAsync(record);
    }
}
