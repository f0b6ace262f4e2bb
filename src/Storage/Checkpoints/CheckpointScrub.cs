using System.Buffers;
using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Checkpoints;

/// <summary>Reads a durable checkpoint again: its manifest, then every log page that the store still needs, so that a
/// scrub never keeps disk space from being freed. The system is asked to forget what it has cached before each piece is
/// read: else the bytes compared would be those in memory, and what lies below them on the disk would be seen by nobody
/// until the next start.</summary>
internal sealed class CheckpointScrub : IScrub
{
    private readonly CheckpointManifest _manifest;
    private readonly EncryptionKey? _key;
    private readonly string _manifestPath;
    private readonly SafeFileHandle _manifestFile;
    private readonly SegmentFiles _files;
    private int _next;
    private bool _manifestRead;

    /// <summary>The pages before this one may have been freed. Set by the store's owner.</summary>
    private volatile int _firstNeeded;

    public CheckpointScrub(string directory, CheckpointManifest manifest, EncryptionKey? key)
    {
        (_manifest, _key) = (manifest, key);
        _manifestPath = StoreFiles.Manifest(directory, manifest.Number);
        _manifestFile = OpenFile(_manifestPath);
        try
        {
            _files = new SegmentFiles(StoreFiles.Generation(directory, manifest.Generation), manifest, key);
        }
        catch
        {
            _manifestFile.Dispose();
            throw;
        }
    }

    public bool IsDisposed => _files.IsDisposed;

    /// <summary>Leaves out the pages that a newer checkpoint does not need, or all of them if it is null.</summary>
    public void SkipAllBut(CheckpointManifest? newest) => _firstNeeded = newest?.Generation == _manifest.Generation
        ? (int)Math.Min(newest.FirstPage - _manifest.FirstPage, int.MaxValue) : int.MaxValue;

    public int Read(int bytesMax)
    {
        if (!_manifestRead)
            return ReadManifest();
        int read = 0;
        while (read < bytesMax && (_next = Math.Max(_next, _firstNeeded)) < _manifest.PageCrcs.Length)
            read += ReadIfNeeded(_next++);
        return read;
    }

    public void Dispose()
    {
        _manifestFile.Dispose();
        _files.DisposeInBackground();
    }

    private static SafeFileHandle OpenFile(string path)
    {
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (FileNotFoundException missing)
        {
            throw new StorageCorruptException(path, 0, "the newest checkpoint's manifest, but it is missing", missing);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private int ReadManifest()
    {
        _manifestRead = true;
        byte[] expected = _manifest.Write();
        byte[] found = new byte[RandomAccess.GetLength(_manifestFile)];
        LibC.ForgetCached(_manifestFile, 0, found.Length);
        try
        {
            RandomAccess.Read(_manifestFile, found, 0);
        }
        catch (IOException failure)
        {
            throw new StorageCorruptException(_manifestPath, 0, $"a successful read: {failure.Message}", failure);
        }
        found = WholeFiles.Decode(_manifestPath, found, _key);
        int same = found.AsSpan().CommonPrefixLength(expected);
        return same == expected.Length && same == found.Length
            ? found.Length
            : throw new StorageCorruptException(_manifestPath, same, "the manifest's original contents");
    }

    private int ReadIfNeeded(int index)
    {
        try
        {
            return ReadPage(index);
        }
        catch (Exception failure) when (failure is StorageCorruptException or IOException && index < _firstNeeded)
        {
            // The page was freed during the read.
            return 0;
        }
    }

    /// <summary>With all of this inlined, optimizing <see cref="Read"/> takes a small container's quota for seconds.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private int ReadPage(int index)
    {
        int length = PageChecks.LengthOf(_manifest, index);
        byte[] page = ArrayPool<byte>.Shared.Rent(_manifest.PageBytes);
        long address = (_manifest.FirstPage + index) * _manifest.PageBytes;
        _files.ForgetCached(address, length);
        PageChecks.VerifyWithRecords(_files, _manifest, index, page);
        ArrayPool<byte>.Shared.Return(page);
        // Once read the page would only push out what clients ask for.
        _files.ForgetCached(address, length);
        return length;
    }
}
