namespace ShardStore.Tests;

/// <summary>A test that needs a foreign program or file; says which one where it is missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ToolFactAttribute : FactAttribute
{
    public ToolFactAttribute(params string[] paths) => Skip = OutsidePrograms.Missing(paths);
}
