using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>The JSON of the admin API, for both sides: camelCase, nulls left out, no reflection.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ClusterView))]
[JsonSerializable(typeof(IReadOnlyList<NodeView>))]
[JsonSerializable(typeof(IReadOnlyList<ShardView>))]
[JsonSerializable(typeof(MigrationView))]
[JsonSerializable(typeof(IReadOnlyList<MigrationView>))]
[JsonSerializable(typeof(IReadOnlyList<RecommendationView>))]
[JsonSerializable(typeof(RecommendationView))]
[JsonSerializable(typeof(IReadOnlyList<EndedRecommendationView>))]
[JsonSerializable(typeof(VetoRequest))]
[JsonSerializable(typeof(WhyView))]
[JsonSerializable(typeof(ContinuousBackupView))]
[JsonSerializable(typeof(ContinuousBackupRequest))]
[JsonSerializable(typeof(ScalingView))]
[JsonSerializable(typeof(IReadOnlyList<TenantView>))]
[JsonSerializable(typeof(RemovalView))]
[JsonSerializable(typeof(RecoveryView))]
[JsonSerializable(typeof(RecoveryRequest))]
[JsonSerializable(typeof(SettingsView))]
[JsonSerializable(typeof(VersionFloorRequest))]
[JsonSerializable(typeof(SeriesView))]
[JsonSerializable(typeof(IReadOnlyList<SeriesView>))]
[JsonSerializable(typeof(SeriesImport))]
[JsonSerializable(typeof(SeriesImportView))]
[JsonSerializable(typeof(ForecastView))]
[JsonSerializable(typeof(IReadOnlyList<ForecastView>))]
[JsonSerializable(typeof(NodeForecastView))]
[JsonSerializable(typeof(CostView))]
[JsonSerializable(typeof(IReadOnlyList<NodeForecastView>))]
[JsonSerializable(typeof(IReadOnlyList<EventView>))]
[JsonSerializable(typeof(IReadOnlyList<AlertView>))]
[JsonSerializable(typeof(PolicyView))]
[JsonSerializable(typeof(PolicyCheckView))]
[JsonSerializable(typeof(IReadOnlyList<PolicyVersionView>))]
[JsonSerializable(typeof(LearningView))]
[JsonSerializable(typeof(ModelView))]
[JsonSerializable(typeof(ModelUpload))]
[JsonSerializable(typeof(MigrateRequest))]
[JsonSerializable(typeof(ReshardsView))]
[JsonSerializable(typeof(ReshardView))]
[JsonSerializable(typeof(ReshardRequest))]
[JsonSerializable(typeof(CanStopView))]
[JsonSerializable(typeof(HotKeysView))]
[JsonSerializable(typeof(BigKeysView))]
[JsonSerializable(typeof(SlowLogView))]
[JsonSerializable(typeof(CommandsView))]
[JsonSerializable(typeof(BackupsView))]
[JsonSerializable(typeof(CutView))]
[JsonSerializable(typeof(IReadOnlyList<RunbookEntryView>))]
[JsonSerializable(typeof(IReadOnlyList<ReplicaHealthView>))]
[JsonSerializable(typeof(ReplicationView))]
[JsonSerializable(typeof(TopologyView))]
[JsonSerializable(typeof(MaintenanceRequest))]
[JsonSerializable(typeof(ReplicaCountView))]
[JsonSerializable(typeof(ReplicaCountRequest))]
[JsonSerializable(typeof(UpgradeView))]
[JsonSerializable(typeof(EntryRequest))]
[JsonSerializable(typeof(EntryView))]
[JsonSerializable(typeof(SessionRequest))]
[JsonSerializable(typeof(SessionView))]
[JsonSerializable(typeof(FunctionsView))]
[JsonSerializable(typeof(UsersView))]
[JsonSerializable(typeof(UsersRestoredView))]
[JsonSerializable(typeof(ProblemView))]
public sealed partial class AdminJson : JsonSerializerContext
{
    /// <summary>People read responses, so accents and '+' are not escaped. They are never served as HTML.</summary>
    static AdminJson() => Default = new AdminJson(
        new JsonSerializerOptions(Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
}
