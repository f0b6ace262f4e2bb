using System.Collections.Concurrent;
using ShardStore.Storage.Files;
using ShardStore.Storage.Identity;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class DirectoryRemoverTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly TemporaryDirectory _root = new();
    private readonly ConcurrentDictionary<string, bool> _open = new();

    public void Dispose() => _root.Dispose();

    [Fact]
    public void A_directory_with_open_files_on_nfs_frees_its_name_at_once_and_is_removed_later()
    {
        var remover = new DirectoryRemover(UnlinkLikeNfs);
        _open["log.1"] = true;
        var store = Create("store", "manifest", "generation/log.0", "generation/log.1");

        remover.Remove(store);

        Assert.False(Directory.Exists(store));
        Assert.Equal([".nfslog.1"], Directory.GetFiles(_root.Path, "*", SearchOption.AllDirectories)
            .Select(Path.GetFileName));
        Directory.CreateDirectory(store);
        _open.Clear();
        Assert.True(SpinWait.SpinUntil(() =>
        {
            remover.Remove(Create("other", "file"));
            return Directory.GetFileSystemEntries(_root.Path).SequenceEqual([store]);
        }, Deadline));
    }

    [Fact]
    public void A_link_to_a_directory_is_not_followed()
    {
        var (store, kept) = (Create("store", "file"), Create("kept", "file"));
        Directory.CreateSymbolicLink(Path.Combine(store, "link"), kept);

        DiskFileSystem.Instance.DeleteDirectory(store);

        Assert.False(Directory.Exists(store));
        Assert.Single(Directory.GetFiles(kept));
    }

    [Fact]
    public void Leftovers_are_not_mistaken_for_foreign_files()
    {
        var path = Create("node", ".nfs0001", ".deleted-1/.nfs0002");

        using var directory = NodeDirectory.Open(path);

        Assert.Equal(["lock"], DiskFileSystem.Instance.ListFiles(path));
    }

    [Fact]
    public void Opening_a_store_removes_its_leftovers()
    {
        var path = Create("store", ".deleted-1/.nfs0001");

        using var store = new FasterStoreEngine().Open(path, out _);

        Assert.True(SpinWait.SpinUntil(() => !Directory.Exists(Path.Combine(path, ".deleted-1")), Deadline));
    }

    private string Create(string name, params string[] files)
    {
        foreach (var path in files.Select(file => Path.Combine(_root.Path, name, file)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "data");
        }
        return Path.Combine(_root.Path, name);
    }

    /// <summary>The client of NFS renames a file that is open, and fails with EBUSY for the new name.</summary>
    private void UnlinkLikeNfs(string path)
    {
        var name = Path.GetFileName(path);
        if (_open.ContainsKey(name))
            File.Move(path, Path.Combine(Path.GetDirectoryName(path)!, ".nfs" + name));
        else if (name.StartsWith(".nfs", StringComparison.Ordinal) && _open.ContainsKey(name[4..]))
            throw new IOException("Device or resource busy");
        else
            File.Delete(path);
    }
}
