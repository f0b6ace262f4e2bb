using System.Reflection;
using ShardStore.Engine;

namespace ShardStore.Node.Coordination.Questions;

/// <summary>The release that a node runs, and how far the node is in an upgrade.</summary>
/// <param name="Version">The version of its program.</param>
/// <param name="SupportedLevel">The highest <see cref="CommandLevel"/> that it supports.</param>
public sealed record NodeRelease(string Version, int SupportedLevel)
{
    public static NodeRelease Own { get; } = new(
        typeof(NodeRelease).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
            ?? "unknown",
        CommandLevel.Current);

    /// <summary>The finalized level that the node has recorded in its data directory.</summary>
    public int DirectoryLevel { get; init; }

    /// <summary>The finalized level whose features the node's clients can use.</summary>
    public int FinalizedLevel { get; init; }
}
