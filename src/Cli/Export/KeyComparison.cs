using System.Diagnostics;
using ShardStore.Cli.Backup;
using ShardStore.Client;

namespace ShardStore.Cli.Export;

/// <summary>Checks that the target has the keys of the cluster and no others. It writes nothing.</summary>
internal sealed class KeyComparison(ExportSides sides, WrittenKeys written, bool allowsSkipped, WorkProgress progress)
{
    private const int ExamplesMax = 5;

    private readonly List<KeyName> _examples = [];
    private long _count;
    private long _different;
    private long _skipped;

    public async Task RunAsync(CancellationToken stop)
    {
        foreach (var database in await sides.Source.ListDatabasesAsync(stop))
        {
            for (var cursor = ExportSource.FirstCursor; cursor is not null;)
            {
                (var keys, cursor) = await sides.Source.ScanAsync(database, cursor, stop);
                await CompareAsync(database, keys.Where(key => sides.IsExported(new(database, key))), stop);
            }
        }
        await foreach (var (database, keys) in sides.Target.ScanAsync(stop))
            await CompareAsync(database, await sides.FindSurplusAsync(database, keys, written, stop), stop);
        if (_different > 0)
        {
            throw new BackupException($"{_different} of {_count} keys differ, such as {string.Join(", ", _examples)}; "
                + "has a client written to the cluster or to the target? --restart makes the target equal again");
        }
        progress.Say($"verified {_count} keys: values and TTLs are equal"
            + (_skipped > 0 ? $"; {_skipped} more were left out" : ""));
    }

    private async Task CompareAsync(ulong database, IEnumerable<KvBytes> keys, CancellationToken stop)
    {
        foreach (var page in keys.Chunk(ValueReader.KeysAtOnce))
        {
            foreach (var batch in await ValueReader.PlanAsync(sides.Readers, database, page, stop))
            {
                var reading = Stopwatch.StartNew();
                var suspects = await FindDifferentAsync(batch, sides.Source.LatestMs, stop);
                // What has expired between the reads of the two sides does not count.
                var laterMs = sides.Source.LatestMs + (2 * reading.ElapsedMilliseconds);
                _count += batch.Count;
                foreach (var (source, target) in await FindDifferentAsync(suspects, laterMs, stop))
                    Note(source.Name, isMissing: !target.Exists);
            }
        }
    }

    private async Task<List<(KeySize Source, KeySize Target)>> FindDifferentAsync(
        List<(KeySize Source, KeySize Target)> batch, long nowMs, CancellationToken stop)
    {
        var contents = await sides.ReadAsync(batch, nowMs, stop);
        return [.. batch.Where((pair, i) => !contents[i].Source.IsSameAs(contents[i].Target))];
    }

    private void Note(KeyName name, bool isMissing)
    {
        if (isMissing && allowsSkipped && written.LatestOf(name) == WrittenKeys.Skipped)
        {
            (_count, _skipped) = (_count - 1, _skipped + 1);
            progress.Say($"{name} was left out");
        }
        else if (_different++ < ExamplesMax)
        {
            _examples.Add(name);
        }
    }
}
