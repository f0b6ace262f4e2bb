using System.Text.Json.Serialization;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Raises the cluster's <see cref="CommandLevel"/> for good. It is proposed only after every one of
/// <paramref name="Members"/> has recorded that level in its data directory.</summary>
public sealed record FinalizeUpgrade(int Level, IReadOnlyList<int> Members) : MetaCommand;

/// <summary>Creates a cluster that starts at <paramref name="Level"/>. This is a command of its own because an older
/// release would ignore a new field of <see cref="FoundCluster"/>, and must stop instead.</summary>
public sealed record BootstrapAtLevel(string ClusterId, int NodeCount, int Shards, int Replicas, int Level)
    : FoundCluster(ClusterId, NodeCount, Shards, Replicas)
{
    /// <summary>Is set if the cluster starts as a standby of this repository.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BackupSettings? StandbyOf { get; init; }
}

/// <summary>Applies <see cref="FinalizeUpgrade"/>.</summary>
internal static class UpgradeLedger
{
    public static MetaResult Finalize(MetaChange change, FinalizeUpgrade upgrade)
    {
        var state = change.State;
        if (upgrade.Level <= state.FinalizedLevel)
            return MetaResult.Success;
        // An initial node that starts later with an older release is rejected when it connects.
        var awaitsNodes = !state.HasAllInitialNodes && !Features.AbsentNodes.IsEnabledAt(upgrade.Level);
        if (awaitsNodes || !state.Nodes.Keys.SequenceEqual(upgrade.Members))
            return MetaResult.Refused("the members of the cluster have changed; run ctl upgrade finalize again");
        change.Set(state.Cluster! with { FinalizedLevel = upgrade.Level });
        foreach (var node in state.Nodes.Values.ToArray())
            change.Set(node with { Level = upgrade.Level });
        return change.Record(
            new EventFields(EventTypes.UpgradeFinalized) { Release = CommandLevel.ReleaseOf(upgrade.Level) });
    }
}
