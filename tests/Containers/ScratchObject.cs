namespace ShardStore.Containers.Tests;

/// <summary>A volume or a network that is removed after the test.</summary>
internal sealed class ScratchObject(string kind, string name) : IAsyncDisposable
{
    public string Name => name;

    public static async Task<ScratchObject> CreateAsync(string kind)
    {
        var name = $"shardstore-test-{Guid.NewGuid():N}";
        await DockerCli.RunAsync(kind, "create", name);
        return new ScratchObject(kind, name);
    }

    public async ValueTask DisposeAsync() => await DockerCli.TryAsync(kind, "rm", name);
}
