using System.Globalization;

namespace ShardStore.Tests;

/// <summary>The one seed of a run, from which every randomized test draws. `./test` chooses and prints it.</summary>
internal static class TestSeed
{
    public const string Variable = "SHARDSTORE_TEST_SEED";

    /// <summary>It is 1 outside `./test`, so that every failure can be repeated.</summary>
    public static int Value { get; } =
        int.Parse(Environment.GetEnvironmentVariable(Variable) ?? "1", CultureInfo.InvariantCulture);

    public static Random NewRandom() => new(Value);
}
