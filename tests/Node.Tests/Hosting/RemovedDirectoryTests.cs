using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Tests.Admin;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Identity;
using ShardStore.Tests.Nodes;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>Which rejection makes a node delete its data, and which files that covers.</summary>
public sealed class RemovedDirectoryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
    private readonly NodeFailures _failures = new();

    private NodeOptions Options => TestCluster.OptionsOf("n1", _folder);

    public static string[] FilesIn(string directory) =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(directory, path)).Order(StringComparer.Ordinal),
    ];

    public void Dispose()
    {
        Directory.Delete(_folder, recursive: true);
        _failures.Dispose();
    }

    [Theory]
    [InlineData("disk", false, false, true)]
    [InlineData("disk", true, false, false)]
    [InlineData("disk", false, true, false)]
    [InlineData("of another cluster", false, false, false)]
    [InlineData("", false, false, false)]
    public void Only_the_drained_disk_itself_is_deleted(string recorded, bool isLost, bool isReplaced, bool deletes)
    {
        var record = new NodeRecord(3, "n3", "", "", 0, 0, 0, "", 1, Draining: true)
        {
            DiskId = recorded,
            IsLost = isLost,
            IsReplaced = isReplaced,
        };

        var refusal = new PeerGreeting(3, "n3", "c1", "disk")
            .Refusal(new PeerGreeting(1, "n1", "c1", "other"), expected: null, Members.RecordOfRemoved(record));

        Assert.NotNull(refusal);
        Assert.Equal(deletes, refusal == PeerGreeting.DrainedRefusal("n3"));
    }

    [Fact]
    public async Task The_next_start_finishes_the_deletion_and_spares_foreign_and_restored_files()
    {
        using (var directory = NodeDirectory.Open(_folder))
        {
            directory.Bind(new NodeIdentity("c1", "n1", 1));
            directory.SetKey(new WrappedKey("master", "key", IsConverting: false));
            new RemovedDirectory(Options, directory).Begin();
        }
        Create("log/1", "shards/1/log.0", "order/log/data/0", "peer-secret", "applied-users.1f.tmp", "dump.rdb");
        Create("dump.rdb.tmp", "dump.rdb.bak", "backups/monday", "notes.tmp");
        Directory.CreateSymbolicLink(Path.Combine(_folder, "shards", "link"), Path.Combine(_folder, "backups"));

        await AssertRefusedAsync();
        Assert.Equal(["backups/monday", "dump.rdb.bak", "identity", "lock", "notes.tmp", "removed"], FilesIn(_folder));

        Create("log/restored");
        await AssertRefusedAsync();
        Assert.Contains("log/restored", FilesIn(_folder));
    }

    [Fact]
    public void The_mark_of_another_disk_deletes_nothing()
    {
        using var directory = NodeDirectory.Open(_folder);
        directory.Bind(new NodeIdentity("c1", "n1", 1));
        Create("removing", "log/1");

        new RemovedDirectory(Options, directory).Finish();

        Assert.Contains("log/1", FilesIn(_folder));
    }

    private async Task AssertRefusedAsync()
    {
        var failure = await Assert.ThrowsAsync<IOException>(
            () => NodeRuntime.StartAsync(Options, _failures.Environment));
        Assert.Contains("n1 was removed from this cluster, and its data was deleted", failure.Message);
    }

    private void Create(params string[] names)
    {
        foreach (var file in names.Select(name => new FileInfo(Path.Combine(_folder, name))))
        {
            file.Directory!.Create();
            File.WriteAllText(file.FullName, "secret");
        }
    }
}
