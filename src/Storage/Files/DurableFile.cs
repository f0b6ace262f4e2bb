using Microsoft.Win32.SafeHandles;

namespace ShardStore.Storage.Files;

/// <summary>Whole small files that are there completely or not at all: temporary file, sync, rename, sync of the
/// directory.</summary>
public static class DurableFile
{
    public const string TemporarySuffix = ".tmp";

    public static void Write(string path, ReadOnlySpan<byte> bytes)
    {
        string temporary = path + TemporarySuffix;
        using (SafeFileHandle file = File.OpenHandle(temporary, FileMode.Create, FileAccess.Write))
        {
            RandomAccess.Write(file, bytes, 0);
            LibC.SyncFile(file, temporary);
        }
        File.Move(temporary, path, overwrite: true);
        LibC.SyncDirectory(ParentOf(path));
    }

    /// <summary>Replaces less than a sector by as many bytes. That is atomic, and works on a full disk.</summary>
    public static void Overwrite(string path, ReadOnlySpan<byte> bytes)
    {
        using SafeFileHandle file = File.OpenHandle(
            path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite, FileOptions.WriteThrough);
        RandomAccess.Write(file, bytes, 0);
    }

    /// <summary>Like <see cref="Write"/>, for a directory that several processes write to. Only the owner can read the
    /// file. Returns false if it exists and may not be replaced.</summary>
    public static bool Publish(string path, ReadOnlySpan<byte> bytes, bool replaces)
    {
        string temporary = $"{path}.{Guid.NewGuid():N}{TemporarySuffix}";
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            using (FileStream file = new(temporary, options))
            {
                file.Write(bytes);
                LibC.SyncFile(file.SafeFileHandle, temporary);
            }
            if (replaces)
                File.Move(temporary, path, overwrite: true);
            else if (!LibC.TryLink(temporary, path))
                return false;
        }
        finally
        {
            File.Delete(temporary);
        }
        LibC.SyncDirectory(ParentOf(path));
        return true;
    }

    /// <summary>Makes everything durable that a library has written below a directory.</summary>
    public static void SyncTree(string directory)
    {
        foreach (string path in Directory.EnumerateFiles(directory))
        {
            using SafeFileHandle file = File.OpenHandle(path, share: FileShare.ReadWrite);
            LibC.SyncFile(file, path);
        }
        foreach (string path in Directory.EnumerateDirectories(directory))
            SyncTree(path);
        LibC.SyncDirectory(directory);
    }

    /// <summary>Makes the deletions in a directory durable.</summary>
    public static void SyncDirectory(string path) => LibC.SyncDirectory(path);

    /// <summary>Creates a directory and makes its entry durable; its parents must exist.</summary>
    public static void CreateDirectory(string path)
    {
        Directory.CreateDirectory(path);
        LibC.SyncDirectory(ParentOf(path));
    }

    /// <summary>The same with all parents that are missing: without their entries a power cut takes all that is below.
    /// </summary>
    public static void CreateDirectories(string path)
    {
        var missing = new Stack<string>();
        for (string at = Path.GetFullPath(path); !Directory.Exists(at); at = ParentOf(at))
            missing.Push(at);
        while (missing.TryPop(out string? next))
            CreateDirectory(next);
    }

    public static string ParentOf(string path) =>
        Path.GetDirectoryName(Path.GetFullPath(path).TrimEnd(Path.DirectorySeparatorChar))
        ?? throw new ArgumentException($"path {path}: the root directory has no parent");
}
