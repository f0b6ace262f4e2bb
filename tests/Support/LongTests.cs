using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace ShardStore.Tests;

/// <summary>Takes seconds or minutes, so .ci/run runs it but ./test alone does not.</summary>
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

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(
        MethodInfo testMethod, DisposalTracker disposalTracker) => new([ConvertDataRow(_row)]);

    public override bool SupportsDiscoveryEnumeration() => true;
}

/// <summary>A soak run or a benchmark, which .ci/run skips. It must not be the only test of a guarantee.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class SoakFactAttribute : Xunit.FactAttribute
{
    public SoakFactAttribute() => Skip = LongTests.SoakUnasked;
}

/// <summary>As <see cref="SoakFactAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class SoakTheoryAttribute : Xunit.TheoryAttribute
{
    public SoakTheoryAttribute() => Skip = LongTests.SoakUnasked;
}

/// <summary>A row with a larger sample than the others of its theory. It runs only with the soak runs.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class SoakRowAttribute : DataAttribute
{
    private readonly object[] _row;

    public SoakRowAttribute(params object[] row) => (_row, Skip) = (row, LongTests.SoakUnasked);

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(
        MethodInfo testMethod, DisposalTracker disposalTracker) => new([ConvertDataRow(_row)]);

    public override bool SupportsDiscoveryEnumeration() => true;
}

internal static class LongTests
{
    public static string? Unasked { get; } = SkipUnless("SHARDSTORE_LONG_TESTS");

    public static string? SoakUnasked { get; } = SkipUnless("SHARDSTORE_SOAK_TESTS");

    /// <summary>The size of a sample in `./test`, in the long tests, and in a soak run.</summary>
    public static int Sample(int quick, int full, int? soak = null) =>
        SoakUnasked is null ? soak ?? full : Unasked is null ? full : quick;

    private static string? SkipUnless(string variable) =>
        Environment.GetEnvironmentVariable(variable) is null ? $"{variable}=1 runs it" : null;
}
