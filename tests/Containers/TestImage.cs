using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Containers.Tests;

/// <summary>The image of the Dockerfile, with the program under test in place of its build stage.</summary>
public sealed class TestImage : IAsyncLifetime
{
    private readonly string _name = $"shardstore-test-{Environment.ProcessId}:latest";
    private readonly Lazy<Task> _build;

    public TestImage() => _build = new(BuildAsync);

    /// <summary>The first call builds it, so that skipped tests need no engine.</summary>
    public async Task<string> NameAsync()
    {
        await _build.Value;
        return _name;
    }

    public ValueTask InitializeAsync()
    {
        // Testcontainers' reaper is an image in a registry, which the tests' engine cannot reach.
        Environment.SetEnvironmentVariable("TESTCONTAINERS_RYUK_DISABLED", "true");
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        if (_build.IsValueCreated)
            await DockerCli.TryAsync("rmi", "--no-prune", _name);
    }

    private async Task BuildAsync()
    {
        var stage = Directory.CreateTempSubdirectory("shardstore-image-").FullName;
        try
        {
            var program = Path.GetDirectoryName(NodeProcess.Program)!;
            (await ToolProcess.RunAsync("cp", "-r", program, Path.Combine(stage, "app"))).Checked();
            await DockerCli.RunAsync(
                "build", "--network", "host", "--build-context", $"build={stage}", "-t", _name, DocPages.Root);
        }
        finally
        {
            Directory.Delete(stage, recursive: true);
        }
    }
}

/// <summary>The tests that share the image. They run one at a time.</summary>
[CollectionDefinition(Name)]
public sealed class TestImageCollection : ICollectionFixture<TestImage>
{
    public const string Name = "Image";
}
