using System.Buffers.Binary;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Tests.Archive;

public sealed class RepositoryObjectTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void No_byte_of_an_encrypted_object_can_be_changed_even_with_a_matching_checksum()
    {
        var (codec, content) = (new ObjectCodec(new byte[32]), Encoding.ASCII.GetBytes(new string('a', 300)));
        var encoded = new byte[ObjectCodec.EncodedBytesMax(content.Length)];
        encoded = encoded[..codec.Encode("log/1", content, encoded)];

        Assert.Equal(content, Decode("log/1", [.. encoded]));
        Assert.Throws<InvalidDataException>(() => Decode("log/2", [.. encoded]));
        for (var at = sizeof(uint); at < encoded.Length; at++)
        {
            byte[] altered = [.. encoded];
            altered[at] ^= 3;
            Assert.Throws<InvalidDataException>(() => Decode("log/1", altered));
            Assert.Throws<InvalidDataException>(() => Decode("log/1", encoded[..at]));
        }

        byte[] Decode(string name, byte[] bytes)
        {
            var crc = Crc32C.Compute(bytes.AsSpan(sizeof(uint)), Crc32C.Compute(Encoding.ASCII.GetBytes(name)));
            BinaryPrimitives.WriteUInt32LittleEndian(bytes, crc);
            return codec.Decode(name, bytes);
        }
    }

    [Fact]
    public void A_key_survives_an_editor_and_a_short_one_is_rejected()
    {
        var key = new string('k', 44);
        Assert.Equal(Read(key), Read($"\uFEFF{key}\r\n"));
        Assert.Contains("32 to 4096", Assert.Throws<RepositoryException>(() => Read("secret")).Message);

        byte[] Read(string text)
        {
            File.WriteAllText(Path.Combine(_folder, "key"), text);
            return ObjectCodec.ReadKey(Path.Combine(_folder, "key"));
        }
    }

    [Fact]
    public async Task Only_one_of_several_controllers_appends_a_manifest()
    {
        using var repository = Repository.Open(_folder, keyFile: null);
        await repository.InitializeAsync("c", default);
        var (empty, _) = await repository.LoadAsync(default);

        var results = await Task.WhenAll(Enumerable.Range(1, 8).Select(
            version => repository.TryAppendAsync(empty, new(0, new VersionBound((ulong)version, 0)), null, default)));

        var winner = Assert.Single(results.OfType<ArchiveCatalog>());
        Assert.Equal(winner.Versions, (await repository.LoadAsync(default)).Catalog.Versions);
    }

    [Theory]
    [InlineData("manifests/000000000001")]
    [InlineData("head")]
    [InlineData("catalog")]
    public async Task An_object_of_another_cluster_with_the_same_key_is_rejected(string name)
    {
        var key = Path.Combine(_folder, "key");
        await File.WriteAllTextAsync(key, new string('k', 44));
        foreach (var cluster in new[] { "ours", "theirs" })
        {
            using var written = Repository.Open(Path.Combine(_folder, cluster), key);
            await written.InitializeAsync(cluster, default);
            await written.TryAppendAsync(new(cluster), new(0, default), null, default);
        }
        using var repository = Repository.Open(Path.Combine(_folder, "ours"), key);
        Assert.Null((await repository.LoadAsync(default)).Failure);

        File.Copy(Path.Combine(_folder, "theirs", name), Path.Combine(_folder, "ours", name), overwrite: true);

        Assert.Contains("belongs to cluster theirs", (await repository.LoadAsync(default)).Failure?.Message);
    }

    [Fact]
    public async Task Retention_keeps_what_is_used_or_still_uploading_and_the_files_of_others()
    {
        using var repository = Repository.Open(_folder, keyFile: null);
        var used = new ShardBase(1, 1) { Snapshot = new("snapshots/000000000002-a", 1, 1), FirstManifest = 5 };
        var catalog = new ArchiveCatalog("c") { Sequence = 9, Shards = [new(0, new(1, 0, 16383), [used])] };
        string[] kept =
        [
            "log/0.txt", "log/000000000005-a.0", "manifests/000000000005", "snapshots/000000000002-a.0",
            "snapshots/000000000008-a.0",
        ];
        foreach (var name in kept.Concat(
            ["log/000000000004-a.0", "manifests/000000000004", "snapshots/000000000007-a.0"]))
            await repository.Objects.TryCreateAsync(name, new byte[1], default);

        await ArchiveRetention.DeleteAsync(repository, catalog, runningSince: 8, default);

        Assert.Equal(kept, Directory.GetFiles(_folder, "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(_folder, file)).Order(StringComparer.Ordinal));
    }
}
