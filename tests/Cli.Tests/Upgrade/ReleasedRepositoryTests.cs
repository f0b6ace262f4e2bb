using System.Formats.Tar;
using System.IO.Compression;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Upgrade;

/// <summary>Continuous backups that the script write-repositories has made with release 1.3.0.</summary>
public sealed class ReleasedRepositoryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    public ReleasedRepositoryTests()
    {
        var path = Path.Combine(DocPages.Root, "tests", "Cli.Tests", "Upgrade", "repositories-1.3.0.tar.gz");
        using var archive = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _folder, overwriteFiles: false);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("plain", 0, "is intact: 44 keys in 3 shards")]
    [InlineData("encrypted", 0, "is intact: 44 keys in 3 shards")]
    [InlineData("joined-shorter", 1, "no longer had entry")]
    [InlineData("joined-longer", 1, "has the content hash")]
    public async Task A_repository_is_intact_unless_it_joins_two_histories(string name, int exitCode, string text)
    {
        string[] key = name == "encrypted" ? ["--key-file", Path.Combine(_folder, "key")] : [];

        var run = await CliRun.OfAsync(
            ["ctl", "backup", "verify", "--from", Path.Combine(_folder, name), "--temp", _folder, .. key]);

        Assert.Contains(text, run.Output + run.Errors);
        Assert.Equal(exitCode, run.ExitCode);
    }
}
