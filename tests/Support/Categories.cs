namespace ShardStore.Tests;

/// <summary>The values of the trait Category, by which `./test` selects and retries tests.</summary>
internal static class Categories
{
    /// <summary>Depends on other processes, such as nodes, containers or a browser, which a busy machine can delay.
    /// Only these tests are ever retried. They run with the long tests.</summary>
    public const string Processes = "Processes";

    /// <summary>Needs no other process, but takes many seconds. It runs with the long tests.</summary>
    public const string Slow = "Slow";

    /// <summary>A test of real processes that runs without the long tests too.</summary>
    public const string Smoke = "Smoke";
}
