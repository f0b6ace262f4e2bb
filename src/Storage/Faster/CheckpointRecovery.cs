using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using FASTER.core;
using ShardStore.Storage.Checkpoints;

namespace ShardStore.Storage.Faster;

/// <summary>Opens a log at a checkpoint. FASTER's own recovery would fill the whole ring of pages regardless of the
/// budget. It also undoes writes that overlapped the checkpoint, but <see cref="ShardLog.BeginCheckpoint"/> allows
/// none.</summary>
internal static class CheckpointRecovery
{
    /// <summary>Reads each page once to verify it and to build the hash index and the expiry index. As many of the
    /// newest pages as the budget allows are read straight into the log's memory.</summary>
    public static void Run(ShardLog log, CheckpointManifest manifest, Action<int>? waitForSegment)
    {
        long head = log.Memory.ReserveNewest(manifest.BeginAddress, manifest.TailAddress);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(manifest.PageBytes);
        int index = 0;
        for (int segment = manifest.FirstSegment; segment <= manifest.LastSegment; segment++)
        {
            waitForSegment?.Invoke(segment);
            bool exists = File.Exists(LogDevice.PathOf(log.Directory, segment));
            using SegmentFiles files = new(log.Directory, manifest.SegmentBytes, exists ? [segment] : []);
            long end = Math.Min(manifest.TailAddress, (segment + 1) * manifest.SegmentBytes);
            for (long start; (start = (manifest.FirstPage + index) * manifest.PageBytes) < end; index++)
            {
                bool isKept = start + manifest.PageBytes > head;
                Span<byte> page = (isKept ? log.Pages.Allocate(start) : buffer)[..PageChecks.LengthOf(manifest, index)];
                files.Read(start, page);
                PageChecks.Compare(files, manifest, index, log.Device.Checksums.Append(start, page));
                long from = Math.Max(start, manifest.BeginAddress);
                AddRecords(log, page[(int)(from - start)..], from, isKept);
            }
        }
        ArrayPool<byte>.Shared.Return(buffer);
        log.Pages.Restore(manifest.BeginAddress, head, manifest.TailAddress);
        log.Memory.OnRestored();
    }

    // Recovery finishes before tiered compilation would optimize these loops.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void AddRecords(ShardLog log, Span<byte> bytes, long address, bool isKept)
    {
        PageWalk walk = new(bytes, address, log.Directory);
        log.Index.AddAll(walk, log.Expiries);
        // A header may have been written to disk with flags that are valid only in the process that set them.
        while (isKept && walk.TryNext(out RawRecord record))
            MemoryMarshal.AsRef<RecordInfo>(bytes[(int)(record.Address - address)..]).ClearBitsForDiskImages();
    }
}
