namespace ShardStore.Storage.Encryption;

/// <summary>A file that is only ever written as a whole is one message of its <see cref="EncryptionKey"/>, named like
/// the file. Without a key, it holds its content as it is.</summary>
public static class WholeFiles
{
    public static byte[] Encode(string path, byte[] content, EncryptionKey? key) =>
        key?.Encrypt(Path.GetFileName(path), content) ?? content;

    /// <summary>Returns null if the file is corrupt.</summary>
    public static byte[]? TryDecode(string path, byte[] stored, EncryptionKey? key) =>
        key is null ? stored : key.TryDecrypt(Path.GetFileName(path), stored);

    public static byte[] Decode(string path, byte[] stored, EncryptionKey? key) =>
        TryDecode(path, stored, key) ?? throw new StorageCorruptException(path, 0, "a valid authentication tag");
}
