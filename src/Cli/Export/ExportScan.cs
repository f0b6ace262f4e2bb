using System.Runtime.CompilerServices;
using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <summary>The keys that a scan covers, and how far it has come.</summary>
internal sealed record ScanProgress(int FirstSlot, int LastSlot)
{
    public static ScanProgress OfAll { get; } = new(0, HashSlot.Count - 1);

    /// <summary>The keys that only the target had are gone.</summary>
    public bool IsSwept { get; init; }

    /// <summary>The lower databases are complete.</summary>
    public ulong Database { get; init; }

    public string? Cursor { get; init; }

    public bool Covers(KvBytes key) => HashSlot.Of(key.Span) is var slot && slot >= FirstSlot && slot <= LastSlot;

    public ScanProgress Join(ScanProgress? other) => other is null ? this
        : new(Math.Min(FirstSlot, other.FirstSlot), Math.Max(LastSlot, other.LastSlot));
}

/// <summary>Makes the keys equal whose changes are not known: at first, after a resync, and when the target may have
/// lost data. It works in steps, between which the changes are applied. It begins with the target's keys, so that it
/// finds those of other clients before it writes.</summary>
internal sealed class ExportScan(ExportSides sides, ExportState state, KeyCopier copier)
{
    private IAsyncEnumerator<ScanProgress>? _steps;

    public bool IsActive => state.Current.Scan is not null;

    /// <summary>Starts now, in place of any other scan.</summary>
    public void Restart(ScanProgress scan) =>
        (state.Current, _steps) = (state.Current with { Scan = scan, NextScan = null }, null);

    public void Enqueue(ScanProgress scan) => state.Current = IsActive
        ? state.Current with { NextScan = scan.Join(state.Current.NextScan) } : state.Current with { Scan = scan };

    /// <summary>After a failure, the scan continues from its last complete step.</summary>
    public void Rewind() => _steps = null;

    public async Task StepAsync(CancellationToken stop)
    {
        _steps ??= RunAsync(state.Current.Scan!, stop).GetAsyncEnumerator(stop);
        if (await _steps.MoveNextAsync())
            state.Current = state.Current with { Scan = _steps.Current };
        else
            (state.Current, _steps) = (state.Current with { Scan = state.Current.NextScan, NextScan = null }, null);
    }

    private async IAsyncEnumerable<ScanProgress> RunAsync(
        ScanProgress scan, [EnumeratorCancellation] CancellationToken stop)
    {
        await sides.Changes.DescribeAsync(stop);
        await sides.Changes.DeleteCopiesAsync(stop);
        var moves = sides.Target.Router.Moves;
        if (!scan.IsSwept)
        {
            await foreach (var (database, keys) in sides.Target.ScanAsync(stop))
            {
                await SweepAsync(database, Array.FindAll(keys, scan.Covers), stop);
                yield return scan;
            }
            await sides.Target.Router.RefreshAsync(stop);
            // A key may have moved from a master that had not been scanned to one that had.
            if (sides.Target.Router.Moves != moves)
                Enqueue(scan);
        }
        foreach (var database in (await sides.Source.ListDatabasesAsync(stop)).Where(each => each >= scan.Database))
        {
            var cursor = (database == scan.Database ? scan.Cursor : null) ?? ExportSource.FirstCursor;
            while (cursor is not null)
            {
                yield return scan with { IsSwept = true, Database = database, Cursor = cursor };
                (var keys, cursor) = await sides.Source.ScanAsync(database, cursor, stop);
                var covered = keys.Distinct().Where(key => scan.Covers(key) && sides.IsExported(new(database, key)));
                await copier.CopyAsync(database, covered, haveChanged: false, stop);
            }
        }
    }

    private async Task SweepAsync(ulong database, KvBytes[] keys, CancellationToken stop)
    {
        // A target that has failed over may have an unfinished copy again.
        var unfinished = keys.Where(key => StagedKey.IsStaged(key.Span));
        await sides.Target.WriteAsync(database, [.. unfinished.Select(KvBytes[] (key) => ["DEL", key])], stop);
        var surplus = await sides.FindSurplusAsync(database, keys, state.Written, stop);
        await copier.CopyAsync(database, surplus, haveChanged: true, stop);
    }
}
