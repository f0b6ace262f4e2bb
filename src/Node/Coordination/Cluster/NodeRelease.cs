using System.Reflection;
using ShardStore.Engine;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>The release that a node runs, and how far the node is in an upgrade.</summary>
/// <param name="Version">The version of its program.</param>
/// <param name="SupportedLevel">The highest <see cref="CommandLevel"/> that it supports.</param>
public sealed record NodeRelease(string Version, int SupportedLevel)
{
    public static NodeRelease Own { get; } = new(
        typeof(NodeRelease).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
            ?? "unknown",
        CommandLevel.Current);

    /// <inheritdoc cref="Cluster.DirectoryLevel"/>
    public int DirectoryLevel { get; init; }

    /// <summary>The finalized level in the metadata that the node has applied.</summary>
    public int FinalizedLevel { get; init; }

    /// <summary>Interprets the reply to <see cref="ControlKind.TellLevel"/>; null if the node did not answer. Release
    /// 1.0.0 rejects the question, and 1.1.0 and 1.2.0 report only their level.</summary>
    public static NodeRelease? Of(ControlReply reply)
    {
        if (reply.IsUnanswered)
            return null;
        var level = reply.Ok ? (int)Math.Min(reply.Index, CommandLevel.Automatic) : 0;
        return reply.Release ?? new NodeRelease(CommandLevel.ReleaseOf(level), level);
    }
}
