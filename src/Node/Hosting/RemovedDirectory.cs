using System.Text;
using ShardStore.Storage.Files;
using ShardStore.Storage.Identity;

namespace ShardStore.Node.Hosting;

/// <summary>Deletes the data of a removed node, and nothing else in its directory. The file "removing" holds the disk
/// id from before the first deletion, so that the next start can finish the work. It is then renamed to "removed",
/// which only prevents a start, so files that an operator restores there later are safe. The identity stays, because
/// an empty directory would join the cluster again, or bootstrap another one.</summary>
internal sealed class RemovedDirectory(NodeOptions options, NodeDirectory directory)
{
    private static readonly string[] s_directories = ["log", "shards", "order"];

    private static readonly string[] s_files =
        ["peer-secret", "applied-users", "applied-options", "older-nodes", "origin", "recovery", "dump.rdb"];

    private string BegunPath => PathOf("removing");

    private string FinishedPath => PathOf("removed");

    /// <summary>Records the decision to delete the data.</summary>
    public void Begin() => DurableFile.Write(BegunPath, Encoding.UTF8.GetBytes(directory.Identity!.DiskId));

    /// <summary>Does nothing unless the deletion has begun. The node's files must be closed.</summary>
    public void Finish()
    {
        if (!IsMarked(BegunPath))
            return;
        foreach (var name in s_directories.Where(name => Directory.Exists(PathOf(name))))
            Empty(new DirectoryInfo(PathOf(name)));
        foreach (var file in new DirectoryInfo(options.Dir).GetFiles().Where(IsOwn))
            file.Delete();
        // Without the data key, the freed blocks of an encrypted directory cannot be read either.
        directory.SetKey(null);
        DurableFile.SyncDirectory(options.Dir);
        File.Move(BegunPath, FinishedPath, overwrite: true);
        DurableFile.SyncDirectory(options.Dir);
    }

    /// <exception cref="IOException">The data has been deleted.</exception>
    public void RequireData()
    {
        if (IsMarked(FinishedPath))
        {
            throw new IOException($"data directory {options.Dir}: {directory.Identity!.NodeName} was removed from this "
                + "cluster, and its data was deleted; to rejoin, start it with --join-existing and either --rejoin or "
                + $"an empty --dir. If you have restored its files since, delete {FinishedPath}");
        }
    }

    /// <summary>The directory itself stays, because it may be a mount point or a link to another disk.</summary>
    private static void Empty(DirectoryInfo owned)
    {
        foreach (var entry in owned.GetFileSystemInfos().Where(entry => entry.Name != "lost+found"))
        {
            if (entry is DirectoryInfo { LinkTarget: null } child)
                child.Delete(recursive: true);
            else
                File.Delete(entry.FullName);
        }
        DurableFile.SyncDirectory(owned.FullName);
    }

    /// <summary>Includes the temporary files that a crash has left.</summary>
    private bool IsOwn(FileInfo file) => s_files.Select(PathOf).Append(options.RedisServer?.SavePath).OfType<string>()
        .Select(Path.GetFullPath).Any(path => file.FullName == path
            || (file.FullName.StartsWith(path + ".", StringComparison.Ordinal)
                && file.Extension == DurableFile.TemporarySuffix));

    private bool IsMarked(string path) => directory.Identity is { DiskId.Length: > 0 } identity && File.Exists(path)
        && File.ReadAllText(path) == identity.DiskId;

    private string PathOf(string name) => Path.Combine(options.Dir, name);
}
