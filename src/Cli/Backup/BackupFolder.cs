using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Identity;

namespace ShardStore.Cli.Backup;

/// <summary>The directory of a backup. What is in it counts only when backup.json names it.</summary>
internal sealed class BackupFolder : IDisposable
{
    private const string ShardFiles = "shard-*.ssb";
    private const string TemporarySuffix = ".tmp";
    private const long ManifestBytesMax = 64 << 20;
    private static readonly DiskFileSystem Disk = DiskFileSystem.Instance;
    private readonly DirectoryLock _lock;

    private BackupFolder(string path, DirectoryLock held, BackupManifest? previous)
    {
        Path = path;
        _lock = held;
        Previous = previous;
    }

    public string Path { get; }

    /// <summary>Null unless the backup is encrypted.</summary>
    public EncryptionKey? Key { get; private init; }

    /// <summary>The backup that is there already; null for none.</summary>
    public BackupManifest? Previous { get; }

    /// <summary>The key file has the same format as that of a continuous backup, so one can serve both.</summary>
    public static EncryptionKey? ReadKey(string? keyFile) => keyFile is null ? null : new(ObjectCodec.ReadKey(keyFile));

    /// <summary>For one process at a time. Makes the directory when it does not exist; refuses one with other things in
    /// it, since files are deleted here.</summary>
    public static BackupFolder OpenToWrite(string path, EncryptionKey? key = null)
    {
        if (File.Exists(path))
            throw new BackupException($"--to '{path}': is a file; specify a directory");
        var parent = System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(path).TrimEnd('/'));
        if (!Directory.Exists(path) && parent is not null)
        {
            Disk.CreateDirectory(path);
            Disk.SyncDirectory(parent);
        }
        var held = DirectoryLock.Take(path);
        try
        {
            var strangers = Disk.ListFiles(path).Where(name => !IsOurs(name))
                .Concat(Directory.GetDirectories(path).Select(System.IO.Path.GetFileName)).ToArray();
            if (strangers.Length > 0)
            {
                throw new BackupException($"--to '{path}': contains other files ({strangers[0]}); use an empty "
                    + "directory, or one with a backup of the same cluster");
            }
            var isThere = File.Exists(System.IO.Path.Combine(path, BackupManifest.FileName));
            return new BackupFolder(path, held, isThere ? ReadManifest(path, key) : null) { Key = key };
        }
        catch
        {
            // Nobody else would give the lock back.
            held.Dispose();
            throw;
        }
    }

    /// <summary>What a directory holds, to restore from it.</summary>
    public static BackupManifest OpenToRead(string path, EncryptionKey? key = null)
    {
        if (File.Exists(path))
            throw new BackupException($"--from '{path}': is a file; specify a backup directory");
        if (!Directory.Exists(path))
            throw new BackupException($"--from '{path}': does not exist; specify a backup directory");
        if (!File.Exists(System.IO.Path.Combine(path, BackupManifest.FileName)))
        {
            var what = Directory.EnumerateFileSystemEntries(path).Any() ? "has no backup.json" : "is empty";
            throw new BackupException($"--from '{path}': {what}, so it is not a complete backup");
        }
        return ReadManifest(path, key);
    }

    public string PathOf(string file) => System.IO.Path.Combine(Path, file);

    /// <summary>A file to fill; it gets its name when it is whole.</summary>
    public BackupFile NewFile(int shard)
    {
        var temporary = PathOf($"shard-{shard:d4}.ssb{TemporarySuffix}");
        if (Disk.FileExists(temporary))
            Disk.Delete(temporary);
        return new BackupFile(Disk.Create(temporary), Key);
    }

    /// <summary>Must precede <see cref="Commit"/>. Only the owner can read the file, as it holds password hashes.
    /// </summary>
    public void WriteMetadata(BackupManifest manifest, BackupMetadata metadata)
    {
        Write(BackupMetadata.FileNameOf(manifest), metadata with { ChangeStreams = null });
        if (metadata.ChangeStreams is not null)
            Write(BackupMetadata.StreamsFileNameOf(manifest), metadata);
        Disk.SyncDirectory(Path);

        void Write(string name, BackupMetadata content)
        {
            using var file = NewTemporary(PathOf(name));
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(file.Path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            file.WriteAt(0, WholeFiles.Encode(name, content.Write(), Key));
            file.Sync();
        }
    }

    /// <summary>Makes the new backup the one that counts, then deletes what belongs to none. Returns how many files
    /// of earlier backups went.</summary>
    public int Commit(BackupManifest manifest)
    {
        var path = PathOf(BackupManifest.FileName);
        using (var file = NewTemporary(path + TemporarySuffix))
        {
            file.WriteAt(0, manifest.WriteFile());
            file.Sync();
        }
        Disk.Rename(path + TemporarySuffix, path);
        Disk.SyncDirectory(Path);
        var kept = manifest.Shards.Select(shard => shard.File).ToHashSet();
        var outdated = Directory.GetFiles(Path, ShardFiles).Where(
            file => !kept.Contains(System.IO.Path.GetFileName(file))).ToArray();
        foreach (var file in outdated.Concat(Directory.GetFiles(Path, ShardFiles + TemporarySuffix)))
            File.Delete(file);
        foreach (var file in Directory.GetFiles(Path, BackupMetadata.FilePattern))
        {
            if (!BackupMetadata.FileNamesOf(manifest).Contains(System.IO.Path.GetFileName(file)))
                File.Delete(file);
        }
        return outdated.Length;
    }

    public void Dispose() => _lock.Dispose();

    private static IFile NewTemporary(string path)
    {
        if (Disk.FileExists(path))
            Disk.Delete(path);
        return Disk.Create(path);
    }

    private static bool IsOurs(string name) =>
        name is "lock" or BackupManifest.FileName or BackupManifest.FileName + TemporarySuffix
        || System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(BackupMetadata.FilePattern, name)
        || System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(ShardFiles, name)
        || System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(ShardFiles + TemporarySuffix, name);

    private static BackupManifest ReadManifest(string path, EncryptionKey? key)
    {
        var file = System.IO.Path.Combine(path, BackupManifest.FileName);
        var length = new FileInfo(file).Length;
        if (length > ManifestBytesMax)
            throw new BackupException($"{file}: {length} bytes; the limit is {ManifestBytesMax}");
        return BackupManifest.Read(file, File.ReadAllBytes(file), key);
    }
}
