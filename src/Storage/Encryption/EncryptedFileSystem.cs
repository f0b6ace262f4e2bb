using System.Security.Cryptography;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Encryption;

/// <summary>Encrypts the content of every file with a <see cref="FileCipher"/>. The names stay as they are.</summary>
public sealed class EncryptedFileSystem(IFileSystem files, EncryptionKey key) : IFileSystem
{
    /// <summary>Only a simulation replaces it, so that its runs can be repeated.</summary>
    public Action<Span<byte>> FillSalt { get; init; } = RandomNumberGenerator.Fill;

    /// <summary>Returns the file system itself if there is no key.</summary>
    public static IFileSystem Over(IFileSystem files, EncryptionKey? key) =>
        key is null ? files : new EncryptedFileSystem(files, key);

    public IFile Create(string path)
    {
        var salt = new byte[EncryptionKey.SaltBytes];
        FillSalt(salt);
        return Wrap(files.Create(path), file => FileCipher.Create(file, key, salt));
    }

    public IFile Open(string path) => Wrap(files.Open(path), file => FileCipher.Open(file, key, mayCreate: false));

    public bool FileExists(string path) => files.FileExists(path);

    public bool DirectoryExists(string path) => files.DirectoryExists(path);

    public IReadOnlyList<string> ListFiles(string directory) => files.ListFiles(directory);

    public void Rename(string from, string to) => files.Rename(from, to);

    public void Delete(string path) => files.Delete(path);

    public void CreateDirectory(string path) => files.CreateDirectory(path);

    public void DeleteDirectory(string path) => files.DeleteDirectory(path);

    public void SyncDirectory(string path) => files.SyncDirectory(path);

    public long AvailableBytes(string directory) => files.AvailableBytes(directory);

    private static EncryptedFile Wrap(IFile file, Func<EncryptedFile.Stored, FileCipher> cipherOf)
    {
        try
        {
            return new EncryptedFile(file, cipherOf(new EncryptedFile.Stored(file)));
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
