using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using FASTER.core;
using ShardStore.Storage.Checkpoints;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Faster;

/// <summary>Opens a log at a checkpoint. FASTER's own recovery would fill the whole ring of pages regardless of the
/// budget. It also undoes writes that overlapped the checkpoint, but <see cref="ShardLog.BeginCheckpoint"/> allows
/// none.</summary>
internal static class CheckpointRecovery
{
    /// <summary>Builds the hash index and the expiry index. As many of the newest pages as the budget allows are read
    /// into the log's memory. An older segment is read only if it has no hints. <paramref name="wait"/> is called
    /// with the segment's number before each step.</summary>
    public static void Run(ShardLog log, CheckpointManifest manifest, Action<int>? wait)
    {
        long head = log.Memory.ReserveNewest(manifest.BeginAddress, manifest.TailAddress);
        log.Index.PrepareToFill();
        for (int segment = manifest.FirstSegment; segment <= manifest.LastSegment; segment++)
        {
            wait?.Invoke(segment);
            if ((segment + 1) * manifest.SegmentBytes > head || !TryUseHints(log, manifest, segment))
                ReadSegment(log, manifest, segment, head, wait);
        }
        log.Pages.Restore(manifest.BeginAddress, head, manifest.TailAddress);
        log.Memory.OnRestored();
    }

    /// <summary>Hints that cannot be used are deleted, so that they are written again.</summary>
    private static bool TryUseHints(ShardLog log, CheckpointManifest manifest, int segment)
    {
        string path = SegmentNames.Hints(log.Directory, segment);
        if (!File.Exists(path) || !(File.Exists(SegmentNames.Compressed(log.Directory, segment))
            || File.Exists(SegmentNames.Raw(log.Directory, segment))))
            return false;
        if (SegmentHints.TryLoad(ReadOrNothing(path, log.Shape.Key), segment, manifest, log))
            return true;
        File.Delete(path);
        return false;
    }

    private static byte[] ReadOrNothing(string path, EncryptionKey? key)
    {
        try
        {
            return WholeFiles.TryDecode(path, File.ReadAllBytes(path), key) ?? [];
        }
        catch (IOException)
        {
            return [];
        }
    }

    private static void ReadSegment(
        ShardLog log, CheckpointManifest manifest, int segment, long head, Action<int>? wait)
    {
        using SegmentFiles files = new(log.Directory, log.Shape.Segments, segment, segment);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(manifest.PageBytes);
        long start = Math.Max(manifest.FirstByte, segment * manifest.SegmentBytes);
        long end = Math.Min(manifest.TailAddress, (segment + 1) * manifest.SegmentBytes);
        for (; start < end; start += manifest.PageBytes)
        {
            int index = (int)((start / manifest.PageBytes) - manifest.FirstPage);
            bool isKept = start + manifest.PageBytes > head;
            Span<byte> page = (isKept ? log.Pages.Allocate(start) : buffer)[..PageChecks.LengthOf(manifest, index)];
            files.Read(start, page);
            PageChecks.Compare(files, manifest, index, log.Device.Checksums.Append(start, page));
            long from = Math.Max(start, manifest.BeginAddress);
            AddRecords(log, page[(int)(from - start)..], from, isKept);
            wait?.Invoke(segment);
        }
        ArrayPool<byte>.Shared.Return(buffer);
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
