using System.Security.Cryptography;
using ShardStore.Node.Shards.Backup;
using ShardStore.Storage;
using ShardStore.Storage.Encryption;

namespace ShardStore.Cli.Backup;

/// <summary>Files of a backup, read back.</summary>
internal static class StoredBackup
{
    private const int ReadAheadBytes = 1 << 20;

    /// <summary>A file as a stream of a backup.</summary>
    public static Stream Open(string path, EncryptionKey? key)
    {
        try
        {
            var file = new FileStream(path, new FileStreamOptions
            {
                Mode = FileMode.Open,
                Access = FileAccess.Read,
                Share = FileShare.Read,
                BufferSize = ReadAheadBytes,
            });
            return key is null ? file : new EncryptedShardFile(file, key);
        }
        catch (FileNotFoundException missing)
        {
            throw new BackupException($"{path}: is missing, but backup.json lists it", missing);
        }
    }

    /// <summary>Also checks the file's size.</summary>
    public static Stream Open(string path, BackedShard shard, EncryptionKey? key)
    {
        var file = Open(path, key);
        if (file.Length is var length && length == shard.FileBytes)
            return file;
        file.Dispose();
        throw new StorageCorruptException(path, length, $"a file of {shard.FileBytes} bytes");
    }

    /// <summary>Reads the whole file and compares it with what backup.json says of it; throws where they differ.
    /// </summary>
    public static async Task CheckAsync(
        string path, (BackupManifest Manifest, BackedShard Shard) expected, Action<int> passed, CancellationToken stop)
    {
        var shard = expected.Shard;
        await using var file = Open(path, shard, expected.Manifest.Key);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var reader = new BackupReader(file, path) { Tap = bytes => hash.AppendData(bytes.Span) };
        var head = await BackupCheck.RunAsync(
            reader, _ => { },
            bytes =>
            {
                passed(bytes);
                return ValueTask.CompletedTask;
            },
            stop);
        var sha256 = Convert.ToHexStringLower(hash.GetHashAndReset());
        var clusterId = expected.Manifest.ClusterId;
        if (!IsAsExpected(head, file.Length, sha256, expected))
        {
            throw new StorageCorruptException(path, 0, $"shard {shard.Shard} of cluster {clusterId} at index "
                + $"{shard.Index} with SHA-256 {shard.Sha256}, as backup.json says; found shard {head.Shard} of "
                + $"{head.ClusterId} at {head.Index} with {sha256}");
        }
    }

    /// <summary>The same check for a caller that unpacks the file anyway, which verifies its chunks. They are decoded
    /// here only to find the place of a difference.</summary>
    public static async Task CheckSumAsync(
        string path, (BackupManifest Manifest, BackedShard Shard) expected, CancellationToken stop)
    {
        await using (var file = Open(path, expected.Shard, expected.Manifest.Key))
        {
            var sha256 = Convert.ToHexStringLower(await SHA256.HashDataAsync(file, stop));
            file.Position = 0;
            using var reader = new BackupReader(file, path);
            if (IsAsExpected(await reader.ReadHeadAsync(stop), file.Length, sha256, expected))
                return;
        }
        await CheckAsync(path, expected, _ => { }, stop);
    }

    private static bool IsAsExpected(
        BackupHead head, long fileBytes, string sha256, (BackupManifest Manifest, BackedShard Shard) expected)
    {
        var found = BackedShard.Of(head, expected.Shard.File, fileBytes, sha256);
        return found with { ConfirmedIndex = expected.Shard.ConfirmedIndex } == expected.Shard
            && head.ClusterId == expected.Manifest.ClusterId;
    }
}
