namespace ShardStore.Extensions.Tests.Packages;

/// <summary>The folder that `./pack` fills, packed once for all tests.</summary>
internal static class PackedPackages
{
    private static readonly Lazy<Task<string>> s_folder = new(PackAsync);

    internal static Task<string> FolderAsync() => s_folder.Value;

    private static async Task<string> PackAsync()
    {
        if (Environment.GetEnvironmentVariable("SHARDSTORE_TEST_PACKED") is null)
            await Tool.RunAsync(Path.GetTempPath(), Repository.PathOf("pack"));
        return Repository.PathOf("artifacts", "packages");
    }
}
