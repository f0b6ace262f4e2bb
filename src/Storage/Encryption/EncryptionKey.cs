using System.Security.Cryptography;
using System.Text;

namespace ShardStore.Storage.Encryption;

/// <summary>A random key of 256 bits. It never encrypts anything itself: every file and every message gets a key of its
/// own, which HKDF-SHA256 derives from this one and a random salt. Thread-safe.
/// <para>A message is encrypted and authenticated with AES-256-GCM. Its nonce is constant, because its key is used only
/// once.</para>
/// <code>"SSCRYPT1" salt:32 ciphertext tag:16</code></summary>
public sealed class EncryptionKey
{
    public const int Bytes = 32;
    public const int SaltBytes = 32;

    /// <summary>How much longer a message is than its content.</summary>
    public const int OverheadBytes = CiphertextAt + TagBytes;

    private const int SaltAt = 8;
    private const int CiphertextAt = SaltAt + SaltBytes;
    private const int TagBytes = 16;
    private const int IdBytes = 8;

    private static readonly byte[] s_nonce = new byte[12];

    private readonly byte[] _secret;

    public EncryptionKey(ReadOnlySpan<byte> secret)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(secret.Length, Bytes);
        _secret = secret.ToArray();
        Span<byte> id = stackalloc byte[IdBytes];
        Derive([], "shardstore key id"u8, id);
        Id = Convert.ToHexStringLower(id);
    }

    /// <summary>Names the key without revealing it.</summary>
    public string Id { get; }

    private static ReadOnlySpan<byte> Magic => "SSCRYPT1"u8;

    public static EncryptionKey Generate() => new(RandomNumberGenerator.GetBytes(Bytes));

    public static bool IsMessage(ReadOnlySpan<byte> bytes) => bytes.StartsWith(Magic);

    /// <param name="name">Is authenticated but not stored, so that one message cannot take the place of another.
    /// </param>
    /// <param name="content">The plaintext.</param>
    public byte[] Encrypt(string name, ReadOnlySpan<byte> content)
    {
        var message = new byte[OverheadBytes + content.Length];
        Magic.CopyTo(message);
        RandomNumberGenerator.Fill(message.AsSpan(SaltAt, SaltBytes));
        using var cipher = CipherOf(message);
        cipher.Encrypt(
            s_nonce, content, message.AsSpan(CiphertextAt..^TagBytes), message.AsSpan(^TagBytes),
            Encoding.UTF8.GetBytes(name));
        return message;
    }

    /// <summary>Returns null if the message was altered, or has another name or key.</summary>
    public byte[]? TryDecrypt(string name, ReadOnlySpan<byte> message)
    {
        if (message.Length < OverheadBytes || !IsMessage(message))
            return null;
        var content = new byte[message.Length - OverheadBytes];
        using var cipher = CipherOf(message);
        try
        {
            cipher.Decrypt(
                s_nonce, message[CiphertextAt..^TagBytes], message[^TagBytes..], content, Encoding.UTF8.GetBytes(name));
            return content;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    public byte[] Wrap(EncryptionKey dataKey) => Encrypt("data key", dataKey._secret);

    public EncryptionKey? TryUnwrap(ReadOnlySpan<byte> wrapped) =>
        TryDecrypt("data key", wrapped) is { Length: Bytes } secret ? new EncryptionKey(secret) : null;

    internal void Derive(ReadOnlySpan<byte> salt, ReadOnlySpan<byte> purpose, Span<byte> into) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, _secret, into, salt, purpose);

    private AesGcm CipherOf(ReadOnlySpan<byte> message)
    {
        Span<byte> key = stackalloc byte[Bytes];
        Derive(message.Slice(SaltAt, SaltBytes), "shardstore aes-256-gcm"u8, key);
        AesGcm cipher = new(key, TagBytes);
        CryptographicOperations.ZeroMemory(key);
        return cipher;
    }
}
