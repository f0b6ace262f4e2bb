using System.Buffers;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Faster;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Checkpoints;

/// <summary>Compares the pages in a log's files with the checksums in a manifest.</summary>
internal static class PageChecks
{
    /// <summary>The pages from the one that holds an address.</summary>
    public static void VerifyFrom(ShardLog log, CheckpointManifest manifest, long address)
    {
        int firstSegment = Math.Max(manifest.FirstSegment, (int)(address / manifest.SegmentBytes));
        using SegmentFiles files = new(log.Directory, log.Shape.Segments, firstSegment, manifest.LastSegment);
        byte[] page = ArrayPool<byte>.Shared.Rent(manifest.PageBytes);
        int first = (int)Math.Max(0, (address / manifest.PageBytes) - manifest.FirstPage);
        for (int index = first; index < manifest.PageCrcs.Length; index++)
            Verify(files, manifest, index, page);
        ArrayPool<byte>.Shared.Return(page);
    }

    /// <summary>One page, by its place in the manifest.</summary>
    public static void Verify(SegmentFiles files, CheckpointManifest manifest, int index, Span<byte> buffer) =>
        Compare(files, manifest, index, CrcOf(files, manifest, index, buffer));

    /// <summary>Also verifies each record. A page matches its checksum if a record was already corrupt in memory, or if
    /// a release before 1.5.0 computed the checksum from a corrupt file.</summary>
    public static void VerifyWithRecords(SegmentFiles files, CheckpointManifest manifest, int index, Span<byte> buffer)
    {
        Verify(files, manifest, index, buffer);
        long start = (manifest.FirstPage + index) * manifest.PageBytes;
        int skipped = (int)Math.Max(0, manifest.BeginAddress - start);
        string path = files.PathAt(start);
        PageWalk walk = new(buffer[skipped..LengthOf(manifest, index)], start % manifest.SegmentBytes + skipped, path);
        while (walk.TryNext(out RawRecord record))
        {
            if (!record.Info.Invalid && !record.Info.Tombstone && !StoredKey.IsPad(record.Key))
                record.ReadHeader(path);
        }
    }

    /// <summary>Bytes of a page that belong to the checkpoint: the last one may end early.</summary>
    public static int LengthOf(CheckpointManifest manifest, int index) => (int)Math.Min(
        manifest.PageBytes, manifest.TailAddress - (manifest.FirstPage + index) * manifest.PageBytes);

    /// <summary>Cuts off what was written after the checkpoint, so that nothing old lies behind its end, and deletes
    /// what remains of a segment's interrupted compression.</summary>
    public static void Trim(string directory, CheckpointManifest manifest, EncryptionKey? key)
    {
        foreach (var (segment, path) in SegmentNames.In(directory))
        {
            if (segment > manifest.LastSegment || segment < manifest.FirstSegment
                || path == SegmentNames.Temporary(directory, segment))
                File.Delete(path);
            if (path == SegmentNames.Compressed(directory, segment)
                && File.Exists(SegmentNames.Raw(directory, segment)))
            {
                File.Delete(SegmentNames.Hints(directory, segment));
                File.Delete(path);
            }
        }
        string last = SegmentNames.Raw(directory, manifest.LastSegment);
        using ContentHandle file = ContentHandle.Open(last, FileMode.Open, FileAccess.ReadWrite, key);
        file.SetLength(manifest.TailAddress - manifest.LastSegment * manifest.SegmentBytes);
        LibC.SyncFile(file.Handle, last);
        LibC.SyncDirectory(directory);
    }

    public static void Compare(SegmentFiles files, CheckpointManifest manifest, int index, uint found)
    {
        if (found == manifest.PageCrcs[index])
            return;
        long address = (manifest.FirstPage + index) * manifest.PageBytes;
        throw new StorageCorruptException(files.PathAt(address), address % manifest.SegmentBytes,
            $"a log page with CRC32C {manifest.PageCrcs[index]:x8}, found {found:x8}");
    }

    private static uint CrcOf(SegmentFiles files, CheckpointManifest manifest, int index, Span<byte> buffer)
    {
        Span<byte> page = buffer[..LengthOf(manifest, index)];
        files.Read((manifest.FirstPage + index) * manifest.PageBytes, page);
        return Crc32C.Compute(page);
    }
}
