using System.Buffers;
using System.Runtime.InteropServices;
using FASTER.core;
using ShardStore.Storage.Checkpoints;

namespace ShardStore.Storage.Faster;

/// <summary>Opens a log at a checkpoint. FASTER's own recovery would fill the whole ring of pages regardless of the
/// budget. It also undoes writes that overlapped the checkpoint, but <see cref="ShardLog.BeginCheckpoint"/> allows
/// none.</summary>
internal static class CheckpointRecovery
{
    /// <summary>Reads the files once to build the hash index and the expiry index.</summary>
    public static void BuildIndexes(ShardLog log, CheckpointManifest manifest, Action<int>? waitForSegment)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(manifest.PageBytes);
        for (long from = manifest.BeginAddress; from < manifest.TailAddress;)
        {
            waitForSegment?.Invoke((int)(from / manifest.SegmentBytes));
            Span<byte> bytes = buffer.AsSpan(0, RestOfPage(manifest, from));
            log.Device.ReadAt(from, bytes);
            PageWalk walk = new(bytes, from, log.Directory);
            while (walk.TryNext(out RawRecord record))
            {
                if (!record.Info.Invalid)
                    log.Index.Add(HashIndex.HashOf(record.Key), record.Address);
                if (record.ExpireAtMs is var expireAtMs and not 0)
                    log.Expiries.Add(record.Address, expireAtMs);
            }
            from = walk.Next;
        }
        ArrayPool<byte>.Shared.Return(buffer);
        waitForSegment?.Invoke(manifest.LastSegment);
    }

    /// <summary>Loads as many of the newest pages as the budget allows.</summary>
    public static void LoadPages(ShardLog log, CheckpointManifest manifest)
    {
        long head = log.Memory.InitialHead(manifest.BeginAddress, manifest.TailAddress);
        try
        {
            log.Pages.Restore(manifest.BeginAddress, head, manifest.TailAddress);
        }
        catch (FasterException refused)
        {
            throw new StorageCorruptException(log.Directory, head, "a log that FASTER can load", refused);
        }
        log.Device.ThrowIfFailed();
        for (long from = head; from < manifest.TailAddress; from += RestOfPage(manifest, from))
        {
            // A header may have been written to disk with flags that are valid only in the process that set them.
            PageWalk walk = new(log.Memory.From(from)[..RestOfPage(manifest, from)], from, log.Directory);
            while (walk.TryNext(out RawRecord record))
                MemoryMarshal.AsRef<RecordInfo>(log.Memory.From(record.Address)).ClearBitsForDiskImages();
        }
        log.Memory.OnRestored();
    }

    private static int RestOfPage(CheckpointManifest manifest, long from) =>
        (int)Math.Min(manifest.PageBytes - (from % manifest.PageBytes), manifest.TailAddress - from);
}
