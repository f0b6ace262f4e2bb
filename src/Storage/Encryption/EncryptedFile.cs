using ShardStore.Storage.Files;

namespace ShardStore.Storage.Encryption;

/// <summary>A file of an <see cref="EncryptedFileSystem"/>. Its length is rounded up to whole blocks.</summary>
internal sealed class EncryptedFile(IFile file, FileCipher cipher) : IFile
{
    public string Path => file.Path;

    public long Length => Ciphertext.Length;

    public FileCipher Cipher => cipher;

    /// <summary>The encrypted content, at the same offsets. Only it shows which bytes have been written.</summary>
    public IFile Ciphertext { get; } = new AfterHeader(file);

    public int ReadAt(long offset, Span<byte> into) => cipher.Read(new Stored(file), offset, into);

    public void ForgetCached() => file.ForgetCached();

    /// <inheritdoc cref="FileCipher.Write"/>
    public void WriteAt(long offset, ReadOnlySpan<byte> bytes) => cipher.Write(new Stored(file), offset, bytes);

    public void SetLength(long length) => Ciphertext.SetLength(length);

    public void Preallocate(long length) => Ciphertext.Preallocate(length);

    public void Sync() => file.Sync();

    public void Dispose()
    {
        file.Dispose();
        cipher.Dispose();
    }

    internal readonly struct Stored(IFile file) : IStoredBytes
    {
        public int ReadAt(long offset, Span<byte> into) => file.ReadAt(offset, into);

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes) => file.WriteAt(offset, bytes);
    }

    private sealed class AfterHeader(IFile file) : IFile
    {
        private const int Start = FileCipher.HeaderBytes;

        public string Path => file.Path;

        public long Length => Math.Max(0, file.Length - Start) & -FileCipher.BlockBytes;

        public int ReadAt(long offset, Span<byte> into) => file.ReadAt(Start + offset, into);

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes) => file.WriteAt(Start + offset, bytes);

        public void Append(long offset, ReadOnlySpan<byte> bytes, bool hasLargeRecords = false) =>
            file.Append(Start + offset, bytes, hasLargeRecords);

        public void SetLength(long length) => file.SetLength(Start + FileCipher.Align(length));

        public void Preallocate(long length) => file.Preallocate(Start + FileCipher.Align(length));

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();
    }
}
