using ShardStore.Node.Control.Archive;

namespace ShardStore.Cli.Backup.Continuous;

/// <summary>Downloads the log entries that a restore needs. A segment holds entries of many shards, so they are sorted
/// into one local file per shard, in which each follows its length.</summary>
internal sealed class LogDownload(Repository repository, string directory, WorkProgress progress)
{
    private const int SegmentsAtOnce = 8;

    /// <summary>The last entry that each shard has.</summary>
    private readonly Dictionary<int, ulong> _indexes = [];

    public long Bytes { get; private set; }

    public async Task RunAsync(ArchiveCatalog catalog, ShardRecipe[] recipes, CancellationToken stop)
    {
        var open = recipes.Where(each => each.Base.Index < each.LastIndex).ToDictionary(each => each.Id);
        if (open.Count == 0)
            return;
        foreach (var recipe in open.Values)
            _indexes[recipe.Id] = recipe.Base.Index;
        var (planned, first) = (_indexes.ToDictionary(), open.Values.Min(each => each.Base.FirstManifest!.Value));
        progress.Begin("downloading the log", totalBytes: 0);
        await foreach (var manifests in repository.ReadManifestsAsync(first, catalog.Sequence, stop))
        {
            var needed = manifests.Where(manifest => manifest.Timeline == recipes[0].Shard.Timeline)
                .SelectMany(manifest => Needed(manifest, open, planned));
            foreach (var segments in needed.Chunk(SegmentsAtOnce))
            {
                var readers = Array.ConvertAll(segments, segment => new BlobReader(repository, segment.Blob, stop));
                foreach (var (segment, reader) in segments.Zip(readers))
                    await SortAsync(segment, reader);
            }
            if (open.Count == 0)
                return;
        }
        var shard = open.Keys.First();
        throw new BackupException($"{repository.Location} lacks entry {_indexes[shard] + 1} of shard {shard}");
    }

    public IEnumerable<byte[]> EntriesOf(int shard)
    {
        using var file = new BinaryReader(new FileStream(
            PathOf(shard), FileMode.OpenOrCreate, FileAccess.Read, FileShare.Read, 1 << 16, FileOptions.DeleteOnClose));
        for (var length = file.BaseStream.Length; file.BaseStream.Position < length;)
            yield return file.ReadBytes(file.ReadInt32());
    }

    /// <summary>Returns the segments that continue an open shard, each with only those spans, and closes the shards
    /// that are complete after them.</summary>
    private static List<ArchivedSegment> Needed(
        ArchiveManifest manifest, Dictionary<int, ShardRecipe> open, Dictionary<int, ulong> planned)
    {
        var needed = new List<ArchivedSegment>();
        foreach (var segment in manifest.Segments)
        {
            var spans = Array.FindAll(segment.Spans, span => open.ContainsKey(span.Shard)
                && span.First <= planned[span.Shard] + 1 && span.Last > planned[span.Shard]);
            foreach (var span in spans)
            {
                if ((planned[span.Shard] = span.Last) >= open[span.Shard].LastIndex)
                    open.Remove(span.Shard);
            }
            if (spans.Length > 0)
                needed.Add(segment with { Spans = spans });
        }
        foreach (var watermark in manifest.Watermarks)
        {
            foreach (var shard in watermark.Shards.Where(id => open.GetValueOrDefault(id)?.UntilMs <= watermark.TimeMs))
                open.Remove(shard);
        }
        return needed;
    }

    private async Task SortAsync(ArchivedSegment segment, BlobReader reader)
    {
        foreach (var span in segment.Spans)
        {
            await using var file = new BinaryWriter(new FileStream(PathOf(span.Shard), FileMode.Append));
            while (_indexes[span.Shard] < span.Last)
            {
                var record = await ArchiveRecord.ReadAsync(reader);
                if (record.Shard != span.Shard || record.Number != _indexes[span.Shard] + 1)
                    continue;
                file.Write(record.Payload.Length);
                file.Write(record.Payload.Span);
                _indexes[span.Shard] = record.Number;
            }
            Bytes += span.Bytes;
            progress.Add(span.Bytes);
        }
    }

    private string PathOf(int shard) => Path.Combine(directory, $"log-{shard}");
}
