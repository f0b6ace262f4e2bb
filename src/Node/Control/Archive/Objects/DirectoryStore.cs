using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Archive.Objects;

/// <summary>Keeps objects as files in a directory that all nodes mount.</summary>
internal sealed class DirectoryStore(string root) : IObjectStore
{
    /// <summary>A node's data may be on the same file system, so a twentieth of it stays free, up to this
    /// limit.</summary>
    private const long ReserveBytesMax = 2L << 30;

    private const int ReadOnlyFileSystem = 30; // Linux: EROFS

    public Task<byte[]?> ReadAsync(string name, CancellationToken stop) => RunAsync("read", name, Read, stop);

    public Task WriteAsync(string name, ArraySegment<byte> bytes, CancellationToken stop) => RunAsync(
        "write", name,
        path =>
        {
            // Retention must still be able to replace the catalog, in order to free space.
            if (!File.Exists(path))
                RequireRoom(bytes.Count);
            return Publish(path, bytes, replaces: true);
        },
        stop);

    public Task<bool> TryCreateAsync(string name, ArraySegment<byte> bytes, CancellationToken stop) =>
        RunAsync("write", name, path => Publish(path, bytes, replaces: false), stop);

    public Task<List<string>> ListBeforeAsync(string limit, CancellationToken stop) => RunAsync(
        "list", Path.GetDirectoryName(limit)!,
        path => (Directory.Exists(path) ? Directory.EnumerateFiles(path) : [])
            .Select(file => Path.GetRelativePath(root, file))
            .Where(name => string.CompareOrdinal(name, limit) < 0).ToList(),
        stop);

    public Task DeleteAsync(string name, CancellationToken stop) => RunAsync(
        "delete", name,
        path =>
        {
            File.Delete(path);
            return true;
        },
        stop);

    public void Dispose()
    {
    }

    private static byte[]? Read(string path)
    {
        try
        {
            ObjectCodec.CheckLength(new FileInfo(path).Length);
            return File.ReadAllBytes(path);
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private static bool Publish(string path, ArraySegment<byte> bytes, bool replaces)
    {
        DurableFile.CreateDirectories(DurableFile.ParentOf(path));
        return DurableFile.Publish(path, bytes, replaces);
    }

    private void RequireRoom(long bytes)
    {
        var drive = new DriveInfo(root);
        if (drive.AvailableFreeSpace - bytes < Math.Min(drive.TotalSize / 20, ReserveBytesMax))
            throw new IOException($"the file system is nearly full ({drive.AvailableFreeSpace >> 20} MiB are free)");
    }

    /// <summary>A network file system can block indefinitely, which must not keep the node from stopping.</summary>
    private async Task<T> RunAsync<T>(string verb, string name, Func<string, T> work, CancellationToken stop)
    {
        var path = Path.Combine(root, name);
        try
        {
            return await Task.Run(() => work(path), stop).WaitAsync(stop);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FatalStorageException)
        {
            var advice = failure.GetBaseException().HResult == ReadOnlyFileSystem
                ? "; under systemd, add the directory to the unit's ReadWritePaths" : "";
            throw new RepositoryException($"cannot {verb} {path}: {failure.Message}{advice}", failure);
        }
    }
}
