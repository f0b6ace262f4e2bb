using System.Reflection;
using Xunit.Sdk;

namespace ShardStore.Node.Tests.Ordering;

/// <summary>Takes seconds or minutes, and so runs only when it is asked for.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LongFactAttribute : Xunit.FactAttribute
{
    public LongFactAttribute() => Skip = LongTests.Unasked;
}

/// <summary>As <see cref="LongFactAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LongTheoryAttribute : Xunit.TheoryAttribute
{
    public LongTheoryAttribute() => Skip = LongTests.Unasked;
}

/// <summary>A row of a theory that runs only when it is asked for.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class LongRowAttribute : DataAttribute
{
    private readonly object[] _row;

    public LongRowAttribute(params object[] row) => (_row, Skip) = (row, LongTests.Unasked);

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [_row];
}

internal static class LongTests
{
    private const string Variable = "SHARDSTORE_LONG_TESTS";

    public static string? Unasked { get; } =
        Environment.GetEnvironmentVariable(Variable) is null ? $"{Variable}=1 runs it" : null;
}
