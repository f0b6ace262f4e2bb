using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Node.Control.Archive.Objects;

/// <summary>Compresses, checks and optionally encrypts the objects of a repository. The checksum and the authentication
/// tag cover the object's name, so no object can be renamed. Each object has its own AES-256-GCM key, which
/// is derived from the repository's key and a random salt. After a <see cref="KeyRotation"/>, the object "keys/ID" has
/// the earlier keys, one after the other.
/// <code>crc:4 "SSAR" version:1 flags:1 content-length:4 [key-id:8 salt:16 tag:16] payload</code></summary>
internal sealed class ObjectCodec(byte[]? key)
{
    private const byte Version = 1;
    private const int BytesMax = 64 << 20;
    private const byte FlagCompressed = 1;
    private const byte FlagEncrypted = 2;
    private const int RevisionAt = 8;
    private const int FlagsAt = 9;
    private const int LengthAt = 10;
    private const int KeyIdAt = 14;
    private const int SaltAt = 22;
    private const int TagAt = 38;
    private const int CiphertextAt = 54;
    private const int KeyBytes = 32;
    private const int KeyFileBytesMax = 4096;

    /// <summary>A constant nonce is safe because no key is used twice.</summary>
    private static readonly byte[] s_nonce = new byte[12];

    private volatile byte[][] _earlierKeys = [];

    public string EarlierKeysName => $"keys/{Convert.ToHexStringLower(IdOf(key!))}";

    private static ReadOnlySpan<byte> Magic => "SSAR"u8;

    private int PayloadAt => key is null ? KeyIdAt : CiphertextAt;

    /// <summary>A byte order mark and surrounding white space are ignored, because editors add them.</summary>
    public static byte[] ReadKey(string path)
    {
        var buffer = new byte[KeyFileBytesMax + 1];
        try
        {
            using var file = File.OpenRead(path);
            var bytes = buffer.AsSpan(0, file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false));
            var text = bytes.StartsWith(Encoding.UTF8.Preamble) ? bytes[Encoding.UTF8.Preamble.Length..] : bytes;
            text = text[Ascii.Trim(text)];
            if (bytes.Length is >= KeyBytes and <= KeyFileBytesMax && text.Length >= KeyBytes / 2)
                return HKDF.Extract(HashAlgorithmName.SHA256, text.ToArray());
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RepositoryException($"cannot read the key file {path}: {failure.Message}", failure);
        }
        throw new RepositoryException($"the key file {path} must contain {KeyBytes} to {KeyFileBytesMax} random bytes; "
            + "create one with `openssl rand -base64 32`");
    }

    public static void CheckLength(long bytes)
    {
        if (bytes is < 0 or > BytesMax)
            throw new IOException($"an object has {bytes} bytes, but the limit is {BytesMax}");
    }

    public static int EncodedBytesMax(int contentBytes) => CiphertextAt + contentBytes;

    /// <summary>Returns the number of bytes written.</summary>
    public int Encode(string name, ReadOnlySpan<byte> content, Span<byte> into)
    {
        CheckLength(EncodedBytesMax(content.Length));
        var packedBytes = Lz4Block.Compress(content, into.Slice(PayloadAt, content.Length));
        if (packedBytes == 0)
            content.CopyTo(into[PayloadAt..]);
        var bytes = into[..(PayloadAt + (packedBytes > 0 ? packedBytes : content.Length))];
        Magic.CopyTo(bytes[sizeof(uint)..]);
        bytes[RevisionAt] = Version;
        bytes[FlagsAt] = (byte)((packedBytes > 0 ? FlagCompressed : 0) | (key is null ? 0 : FlagEncrypted));
        BinaryPrimitives.WriteInt32LittleEndian(bytes[LengthAt..], content.Length);
        if (key is not null)
        {
            IdOf(key).CopyTo(bytes[KeyIdAt..]);
            RandomNumberGenerator.Fill(bytes[SaltAt..TagAt]);
            using var cipher = CipherOf(bytes, key);
            var payload = bytes[CiphertextAt..];
            cipher.Encrypt(s_nonce, payload, payload, bytes[TagAt..CiphertextAt], Authenticated(name, bytes));
        }
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, ChecksumOf(name, bytes));
        return bytes.Length;
    }

    /// <summary>Like <see cref="Decode"/>, but first fetches the earlier keys if the object needs one.</summary>
    public async Task<byte[]> DecodeAsync(string name, byte[] bytes, IObjectStore objects, CancellationToken stop)
    {
        if (key is not null && bytes.Length >= CiphertextAt && (bytes[FlagsAt] & FlagEncrypted) != 0
            && KeyOf(bytes) is null)
            await LoadEarlierKeysAsync(objects, stop);
        return Decode(name, bytes);
    }

    /// <summary>Returns the object that gives a successor this key and all earlier ones, or null if the successor's key
    /// is one of them.</summary>
    public async Task<byte[]?> EncodeKeysForAsync(ObjectCodec successor, IObjectStore objects, CancellationToken stop)
    {
        await LoadEarlierKeysAsync(objects, stop);
        if (_earlierKeys.Any(earlier => new ObjectCodec(earlier).EarlierKeysName == successor.EarlierKeysName))
            return null;
        byte[] content = [.. key!, .. _earlierKeys.SelectMany(earlier => earlier)];
        var bytes = new byte[EncodedBytesMax(content.Length)];
        return bytes[..successor.Encode(successor.EarlierKeysName, content, bytes)];
    }

    /// <summary>Overwrites <paramref name="bytes"/> if they are encrypted.</summary>
    /// <exception cref="InvalidDataException">The message continues a sentence about the object.</exception>
    public byte[] Decode(string name, Span<byte> bytes)
    {
        if (bytes.Length < KeyIdAt || !bytes[sizeof(uint)..].StartsWith(Magic)
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != ChecksumOf(name, bytes))
            throw new InvalidDataException("is corrupt: it was truncated or altered, and its checksum does not match");
        if (bytes[RevisionAt] != Version)
            throw new InvalidDataException($"has format {bytes[RevisionAt]}, but this release reads format {Version}");
        if ((bytes[FlagsAt] & FlagEncrypted) != 0)
            Decrypt(name, bytes);
        else if (key is not null)
            throw new InvalidDataException("is not encrypted, although --key-file was given");
        if ((bytes[FlagsAt] & FlagCompressed) == 0)
            return bytes[PayloadAt..].ToArray();
        var content = new byte[Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(bytes[LengthAt..]), 0, BytesMax)];
        return Lz4Block.Decompress(bytes[PayloadAt..], content) == content.Length
            ? content : throw new InvalidDataException("is corrupt: it cannot be decompressed");
    }

    private static uint ChecksumOf(string name, ReadOnlySpan<byte> bytes) =>
        Crc32C.Compute(bytes[sizeof(uint)..], Crc32C.Compute(Encoding.UTF8.GetBytes(name)));

    private static byte[] Authenticated(string name, ReadOnlySpan<byte> bytes) =>
        [.. bytes[sizeof(uint)..TagAt], .. Encoding.UTF8.GetBytes(name)];

    private void Decrypt(string name, Span<byte> bytes)
    {
        if (key is null)
            throw new InvalidDataException("is encrypted; pass the repository's key with --key-file");
        if (bytes.Length < CiphertextAt || KeyOf(bytes) is not { } used)
        {
            throw new InvalidDataException("was encrypted with a different key than the one in --key-file; after a "
                + "rotation, use the newest key");
        }
        try
        {
            using var cipher = CipherOf(bytes, used);
            var payload = bytes[CiphertextAt..];
            cipher.Decrypt(s_nonce, payload, bytes[TagAt..CiphertextAt], payload, Authenticated(name, bytes));
        }
        catch (AuthenticationTagMismatchException failure)
        {
            throw new InvalidDataException("was altered: its authentication tag does not match", failure);
        }
    }

    private byte[]? KeyOf(ReadOnlySpan<byte> bytes)
    {
        var id = bytes[KeyIdAt..SaltAt].ToArray();
        return _earlierKeys.Prepend(key!).FirstOrDefault(each => IdOf(each).SequenceEqual(id));
    }

    private async Task LoadEarlierKeysAsync(IObjectStore objects, CancellationToken stop)
    {
        try
        {
            if (await objects.ReadAsync(EarlierKeysName, stop) is { } bytes)
                _earlierKeys = [.. Decode(EarlierKeysName, bytes).Chunk(KeyBytes)];
        }
        catch (InvalidDataException failure)
        {
            throw new InvalidDataException($"needs the object {EarlierKeysName}, which {failure.Message}", failure);
        }
    }

    private static AesGcm CipherOf(ReadOnlySpan<byte> bytes, byte[] secret) =>
        new(Derive(secret, bytes[SaltAt..TagAt]), CiphertextAt - TagAt);

    private static byte[] IdOf(byte[] secret) => Derive(secret, "key id"u8)[..(SaltAt - KeyIdAt)];

    private static byte[] Derive(byte[] secret, ReadOnlySpan<byte> purpose) =>
        HKDF.Expand(HashAlgorithmName.SHA256, secret, KeyBytes, purpose.ToArray());
}
