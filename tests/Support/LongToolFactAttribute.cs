namespace ShardStore.Tests;

/// <summary>A test that needs a foreign program and runs only with the long tests.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LongToolFactAttribute : FactAttribute
{
    public LongToolFactAttribute(params string[] paths) => Skip = LongTests.Unasked ?? OutsidePrograms.Missing(paths);
}
