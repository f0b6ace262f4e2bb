using ShardStore.Node.Control.Archive;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Control.Standby;

/// <summary>Brings stores to a time by applying the archived entries. A segment holds entries of many shards, so it is
/// read once for all of them. A shard that fails gets a <see cref="ReplayedShard.Problem"/>, and the others continue.
/// </summary>
internal sealed class ArchiveReplay(ArchiveView view, ReplayStores stores, long timeMs)
{
    private readonly Dictionary<(int Timeline, int Shard), ArchivedShard> _archived =
        view.Catalog.Shards.ToDictionary(shard => (shard.Timeline, shard.Range.Id));

    private readonly Dictionary<(int Timeline, int Shard), Run> _runs = [];

    public ArchivedShard? Find((int Timeline, int Shard) source) => _archived.GetValueOrDefault(source);

    /// <summary>Whether the archived entries lead from a store to the time, or to an earlier seal.</summary>
    public bool CanContinue(ReplayedShard shard) =>
        Find(shard.Source) is { } archived && shard.BaseFor(archived, EndOf(archived)) is not null;

    /// <summary>Shards that cannot continue are left as they are.</summary>
    public async Task RunAsync(IEnumerable<ReplayedShard> shards, CancellationToken stop)
    {
        foreach (var shard in shards.Where(shard => shard.UntilMs < timeMs && CanContinue(shard)))
            Begin(shard, Find(shard.Source)!);
        if (_runs.Count == 0)
            return;
        try
        {
            await ReadAsync(_runs.Values.Min(run => run.Shard.Manifest), stop);
        }
        catch (Exception failure) when (ReplayStores.IsLocal(failure))
        {
            Fail([.. _runs.Values], failure.Message);
        }
        foreach (var run in _runs.Values.ToArray())
            Fail([run], $"{view.Repository.Location} lacks entry {run.Shard.Next}");
    }

    private long EndOf(ArchivedShard archived) =>
        archived.IsReplaced && timeMs > archived.UntilMs(archived.Bases[^1]) ? long.MaxValue : timeMs;

    private void Begin(ReplayedShard shard, ArchivedShard archived)
    {
        var from = shard.BaseFor(archived, EndOf(archived))!;
        shard.Begin(from, decisionsSinceMs: timeMs - ShardRecipe.SkewMsMax);
        var run = _runs[shard.Source] = new Run(shard, archived, archived.LastIndex(from), EndOf(archived));
        if (shard.Next > run.LastIndex)
            Finish(run);
    }

    private async Task ReadAsync(long sequence, CancellationToken stop)
    {
        await foreach (var manifests in view.Repository.ReadManifestsAsync(sequence, view.Catalog.Sequence, stop))
        {
            foreach (var manifest in manifests)
            {
                foreach (var segment in manifest.Segments)
                    await ApplyAsync(segment, manifest.Timeline, sequence, stop);
                sequence++;
            }
            if (_runs.Count == 0)
                return;
        }
    }

    private async Task ApplyAsync(ArchivedSegment segment, int timeline, long manifest, CancellationToken stop)
    {
        BlobReader? reader = null;
        foreach (var span in segment.Spans)
        {
            if (!_runs.TryGetValue((timeline, span.Shard), out var run)
                || run.Shard.Next < span.First || run.Shard.Next > span.Last)
                continue;
            try
            {
                stores.RequireRoom(span.Bytes, DiskUse.Log);
                await ApplyAsync(run, span, reader ??= new BlobReader(view.Repository, segment.Blob, stop), manifest);
            }
            catch (Exception failure) when (ReplayStores.IsLocal(failure))
            {
                Fail([run], failure.Message);
                reader = null;
            }
        }
    }

    private async Task ApplyAsync(Run run, LogSpan span, BlobReader reader, long manifest)
    {
        var (shard, isLater) = (run.Shard, false);
        while (!isLater && shard.Next <= Math.Min(span.Last, run.LastIndex))
        {
            var record = await ArchiveRecord.ReadAsync(reader);
            if (record.Shard == span.Shard && record.Number == shard.Next)
                isLater = !shard.TryApply(record.Payload, manifest, run.EndMs);
        }
        shard.Verify(run.Archived);
        shard.Maintain();
        if (isLater || shard.Next > run.LastIndex)
            Finish(run);
    }

    private void Finish(Run run)
    {
        var reachedMs = run.EndMs == long.MaxValue ? run.Archived.UntilMs(run.Archived.Bases[^1]) : timeMs;
        run.Shard.Reach(reachedMs, run.Shard.Next > run.Archived.Index ? view.Catalog.Sequence + 1 : 0);
        _runs.Remove(run.Shard.Source);
    }

    private void Fail(Run[] runs, string problem)
    {
        foreach (var run in runs)
        {
            run.Shard.Problem = problem;
            _runs.Remove(run.Shard.Source);
        }
    }

    private sealed record Run(ReplayedShard Shard, ArchivedShard Archived, ulong LastIndex, long EndMs);
}
