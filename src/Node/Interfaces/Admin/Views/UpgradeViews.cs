using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Describes an upgrade from the metadata and from what each member says about its release.</summary>
internal static class UpgradeViews
{
    public static UpgradeView Of(ClusterReading reading, (NodeRecord Node, NodeRelease? Release)[] members)
    {
        var finalized = Math.Max(CommandLevel.Previous, reading.View.FinalizedLevel);
        var isFinalized = finalized >= CommandLevel.Current;
        var rollbackLevel = members.Select(member => member.Release?.DirectoryLevel ?? 0).Append(finalized).Max();
        return new UpgradeView
        {
            Release = NodeRelease.Own.Version,
            FormatRelease = CommandLevel.ReleaseOf(Math.Min(reading.View.Map.Level, CommandLevel.Current)),
            IsFinalized = isFinalized,
            RollbackRelease = rollbackLevel < CommandLevel.Current ? CommandLevel.ReleaseOf(rollbackLevel) : null,
            Obstacles = isFinalized ? [] : [.. Obstacles(reading, members)],
            PendingFeatures =
                [.. Features.All.Where(feature => !feature.IsEnabledAt(finalized)).Select(each => each.Description)],
            Nodes = [.. members.Select(member => new NodeReleaseView(member.Node.Name, member.Release?.Version))],
        };
    }

    /// <summary>Null unless the cluster waits for a finalization.</summary>
    public static string? Reminder(MetaView view) =>
        view.Map.Shards.IsEmpty || view.FinalizedLevel >= CommandLevel.Current
            ? null
            : $"The upgrade to {NodeRelease.Own.Version} is not finalized, so some features are still off. "
                + "When you no longer need a rollback, run ctl upgrade finalize.";

    private static IEnumerable<string> Obstacles(
        ClusterReading reading, (NodeRecord Node, NodeRelease? Release)[] members)
    {
        var unregistered = Enumerable.Range(1, reading.View.InitialNodes)
            .Where(node => reading.Find(node) is null && !reading.View.Removed.ContainsKey(node));
        if (!reading.View.HasAllInitialNodes && (members.Length == 0 || !unregistered.All(reading.IsDown)))
            yield return "Not all initial nodes have joined the cluster; start them first.";
        if (reading.View.LeaderNode == 0)
            yield return "The metadata group has no leader.";
        foreach (var (node, release) in members)
        {
            if (release is null)
                yield return $"{node.Name} is down; start it, or remove it from the cluster.";
            else if (release.SupportedLevel < CommandLevel.Current)
                yield return $"{node.Name} runs release {release.Version}; upgrade it first.";
        }
    }
}
