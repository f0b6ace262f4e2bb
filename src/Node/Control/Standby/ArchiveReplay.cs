using ShardStore.Node.Control.Archive;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Control.Standby;

/// <summary>Brings stores to a time by applying the archived entries. A segment holds entries of many shards, so it is
/// read once for all of them, and they apply their entries in parallel. A shard that fails gets a
/// <see cref="ReplayedShard.Problem"/>, and the others continue.</summary>
internal sealed class ArchiveReplay(ArchiveView view, ReplayStores stores, long timeMs)
{
    private const int UnappliedBytesMax = 16 << 20;

    private readonly Dictionary<(int Timeline, int Shard), ArchivedShard> _archived =
        view.Catalog.Shards.ToDictionary(shard => (shard.Timeline, shard.Range.Id));

    private readonly Dictionary<(int Timeline, int Shard), Run> _runs = [];
    private long _unappliedBytes;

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
                    await ReadAsync(segment, manifest.Timeline, sequence, stop);
                sequence++;
                await ApplyAsync();
            }
            if (_runs.Count == 0)
                return;
        }
    }

    private async Task ReadAsync(ArchivedSegment segment, int timeline, long manifest, CancellationToken stop)
    {
        BlobReader? reader = null;
        foreach (var span in segment.Spans)
        {
            if (!_runs.TryGetValue((timeline, span.Shard), out var run)
                || run.NextToRead < span.First || run.NextToRead > span.Last)
                continue;
            try
            {
                stores.RequireRoom(_unappliedBytes + span.Bytes, DiskUse.Log);
                await ReadAsync(run, span, reader ??= new BlobReader(view.Repository, segment.Blob, stop), manifest);
            }
            catch (Exception failure) when (ReplayStores.IsLocal(failure))
            {
                // The entries before the failure may be all that is needed.
                await ApplyAsync();
                if (_runs.ContainsKey(run.Shard.Source))
                    Fail([run], failure.Message);
                reader = null;
            }
        }
    }

    private async Task ReadAsync(Run run, LogSpan span, BlobReader reader, long manifest)
    {
        while (run.NextToRead <= Math.Min(span.Last, run.LastIndex) && _runs.ContainsKey(run.Shard.Source))
        {
            var record = await stores.ReadAsync(reader);
            if (record.Shard != span.Shard || record.Number != run.NextToRead)
                continue;
            run.Unapplied.Add((record.Payload, manifest));
            if ((_unappliedBytes += ArchiveRecord.HeaderBytes + record.Payload.Length) >= UnappliedBytesMax)
                await ApplyAsync();
        }
    }

    private async Task ApplyAsync()
    {
        Run[] runs = [.. _runs.Values.Where(run => run.Unapplied.Count > 0)];
        await stores.ForEachAsync(runs, Apply);
        _unappliedBytes = 0;
        foreach (var run in runs)
        {
            if (run.Problem is { } problem)
                Fail([run], problem);
            else if (run.IsAtEnd || run.Shard.Next > run.LastIndex)
                Finish(run);
        }
    }

    private static void Apply(Run run)
    {
        try
        {
            run.IsAtEnd = !run.Unapplied.TrueForAll(each => run.Shard.TryApply(each.Payload, each.Manifest, run.EndMs));
            run.Shard.Verify(run.Archived);
            run.Shard.Maintain();
        }
        catch (Exception failure) when (ReplayStores.IsLocal(failure))
        {
            run.Problem = failure.Message;
        }
        run.Unapplied.Clear();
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

    private sealed record Run(ReplayedShard Shard, ArchivedShard Archived, ulong LastIndex, long EndMs)
    {
        public List<(ReadOnlyMemory<byte> Payload, long Manifest)> Unapplied { get; } = [];

        public ulong NextToRead => Shard.Next + (ulong)Unapplied.Count;

        /// <summary>The next entry is later than the time.</summary>
        public bool IsAtEnd { get; set; }

        public string? Problem { get; set; }
    }
}
