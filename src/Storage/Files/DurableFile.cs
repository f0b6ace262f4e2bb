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
