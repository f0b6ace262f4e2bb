using ShardStore.Cli.Backup;
using ShardStore.Cli.Ctl;
using ShardStore.Client;
using ShardStore.Client.Requests;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Export;

/// <summary>The change stream of an export. The position is kept in the state directory, because a full cluster rejects
/// a new consumer group. The group only shows the lag to operators.</summary>
internal sealed class ExportChanges(TargetDatabases cluster, Uri admin, string name) : IDisposable
{
    public const string Group = "export";

    /// <summary>A key is copied only once for so many entries. The further an export is behind, the less it therefore
    /// does for each write, which lets it catch up with more writes than it could copy one by one.</summary>
    private const int MergedEntriesMax = 500_000;

    /// <summary>The memory for the changes of one read, each of which takes its key and a fixed amount.</summary>
    private const int ChangesBytesMax = 16 << 20;
    private const int ChangeBytes = 300;

    private AdminClient _admin = new(admin, ChangesCommand.Timeout);
    private Uri[] _nodes = [];
    private HashSet<KeyName> _streams = [];
    private ChangeCursor? _cursor;
    private KeyChange? _last;

    public string Name => name;
    public KvBytes Key { get; } = ChangeDefinition.KeyPrefix + name;

    /// <summary>The cluster captures changes for this export, or may do so.</summary>
    public bool MayExist { get; private set; }

    /// <summary>SWAPDB carries the export's own stream into another database.</summary>
    public bool IsStream(KeyName key) => key.Key == Key || _streams.Contains(key);

    /// <summary>Returns false if the stream existed.</summary>
    public async Task<bool> CreateAsync(CancellationToken stop)
    {
        var isNew = await DescribeAsync(stop) is null;
        // The stream of an export that was given up says nothing about what has changed since.
        if (isNew)
            await cluster.First.ExecuteAsync(Key, ["DEL", Key], RawCommandKind.Write, stop);
        MayExist = true;
        var request = new ChangeStreamRequest { AllDatabases = true };
        await AskAsync(api => api.PutAsync($"changes/{name}", request, AdminJson.Default.ChangeStreamRequest, stop));
        return isNew;
    }

    /// <summary>Returns null if the stream is not defined. Also notes the other streams' keys, and the nodes.</summary>
    public async Task<ChangeStreamView?> DescribeAsync(CancellationToken stop)
    {
        var streams = await AskAsync(
            api => api.GetAsync("changes", AdminJson.Default.IReadOnlyListChangeStreamView, stop));
        var nodes = await AskAsync(api => api.GetAsync("nodes", AdminJson.Default.IReadOnlyListNodeView, stop));
        _nodes = [.. nodes.OrderBy(node => node.State == "down")
            .Select(node => new UriBuilder(_admin.Root.Scheme, node.Host, node.AdminPort).Uri)];
        _streams = [.. streams.SelectMany(
            stream => stream.Partitions,
            (stream, partition) => new KeyName((ulong)(stream.Database ?? 0), partition.Key))];
        var own = streams.FirstOrDefault(stream => stream.Name == name);
        MayExist = own is not null;
        return own;
    }

    public async Task<StreamPosition> FindEndAsync(CancellationToken stop)
    {
        var report = await cluster.First.ExecuteAsync(Key, ["XINFO", "STREAM", Key], RawCommandKind.Read, stop);
        return new(
            StreamState.Field(report, "last-generated-id").Text, StreamState.Field(report, "entries-added").Integer);
    }

    public void Seek(StreamPosition position)
    {
        (_cursor, _last) = (cluster.First.Changes(name).CursorOf(Group), null);
        _cursor.Seek(position.Id, position.Sequence);
    }

    /// <summary>Returns the resyncs, the first change of each key, and at the end the last entry that was read.
    /// </summary>
    public async Task<List<KeyChange>> ReadAsync(TimeSpan wait, CancellationToken stop)
    {
        var (changes, names, entries, bytes) = (new List<KeyChange>(), new HashSet<KeyName>(), 0, 0L);
        for (var hasMore = true; hasMore && entries < MergedEntriesMax && bytes < ChangesBytesMax;)
        {
            var batch = await _cursor!.ReadAsync(entries == 0 ? wait : TimeSpan.Zero, stop);
            foreach (var change in batch)
            {
                _last = change;
                if (change.Kind != ChangeKind.Resync && !names.Add(new((ulong)change.Database, change.Key)))
                    continue;
                changes.Add(change);
                bytes += ChangeBytes + change.Key.Length;
            }
            (entries, hasMore) = (entries + batch.Count, batch.Count >= ChangeCursor.BatchEntries);
        }
        if (changes is [.., var kept] && _last is { } last && kept.Sequence != last.Sequence)
            changes.Add(last);
        return changes;
    }

    /// <summary>Deletes the entries that have been read, which would otherwise take the memory of users' keys.
    /// </summary>
    public async Task TrimAsync(CancellationToken stop)
    {
        if (_last is not { } last)
            return;
        await _cursor!.TrySaveAsync(last);
        await cluster.First.ExecuteAsync(Key, ["XTRIM", Key, "MINID", last.Id], RawCommandKind.Write, stop);
        _last = null;
    }

    /// <summary>Deletes what SWAPDB has carried into other databases.</summary>
    public async Task DeleteCopiesAsync(CancellationToken stop)
    {
        foreach (var database in (await cluster.FindUsedAsync(stop)).Where(database => database != 0))
            await (await cluster.OpenAsync(database, stop)).ExecuteAsync(Key, ["DEL", Key], RawCommandKind.Write, stop);
    }

    public async Task DeleteAsync(CancellationToken stop)
    {
        await AskAsync(api => api.DeleteAsync($"changes/{name}", stop));
        MayExist = false;
        await cluster.First.ExecuteAsync(Key, ["DEL", Key], RawCommandKind.Write, stop);
        await DeleteCopiesAsync(stop);
    }

    public void Dispose() => _admin.Dispose();

    /// <summary>Tries the other nodes if the current one does not answer.</summary>
    private async Task<T> AskAsync<T>(Func<AdminClient, Task<T>> request)
    {
        var others = new Queue<Uri>(_nodes.Append(admin).Where(node => node != _admin.Root).Distinct());
        while (true)
        {
            try
            {
                return await request(_admin);
            }
            catch (AdminProblemException unanswered) when (unanswered.Type is null && others.Count > 0)
            {
                _admin.Dispose();
                _admin = new AdminClient(others.Dequeue(), ChangesCommand.Timeout);
            }
        }
    }
}
