using ShardStore.Tests;
using StackExchange.Redis;
using Testcontainers.Redis;

namespace ShardStore.Containers.Tests;

/// <summary>The stock Redis modules, with only the name of the image changed.</summary>
[Collection(TestImageCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class TestcontainersTests(TestImage image)
{
    private static readonly int s_starts = LongTests.Sample(quick: 1, full: 1, soak: 20);

    [DockerFact]
    public async Task The_first_write_succeeds_with_the_module_for_dotnet()
    {
        for (var start = 0; start < s_starts; start++)
        {
            await using var container = new RedisBuilder(await image.NameAsync()).Build();
            await container.StartAsync();
            await using var redis = await ConnectionMultiplexer.ConnectAsync(container.GetConnectionString());
            Assert.True(await redis.GetDatabase().StringSetAsync("key", "value"));
            Assert.Equal("value", (await container.ExecScriptAsync("return redis.call('GET', 'key')")).Stdout.Trim());
        }
    }

    [DockerFact(OutsidePrograms.Node, OutsidePrograms.Npm)]
    public async Task The_first_write_succeeds_with_the_module_for_Node()
    {
        var folder = Path.Combine(AppContext.BaseDirectory, "npm");
        await NpmFolder.InstallAsync(folder);
        // The image's user must be able to write to it, and this test's user to delete what is left.
        var directory = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
        (await ToolProcess.RunAsync("chmod", "777", directory)).Checked();
        var name = await image.NameAsync();
        try
        {
            var run = await ToolProcess.RunAsync(
                OutsidePrograms.Node, Path.Combine(folder, "start.mjs"), name, $"{s_starts}", directory);
            Assert.Equal(
                Enumerable.Repeat("OK", s_starts), run.Checked().Split('\n', StringSplitOptions.RemoveEmptyEntries));
            Assert.True(File.Exists(Path.Combine(directory, "identity")));
        }
        finally
        {
            await DockerCli.TryAsync("run", "--rm", "-v", $"{directory}:/data", name, "sh", "-c", "rm -rf /data/*");
            Directory.Delete(directory, recursive: true);
        }
    }
}
