using System.Buffers;
using System.Security.Cryptography;

namespace ShardStore.Storage.Encryption;

/// <summary>Encrypts one file that is read and written at offsets, with <see cref="XtsAes"/> and a key that is derived
/// from the salt in the file's header. The content is padded with zeros to whole blocks. It is not authenticated, so
/// the layer above must verify its checksums, which also fail if the salt is corrupt. Thread-safe.
/// <code>"SSCRYPT1 AES-XTS" salt:32 zero:4048 ciphertext</code></summary>
internal sealed class FileCipher : IDisposable
{
    /// <summary>A whole page, so that the content keeps its alignment for direct writes and the page cache.</summary>
    public const int HeaderBytes = 4096;

    public const int BlockBytes = XtsAes.BlockBytes;

    private const int SaltAt = 16;
    private const int WriteBytesMax = 256 << 10;

    private readonly byte[] _key = new byte[XtsAes.KeyBytes];

    // Creating a cipher costs more than decrypting a page, so each thread that works on the file leaves its own here.
    private readonly XtsAes?[] _idle = new XtsAes?[Environment.ProcessorCount + 2];

    private FileCipher(EncryptionKey key, ReadOnlySpan<byte> salt) =>
        key.Derive(salt, "shardstore aes-256-xts"u8, _key);

    private static ReadOnlySpan<byte> Magic => "SSCRYPT1 AES-XTS"u8;

    public static bool IsHeader(ReadOnlySpan<byte> bytes) => bytes.StartsWith(Magic);

    public static long Align(long offset) => (offset + BlockBytes - 1) & -BlockBytes;

    /// <summary>Writes the header, which is durable once the file is synced.</summary>
    public static FileCipher Create<TFile>(TFile file, EncryptionKey key, ReadOnlySpan<byte> salt)
        where TFile : IStoredBytes
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        header.Clear();
        Magic.CopyTo(header);
        salt.CopyTo(header[SaltAt..]);
        file.WriteAt(0, header);
        return new FileCipher(key, salt);
    }

    /// <param name="file">The whole file.</param>
    /// <param name="key">The data key.</param>
    /// <param name="mayCreate">A file that is new, or whose header a crash has taken, gets a header.</param>
    public static FileCipher Open<TFile>(TFile file, EncryptionKey key, bool mayCreate) where TFile : IStoredBytes
    {
        var salt = new byte[EncryptionKey.SaltBytes];
        file.ReadAt(SaltAt, salt);
        return mayCreate && !salt.AsSpan().ContainsAnyExcept((byte)0)
            ? Create(file, key, RandomNumberGenerator.GetBytes(salt.Length)) : new FileCipher(key, salt);
    }

    /// <summary>Encrypts whole blocks in place.</summary>
    public void Encrypt(long offset, Span<byte> bytes) => Transform(offset, bytes, encrypts: true);

    /// <summary>Decrypts whole blocks in place.</summary>
    public void Decrypt(long offset, Span<byte> bytes) => Transform(offset, bytes, encrypts: false);

    /// <summary>Returns fewer bytes only at the end of the file.</summary>
    public int Read<TFile>(TFile file, long offset, Span<byte> into) where TFile : IStoredBytes
    {
        var skipped = (int)(offset % BlockBytes);
        var length = (int)Align(skipped + into.Length);
        if (length == into.Length)
            return ReadBlocks(file, offset, into);
        var buffer = ArrayPool<byte>.Shared.Rent(length);
        var read = Math.Clamp(ReadBlocks(file, offset - skipped, buffer.AsSpan(0, length)) - skipped, 0, into.Length);
        buffer.AsSpan(skipped, read).CopyTo(into);
        ArrayPool<byte>.Shared.Return(buffer);
        return read;
    }

    /// <summary>A block that is written in part is encrypted again as a whole, so a crash can corrupt all of it. A
    /// write that follows synced bytes must therefore begin with a block.</summary>
    public void Write<TFile>(TFile file, long offset, ReadOnlySpan<byte> bytes) where TFile : IStoredBytes
    {
        var buffer = ArrayPool<byte>.Shared.Rent(Math.Min(WriteBytesMax, bytes.Length + (2 * BlockBytes)));
        while (!bytes.IsEmpty)
        {
            var skipped = (int)(offset % BlockBytes);
            var (start, count) = (offset - skipped, Math.Min(bytes.Length, WriteBytesMax - skipped));
            var blocks = buffer.AsSpan(0, (int)Align(skipped + count));
            if (skipped > 0)
                ReadOrClear(file, start, blocks[..BlockBytes]);
            if (skipped + count < blocks.Length)
                ReadOrClear(file, start + blocks.Length - BlockBytes, blocks[^BlockBytes..]);
            bytes[..count].CopyTo(blocks[skipped..]);
            Encrypt(start, blocks);
            file.WriteAt(HeaderBytes + start, blocks);
            bytes = bytes[count..];
            offset += count;
        }
        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>Frees the idle ciphers. They are created again if the file is used further.</summary>
    public void Dispose()
    {
        for (var i = 0; i < _idle.Length; i++)
            Interlocked.Exchange(ref _idle[i], null)?.Dispose();
    }

    private void ReadOrClear<TFile>(TFile file, long offset, Span<byte> block) where TFile : IStoredBytes =>
        block[ReadBlocks(file, offset, block)..].Clear();

    private int ReadBlocks<TFile>(TFile file, long offset, Span<byte> into) where TFile : IStoredBytes
    {
        var read = file.ReadAt(HeaderBytes + offset, into) & -BlockBytes;
        Transform(offset, into[..read], encrypts: false);
        return read;
    }

    private void Transform(long offset, Span<byte> bytes, bool encrypts)
    {
        XtsAes? cipher = null;
        for (var i = 0; i < _idle.Length && cipher is null; i++)
            cipher = Interlocked.Exchange(ref _idle[i], null);
        cipher ??= new XtsAes(_key);
        cipher.Transform(offset, bytes, encrypts);
        for (var i = 0; i < _idle.Length; i++)
        {
            if (Interlocked.CompareExchange(ref _idle[i], cipher, null) is null)
                return;
        }
        cipher.Dispose();
    }
}

/// <summary>A file as the disk has it.</summary>
internal interface IStoredBytes
{
    /// <summary>Returns fewer bytes only at the end of the file.</summary>
    int ReadAt(long offset, Span<byte> into);

    void WriteAt(long offset, ReadOnlySpan<byte> bytes);
}
