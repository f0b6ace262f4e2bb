namespace ShardStore.Tests;

/// <summary>For test projects that are also programs of their own, and therefore share their entry point with xUnit.
/// </summary>
internal static class TestRunner
{
    /// <summary>xUnit passes a response file, or options with a single dash.</summary>
    public static bool IsCalled(string[] arguments) => arguments is ["@@" or ['-', not '-', _, ..], ..];
}
