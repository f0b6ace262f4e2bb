using System.Runtime.CompilerServices;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Tests.Upgrade;

/// <summary>Makes it impossible to add a format without deciding what an older release will do with it.</summary>
public sealed class FormatGateTests
{
    private static readonly HashSet<string> s_released =
        [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Upgrade", "formats-1.5.0.txt"))];

    /// <summary>Each entry is the beginning of one or more elements, with the feature that they wait for.</summary>
    private static readonly Dictionary<string, Feature> s_gated = new()
    {
        ["json BalancingTotals"] = Features.BalancingTotals,
        ["json OverloadCounts.Totals"] = Features.BalancingTotals,
        ["json OverloadSeconds"] = Features.BalancingTotals,
        ["tag SeriesKind 4"] = Features.SlotHistory,
        ["tag ControlKind 52"] = Features.SlotHistory,
        ["json ClusterRecord.PeerSecret"] = Features.PeerAuthentication,
        ["json PeerSecret"] = Features.PeerAuthentication,
        ["json SetPeerSecret"] = Features.PeerAuthentication,
        ["tag ControlKind 39"] = Features.PeerAuthentication,
        ["tag MessageTopic 20"] = Features.QuorumReads,
        ["tag MessageTopic 21"] = Features.QuorumReads,
        ["tag Outcome 6"] = Features.QuorumReads,
        ["version Deliveries 2"] = Features.CanceledPops,
        ["command shardstore.snapshot"] = Features.RdbSnapshots,
        ["tag ControlKind 37"] = Features.ClusterPauses,
        ["tag PublishMarker 5"] = Features.LostPublishers,
        ["tag PublishMarker 6"] = Features.LostPublishers,
        ["version NodeDirectory 4"] = Features.Encryption,
        ["json BootstrapAtLevel.StandbyOf"] = Features.Standbys,
        ["json ClusterRecord.Role"] = Features.Standbys,
        ["json ShardRecord.Seed"] = Features.Standbys,
        ["json CompletePromotion"] = Features.Standbys,
        ["json Demotion"] = Features.Standbys,
        ["json Promotion"] = Features.Standbys,
        ["json ReseedCluster"] = Features.Standbys,
        ["json RestoreRecord"] = Features.Standbys,
        ["json RestoredKeys"] = Features.Standbys,
        ["json RoleRecord"] = Features.Standbys,
        ["json SeededShard"] = Features.Standbys,
        ["json SetRole"] = Features.Standbys,
        ["json ShardSeed"] = Features.Standbys,
        ["json StandbyRecord"] = Features.Standbys,
        ["json StandbyShard"] = Features.Standbys,
        ["event roleChanged"] = Features.Standbys,
        ["tag ControlKind 70"] = Features.Standbys,
        ["tag ControlKind 71"] = Features.Standbys,
        ["tag ClusterRole 0"] = Features.Standbys,
        ["tag ClusterRole 1"] = Features.Standbys,
        ["tag ClusterRole 2"] = Features.Standbys,
        ["tag ClusterRole 3"] = Features.Standbys,
        ["tag ClusterRole 4"] = Features.Standbys,
        ["tag ClusterRole 5"] = Features.Standbys,
        ["tag ClusterRole 6"] = Features.Standbys,
        ["tag ClusterRole 7"] = Features.Standbys,
        ["command shardstore.purge"] = Features.Purges,
        ["command shardstore.separators"] = Features.Purges,
        ["json BeginPurge"] = Features.Purges,
        ["json ClusterRecord.LastPurge"] = Features.Purges,
        ["tag ControlKind 72"] = Features.Purges,
        ["tag ControlKind 73"] = Features.Purges,
        ["version PeerGreeting 6"] = Features.Release16Check,
        ["version UtilizationBlock 7"] = Features.Backlogs,
    };

    [Fact]
    public void Everything_that_the_previous_release_does_not_know_waits_for_a_feature()
    {
        var added = FormatInventory.Elements().Where(element => !s_released.Contains(element)).ToArray();
        string[] declared = [.. s_gated.Keys];
        var undeclared = added.Where(element => !declared.Any(start => Matches(element, start))).ToArray();
        Assert.True(
            undeclared.Length == 0,
            $"Gate these with a member of {nameof(Features)}, and list them here:\n{string.Join('\n', undeclared)}");
        Assert.All(declared, start => Assert.Contains(added, element => Matches(element, start)));
        Assert.All(s_gated.Values, feature => Assert.Equal(CommandLevel.Current, feature.Level));
    }

    [Fact]
    public void New_shard_commands_are_rejected_until_the_upgrade_is_finalized() => Assert.All(
        ShardCommands.Table.WithSubcommands
            .Where(spec => spec.RunsOnShard && !s_released.Contains($"command {spec.Name}")),
        spec => Assert.True(spec.Level > CommandLevel.Previous, $"{spec.Name} needs the level of its feature"));

    [Fact]
    public void New_metadata_commands_name_their_feature() => Assert.All(
        typeof(MetaCommand).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(MetaCommand)) && !type.IsAbstract)
            .Where(type => !s_released.Contains($"json {type.Name}")),
        type => Assert.NotNull(((MetaCommand)RuntimeHelpers.GetUninitializedObject(type)).RequiredFeature()));

    private static bool Matches(string element, string start) =>
        element == start || element.StartsWith($"{start}.", StringComparison.Ordinal);
}
