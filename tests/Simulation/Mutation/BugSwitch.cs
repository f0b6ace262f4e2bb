using System.Reflection;

namespace ShardStore.Simulation.Mutation;

/// <summary>Selects the one bug that is active in a process whose libraries were built with all of them.</summary>
public static class BugSwitch
{
    /// <summary>Names the bug that is active when a process starts.</summary>
    public const string Variable = "SHARDSTORE_PLANTED_BUG";

    /// <summary>Added to each project that has a bug.</summary>
    public const string Source = $$"""
        internal static class Planted
        {
            public static string Bug = System.Environment.GetEnvironmentVariable("{{Variable}}");
        }
        """;

    private static readonly FieldInfo[] s_fields =
    [
        .. PlantedBuild.Libraries.Select(name => Assembly.Load(name).GetType("Planted")?.GetField("Bug"))
            .OfType<FieldInfo>(),
    ];

    public static bool IsPresent => s_fields.Length > 0;

    public static string Condition(string bug) => $"global::Planted.Bug == \"{bug}\"";

    public static void Select(PlantedBug? bug) => Array.ForEach(s_fields, field => field.SetValue(null, bug?.Name));
}
