using ShardStore.Storage.Files;

namespace ShardStore.Storage.Encryption;

/// <summary>Replaces the plaintext files of a stopped node by encrypted ones. Each file is replaced by a rename, and
/// says in its first bytes whether it is encrypted, so the work can be interrupted and repeated at any point.</summary>
/// <param name="key">The directory's data key.</param>
/// <param name="onConverted">Receives the size of each file.</param>
/// <param name="stop">Is checked between two files.</param>
public sealed class FileConversion(EncryptionKey key, Action<long> onConverted, CancellationToken stop)
{
    private const int PieceBytes = 256 << 10;
    private const int MagicBytesMax = 16;

    /// <summary>The log must have been recovered, so that only zeros follow its last batch.</summary>
    public void ConvertLog(string directory) => ConvertTree(directory, path => ConvertAtOffsets(path, reserves: true));

    public void ConvertStores(string directory) => ConvertTree(directory, path =>
    {
        if (Checkpoints.StoreFiles.IsWrittenWhole(path))
            ConvertWhole(path);
        else
            ConvertAtOffsets(path, reserves: false);
    });

    /// <summary>Converts one of the <see cref="WholeFiles"/>, if it exists.</summary>
    public void ConvertWhole(string path)
    {
        if (!File.Exists(path) || File.ReadAllBytes(path) is var bytes && EncryptionKey.IsMessage(bytes))
            return;
        DurableFile.Publish(path, WholeFiles.Encode(path, bytes, key), replaces: true);
        onConverted(bytes.Length);
    }

    /// <summary>Deletes what interrupted writes have left in a directory, because that may be plaintext.</summary>
    public static void DeleteTemporaryFiles(string directory) =>
        Array.ForEach(Directory.GetFiles(directory, "*" + DurableFile.TemporarySuffix), File.Delete);

    /// <summary>The part between the zeros at both ends. They are a punched hole or unused space, and stay zeros.
    /// </summary>
    private static (long From, long To) WrittenPartOf(ContentHandle file, byte[] piece)
    {
        var (from, to) = (-1L, 0L);
        for (long offset = 0; file.Read(offset, piece) is > 0 and var count; offset += count)
        {
            if (piece.AsSpan(0, count).LastIndexOfAnyExcept((byte)0) is >= 0 and var last)
                (from, to) = (from < 0 ? offset : from, offset + last + 1);
        }
        return (Math.Max(0, from), to);
    }

    private void ConvertTree(string directory, Action<string> convert)
    {
        if (!Directory.Exists(directory))
            return;
        DeleteTemporaryFiles(directory);
        foreach (var path in Directory.GetFiles(directory))
        {
            stop.ThrowIfCancellationRequested();
            convert(path);
        }
        foreach (var path in Directory.GetDirectories(directory))
            ConvertTree(path, convert);
        DurableFile.SyncDirectory(directory);
    }

    private void ConvertAtOffsets(string path, bool reserves)
    {
        using var plain = ContentHandle.Open(path, FileMode.Open, FileAccess.Read, key: null);
        Span<byte> first = stackalloc byte[MagicBytesMax];
        if (FileCipher.IsHeader(first[..plain.Read(0, first)]))
            return;
        var (temporary, piece) = (path + DurableFile.TemporarySuffix, new byte[PieceBytes]);
        using (var encrypted = ContentHandle.Open(temporary, FileMode.Create, FileAccess.ReadWrite, key))
        {
            encrypted.SetLength(plain.Length);
            if (reserves)
                LibC.Preallocate(encrypted.Handle, temporary, encrypted.PositionOf(encrypted.Length));
            for (var (offset, end) = WrittenPartOf(plain, piece); offset < end; offset += PieceBytes)
                encrypted.Write(offset, piece.AsSpan(0, (int)Math.Min(end - offset, plain.Read(offset, piece))));
            LibC.SyncFile(encrypted.Handle, temporary);
        }
        File.Move(temporary, path, overwrite: true);
        onConverted(plain.Length);
    }
}
