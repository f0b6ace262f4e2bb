using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>The pinned npm packages of the stock clients, beside the tests' program.</summary>
internal static class NodePackages
{
    public const string Node = OutsidePrograms.Node;
    public const string Npm = OutsidePrograms.Npm;
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Clients", "npm");
    private static readonly Lazy<Task> Installation = new(() => NpmFolder.InstallAsync(Folder));

    public static string Modules => Path.Combine(Folder, "node_modules");

    public static string Script => Path.Combine(Folder, "cluster.mjs");

    public static Task InstallAsync() => Installation.Value;
}
