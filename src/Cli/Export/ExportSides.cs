using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;

namespace ShardStore.Cli.Export;

/// <summary>The cluster that is exported, its change stream, and the target.</summary>
internal sealed class ExportSides : IDisposable
{
    public ExportSides(TargetDatabases cluster, ExportOptions options, string streamName)
    {
        (Source, Target) = (new ExportSource(cluster, options), new ExportTarget(options));
        Changes = new ExportChanges(cluster, options.Admin, streamName);
        Readers = (
            new ValueReader(
                Source, record => FieldTtls.Convert(record, Target.Format, options.DropFieldTtls, cluster.First.NowMs)),
            new ValueReader(Target, record => record));
    }

    public ExportSource Source { get; }
    public ExportTarget Target { get; }
    public ExportChanges Changes { get; }
    public (ValueReader Source, ValueReader Target) Readers { get; }

    /// <summary>The changes of streams are not captured, and the pieces of a large value are not a key yet.</summary>
    public bool IsExported(KeyName name) => !Changes.IsStream(name) && !StagedKey.IsStaged(name.Key.Span);

    public async Task<(KeyContent Source, KeyContent Target)[]> ReadAsync(
        IReadOnlyList<(KeySize Source, KeySize Target)> batch, long nowMs, CancellationToken stop)
    {
        var contents = await Task.WhenAll(
            Readers.Source.ReadAsync([.. batch.Select(pair => pair.Source)], nowMs, stop),
            Readers.Target.ReadAsync([.. batch.Select(pair => pair.Target)], nowMs, stop));
        return [.. contents[0].Zip(contents[1])];
    }

    /// <summary>Returns those of the target's keys that the cluster does not have.</summary>
    public async Task<KvBytes[]> FindSurplusAsync(
        ulong database, IEnumerable<KvBytes> keys, WrittenKeys written, CancellationToken stop)
    {
        KvBytes[] candidates = [.. keys.Distinct().Where(key => IsExported(new(database, key))
            && !(Target.MayBeChangeStream(key) && written.LatestOf(new(database, key)) == WrittenKeys.Absent))];
        var found = await Readers.Source.FindTypesAsync(database, candidates, stop);
        return [.. found.Where(key => !key.Exists).Select(key => key.Name.Key)];
    }

    public void Dispose()
    {
        Target.Dispose();
        Changes.Dispose();
    }
}
