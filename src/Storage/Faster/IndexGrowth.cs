using ShardStore.Storage.Checkpoints;

namespace ShardStore.Storage.Faster;

/// <summary>Builds a larger hash index from the log, one page per step, while the current index keeps serving. When it
/// reaches the end of the log, the new index replaces the current one.</summary>
internal sealed class IndexGrowth(ShardLog log)
{
    /// <summary>A small index is quadrupled, because its memory matters less than the number of rebuilds.</summary>
    private const long SmallBytes = 1L << 20;

    private long _position;
    private long _expectedBytes;

    public bool HasWork => log.NextIndex is not null || log.Index.TableBytes < _expectedBytes
        || (log.Index.IsCrowded && log.Index.TableBytes < StoreOptions.IndexBytesMax);

    public void Expect(long records) => _expectedBytes = LogShape.IndexBytesFor(records);

    public void Step()
    {
        if (log.NextIndex is not { } next)
        {
            long bytes = log.Index.TableBytes;
            log.NextIndex = next = new HashIndex(
                bytes < _expectedBytes ? _expectedBytes : bytes * (bytes < SmallBytes ? 4 : 2));
            next.UnpopulatedBytes = bytes < _expectedBytes || bytes < SmallBytes ? 0 : next.TableBytes;
            _position = 0;
        }
        // The first pages of the log would touch the whole table, with a page fault for each record, and faster than
        // the stores can evict their pages to make room for it.
        if (next.UnpopulatedBytes > 0)
        {
            next.Populate(log.Shape.PageBytes);
            log.Memory.Count();
            return;
        }
        // Whatever compaction has removed in the meantime was either dead or has moved to the end.
        _position = Math.Max(_position, log.BeginAddress);
        if (_position < log.TailAddress)
        {
            using RawLog raw = new(log);
            _position = next.AddAll(raw.WalkPage(_position));
        }
        if (_position == log.TailAddress)
            log.SwitchIndex();
    }
}
