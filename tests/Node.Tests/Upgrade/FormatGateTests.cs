using System.Runtime.CompilerServices;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Tests.Upgrade;

/// <summary>Makes it impossible to add a format without deciding what an older release will do with it.</summary>
public sealed class FormatGateTests
{
    private static readonly HashSet<string> s_released =
        [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Upgrade", "formats-1.2.0.txt"))];

    /// <summary>Each entry is the beginning of one or more elements, with the feature that they wait for.</summary>
    private static readonly Dictionary<string, Feature> s_gated = new()
    {
        ["command bf"] = Features.BloomFilters,
        ["command delex"] = Features.NewerCommands,
        ["command delifeq"] = Features.NewerCommands,
        ["command digest"] = Features.NewerCommands,
        ["command hgetdel"] = Features.NewerCommands,
        ["command hgetex"] = Features.NewerCommands,
        ["command hsetex"] = Features.NewerCommands,
        ["command increx"] = Features.NewerCommands,
        ["command json"] = Features.Json,
        ["command move"] = Features.Databases,
        ["command msetex"] = Features.NewerCommands,
        ["command shardstore.abort"] = Features.Transactions,
        ["command shardstore.check"] = Features.Transactions,
        ["command shardstore.commit"] = Features.Transactions,
        ["command shardstore.compare"] = Features.BulkLoads,
        ["command shardstore.load"] = Features.BulkLoads,
        ["command shardstore.fetch"] = Features.Transactions,
        ["command shardstore.forget"] = Features.Transactions,
        ["command shardstore.prepare"] = Features.Transactions,
        ["command shardstore.records"] = Features.NewerCommands,
        ["command shardstore.scanall"] = Features.Transactions,
        ["command shardstore.select"] = Features.Databases,
        ["command shardstore.watch"] = Features.MissingKeyWatches,
        ["command shardstore.append"] = Features.ChangeStreams,
        ["command shardstore.capture"] = Features.ChangeStreams,
        ["command shardstore.relayed"] = Features.ChangeStreams,
        ["command shardstore.touch"] = Features.ChangeStreams,
        ["command swapdb"] = Features.Databases,
        ["command xackdel"] = Features.NewerCommands,
        ["command xcfgset"] = Features.NewerCommands,
        ["command xdelex"] = Features.NewerCommands,
        ["command xnack"] = Features.NewerCommands,
        ["event backupStarted"] = Features.DisasterRecovery,
        ["event backupStopped"] = Features.DisasterRecovery,
        ["event nodeLost"] = Features.DisasterRecovery,
        ["event scaleInStarted"] = Features.Autoscaling,
        ["event scaleOutStarted"] = Features.Autoscaling,
        ["event scalingCanceled"] = Features.Autoscaling,
        ["event scalingDone"] = Features.Autoscaling,
        ["event scalingFailed"] = Features.Autoscaling,
        ["event scalingRecommended"] = Features.Autoscaling,
        ["event upgradeFinalized"] = Features.ReleaseCheck,
        ["event userAction"] = Features.AuditEvents,
        ["json BackupSettings"] = Features.DisasterRecovery,
        ["json BalancingTotals"] = Features.BalancingTotals,
        ["json OverloadCounts.Totals"] = Features.BalancingTotals,
        ["json OverloadSeconds"] = Features.BalancingTotals,
        ["json BootstrapAtLevel"] = Features.ReleaseCheck,
        ["json ChangeCatalog"] = Features.ChangeStreams,
        ["json ChangeDefinition"] = Features.ChangeStreams,
        ["json ClusterRecord.Changes"] = Features.ChangeStreams,
        ["json CreateChangeStream"] = Features.ChangeStreams,
        ["json DeleteChangeStream"] = Features.ChangeStreams,
        ["json ClusterRecord.Backup"] = Features.DisasterRecovery,
        ["json ClusterRecord.FinalizedLevel"] = Features.ReleaseCheck,
        ["json ClusterRecord.NumberFloor"] = Features.RecoveryAccounting,
        ["json ClusterRecord.RecoveredMs"] = Features.RecoveryAccounting,
        ["json ClusterRecord.Recoveries"] = Features.DisasterRecovery,
        ["json ClusterRecord.Scaling"] = Features.Autoscaling,
        ["json ClusterSize"] = Features.Autoscaling,
        ["json DeliberateMove.Cause"] = Features.LeadersNearClients,
        ["json EventAlert.Tenant"] = Features.Tenants,
        ["json EventAudit"] = Features.AuditEvents,
        ["json EventFields.Audit"] = Features.AuditEvents,
        ["json FinalizeUpgrade"] = Features.ReleaseCheck,
        ["json NodeRecord.IsAbsent"] = Features.AbsentNodes,
        ["json NodeRecord.IsLost"] = Features.DisasterRecovery,
        ["json NodeRecord.IsReplaced"] = Features.NodeReplacement,
        ["json NodeRecord.Region"] = Features.Topology,
        ["json ClusterRecord.PeerSecret"] = Features.PeerAuthentication,
        ["json PeerSecret"] = Features.PeerAuthentication,
        ["json SetPeerSecret"] = Features.PeerAuthentication,
        ["tag ControlKind 39"] = Features.PeerAuthentication,
        ["json RecoverCluster"] = Features.DisasterRecovery,
        ["json RegisterAbsentNodes"] = Features.AbsentNodes,
        ["json ReplaceNode"] = Features.NodeReplacement,
        ["json ScaleOperation"] = Features.Autoscaling,
        ["json ScalingRecord"] = Features.Autoscaling,
        ["json SetBackup"] = Features.DisasterRecovery,
        ["json SetScaling"] = Features.Autoscaling,
        ["json SoleReplica"] = Features.DisasterRecovery,
        ["tag ControlKind 19"] = Features.ReleaseCheck,
        ["tag ControlKind 20"] = Features.RemoteWaiters,
        ["tag ControlKind 21"] = Features.RemoteScripts,
        ["tag ControlKind 22"] = Features.RemoteScripts,
        ["tag ControlKind 23"] = Features.Transactions,
        ["tag ControlKind 24"] = Features.DisasterRecovery,
        ["tag ControlKind 25"] = Features.DisasterRecovery,
        ["tag ControlKind 26"] = Features.DisasterRecovery,
        ["tag ControlKind 27"] = Features.DisasterRecovery,
        ["tag ControlKind 28"] = Features.DisasterRecovery,
        ["tag ControlKind 29"] = Features.DisasterRecovery,
        ["tag ControlKind 31"] = Features.RecoveryAccounting,
        ["tag ControlKind 32"] = Features.RecoveryAccounting,
        ["tag ControlKind 33"] = Features.ChangeStreams,
        ["tag ControlKind 30"] = Features.LeadersNearClients,
        ["tag ControlKind 40"] = Features.GracefulRemoval,
        ["tag ControlKind 41"] = Features.Tenants,
        ["tag ControlKind 45"] = Features.Tenants,
        ["tag ControlKind 63"] = Features.Topology,
        ["tag ControlKind 61"] = Features.Distance,
        ["tag KeySpace 16"] = Features.Databases,
        ["tag KeySpace 6"] = Features.ChangeStreams,
        ["tag KeyType 6"] = Features.Json,
        ["tag KeyType 7"] = Features.BloomFilters,
        ["tag KeyType 8"] = Features.LongValues,
        ["tag KeyType 9"] = Features.LongValues,
        ["tag KeyType 10"] = Features.BulkLoads,
        ["tag BulkForm 0"] = Features.BulkLoads,
        ["tag BulkForm 1"] = Features.BulkLoads,
        ["tag BulkForm 2"] = Features.BulkLoads,
        ["tag BulkForm 3"] = Features.BulkLoads,
        ["tag LoadMetric 18"] = Features.Tenants,
        ["tag LoadMetric 19"] = Features.Tenants,
        ["tag LoadMetric 20"] = Features.LoadDetails,
        ["tag LoadMetric 21"] = Features.LoadDetails,
        ["tag MessageTopic 0"] = Features.RelayedLinks,
        ["tag MessageTopic 8"] = Features.FollowerKeyUses,
        ["tag MessageTopic 9"] = Features.SubscriberCounts,
        ["tag MessageTopic 10"] = Features.RemoteWaiters,
        ["tag MessageTopic 11"] = Features.NoLoopTracking,
        ["tag MessageTopic 12"] = Features.ReplicaReads,
        ["tag MessageTopic 13"] = Features.ReplicaReads,
        ["tag MessageTopic 14"] = Features.OrderedWrites,
        ["tag MessageTopic 15"] = Features.OrderedWrites,
        ["tag MessageType 13"] = Features.CompressedBacklog,
        ["tag MessageTopic 16"] = Features.OrderedReaders,
        ["tag MessageTopic 17"] = Features.UsageTransfers,
        ["tag MessageTopic 20"] = Features.QuorumReads,
        ["tag MessageTopic 21"] = Features.QuorumReads,
        ["tag Outcome 3"] = Features.OrderedWrites,
        ["tag Outcome 4"] = Features.OrderedReaders,
        ["tag Outcome 5"] = Features.ForwardedCharges,
        ["tag Outcome 6"] = Features.QuorumReads,
        ["tag PublishMarker 4"] = Features.LargeMessages,
        ["tag ScaleStage 1"] = Features.Autoscaling,
        ["tag ScaleStage 2"] = Features.Autoscaling,
        ["tag ScaleStage 3"] = Features.Autoscaling,
        ["tag ScaleStage 4"] = Features.Autoscaling,
        ["tag SeriesKind 3"] = Features.Tenants,
        ["tag SeriesKind 4"] = Features.SlotHistory,
        ["tag ControlKind 52"] = Features.SlotHistory,
        ["tag ShardEntryKind 6"] = Features.DisasterRecovery,
        ["tag SnapshotMessageType 5"] = Features.Distance,
        ["tag SnapshotMessageType 6"] = Features.Distance,
        ["tag StallCause 0"] = Features.HealthReports,
        ["tag StallCause 1"] = Features.HealthReports,
        ["tag StallCause 2"] = Features.HealthReports,
        ["tag TunnelPacket 1"] = Features.RelayedLinks,
        ["tag TunnelPacket 2"] = Features.RelayedLinks,
        ["tag TunnelPacket 3"] = Features.RelayedLinks,
        ["tag TunnelPacket 4"] = Features.RelayedLinks,
        ["tag TunnelPacket 5"] = Features.RelayedLinks,
        ["tag TunnelPacket 6"] = Features.RelayedLinks,
        ["tag TunnelPacket 7"] = Features.RelayedLinks,
        // Earlier releases send the first two as plain numbers.
        ["tag SnapshotOutcome 0"] = Features.CorruptionRepair,
        ["tag SnapshotOutcome 1"] = Features.CorruptionRepair,
        ["tag SnapshotOutcome 2"] = Features.CorruptionRepair,
        ["version CheckpointManifest 3"] = Features.Databases,
        ["version CheckpointManifest 4"] = Features.MissingKeyWatches,
        ["version CheckpointManifest 5"] = Features.LongValues,
        ["version ChunkCodec 2"] = Features.SealedSegments,
        ["version CompressedFrame 1"] = Features.SealedSegments,
        ["version Deliveries 2"] = Features.CanceledPops,
        ["command shardstore.snapshot"] = Features.RdbSnapshots,
        ["tag ControlKind 37"] = Features.ClusterPauses,
        ["tag PublishMarker 5"] = Features.LostPublishers,
        ["tag PublishMarker 6"] = Features.LostPublishers,
        ["version NodeDirectory 3"] = Features.ReleaseCheck,
        ["version SegmentHints 1"] = Features.SealedSegments,
        ["version ObjectCodec 1"] = Features.DisasterRecovery,
        ["version Outboxes 1"] = Features.ChangeStreams,
        ["version PeerGreeting 3"] = Features.ReleaseCheck,
        ["version PeerGreeting 4"] = Features.NewerReleaseCheck,
        ["version PeerGreeting 5"] = Features.Release15Check,
        ["version PeerGreeting 6"] = Features.Release16Check,
        ["version ShardIntents 1"] = Features.Transactions,
        ["version UtilizationBlock 5"] = Features.LoadDetails,
        ["version UtilizationBlock 6"] = Features.HealthReports,
        ["version UtilizationBlock 7"] = Features.Backlogs,
    };

    /// <summary>Optional fields of messages, which are never stored and which release 1.2.0 ignores.</summary>
    private static readonly string[] s_ignored =
        ["json CatchUpStatus", "json ControlReply.Release", "json NodeRelease", "json PeerStatus.CatchUp"];

    [Fact]
    public void Everything_that_release_1_2_does_not_know_waits_for_a_feature()
    {
        var added = FormatInventory.Elements().Where(element => !s_released.Contains(element)).ToArray();
        string[] declared = [.. s_gated.Keys, .. s_ignored];
        var undeclared = added.Where(element => !declared.Any(start => Matches(element, start))).ToArray();
        Assert.True(
            undeclared.Length == 0,
            $"Gate these with a member of {nameof(Features)}, and list them here:\n{string.Join('\n', undeclared)}");
        Assert.All(declared, start => Assert.Contains(added, element => Matches(element, start)));
        Assert.All(s_gated.Values, feature => Assert.True(feature.Level > CommandLevel.Automatic));
    }

    [Fact]
    public void New_shard_commands_are_rejected_until_the_upgrade_is_finalized() => Assert.All(
        ShardCommands.Table.WithSubcommands
            .Where(spec => spec.RunsOnShard && !s_released.Contains($"command {spec.Name}")),
        spec => Assert.True(spec.Level > CommandLevel.Automatic, $"{spec.Name} needs the level of its feature"));

    [Fact]
    public void New_metadata_commands_name_their_feature() => Assert.All(
        typeof(MetaCommand).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(MetaCommand)) && !type.IsAbstract)
            .Where(type => !s_released.Contains($"json {type.Name}"))
            .Except([typeof(BootstrapAtLevel), typeof(FinalizeUpgrade), typeof(RecoverCluster)]),
        type => Assert.NotNull(((MetaCommand)RuntimeHelpers.GetUninitializedObject(type)).RequiredFeature()));

    private static bool Matches(string element, string start) =>
        element == start || element.StartsWith($"{start}.", StringComparison.Ordinal);
}
