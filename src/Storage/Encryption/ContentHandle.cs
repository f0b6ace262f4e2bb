using Microsoft.Win32.SafeHandles;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Encryption;

/// <summary>An open file of a store, which is addressed by the offsets of its content whether or not it is encrypted.
/// </summary>
internal readonly struct ContentHandle(SafeFileHandle handle, FileCipher? cipher) : IDisposable
{
    public SafeFileHandle Handle => handle;

    public FileCipher? Cipher => cipher;

    /// <summary>In an encrypted file, it includes the padding of the last block.</summary>
    public long Length => Math.Max(0, RandomAccess.GetLength(handle) - PositionOf(0));

    public static ContentHandle Open(string path, FileMode mode, FileAccess access, EncryptionKey? key)
    {
        SafeFileHandle opened = File.OpenHandle(path, mode, access, FileShare.ReadWrite | FileShare.Delete);
        try
        {
            return new(opened, key is null ? null : FileCipher.Open(new Stored(opened), key, mode != FileMode.Open));
        }
        catch (IOException failure)
        {
            opened.Dispose();
            if (mode != FileMode.Open)
                throw;
            throw new StorageCorruptException(path, 0, $"a successful read: {failure.Message}", failure);
        }
    }

    /// <summary>Where the content of a file begins.</summary>
    public static int HeaderBytesFor(EncryptionKey? key) => key is null ? 0 : FileCipher.HeaderBytes;

    /// <summary>Where the file has a byte of its content.</summary>
    public long PositionOf(long offset) => cipher is null ? offset : FileCipher.HeaderBytes + offset;

    /// <summary>Returns fewer bytes only at the end of the file.</summary>
    public int Read(long offset, Span<byte> into) =>
        cipher is null ? new Stored(handle).ReadAt(offset, into) : cipher.Read(new Stored(handle), offset, into);

    /// <inheritdoc cref="FileCipher.Write"/>
    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        if (cipher is null)
            RandomAccess.Write(handle, bytes, offset);
        else
            cipher.Write(new Stored(handle), offset, bytes);
    }

    public void SetLength(long length) =>
        RandomAccess.SetLength(handle, cipher is null ? length : PositionOf(FileCipher.Align(length)));

    public void ReadAhead(long offset, long length) => LibC.ReadAhead(handle, PositionOf(offset), length);

    public void ForgetCached(long offset, long length) => LibC.ForgetCached(handle, PositionOf(offset), length);

    public void Dispose()
    {
        handle.Dispose();
        cipher?.Dispose();
    }

    private readonly struct Stored(SafeFileHandle handle) : IStoredBytes
    {
        public int ReadAt(long offset, Span<byte> into)
        {
            int filled = 0;
            while (filled < into.Length
                && RandomAccess.Read(handle, into[filled..], offset + filled) is > 0 and var got)
                filled += got;
            return filled;
        }

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes) => RandomAccess.Write(handle, bytes, offset);
    }
}
