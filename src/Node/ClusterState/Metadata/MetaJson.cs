using System.Text.Json.Serialization;
using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Records and commands of the meta group as JSON: rare, small, and readable in a dump.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, DefaultIgnoreCondition = JsonIgnoreCondition.Never)]
[JsonSerializable(typeof(MetaEnvelope))]
[JsonSerializable(typeof(ClusterRecord))]
[JsonSerializable(typeof(NodeRecord))]
[JsonSerializable(typeof(ShardRecord))]
[JsonSerializable(typeof(MigrationRecord))]
[JsonSerializable(typeof(EventRecord))]
[JsonSerializable(typeof(PolicyRecord))]
[JsonSerializable(typeof(ModelSet))]
[JsonSerializable(typeof(LearningRecord))]
[JsonSerializable(typeof(RecommendationRecord))]
[JsonSerializable(typeof(UserRecords))]
[JsonSerializable(typeof(ReshardRecord))]
[JsonSerializable(typeof(ShardOrigin))]
[JsonSerializable(typeof(Engine.ShardRange))]
[JsonSerializable(typeof(Engine.FunctionLibrary))]
[JsonSerializable(typeof(StoredScript))]
[JsonSerializable(typeof(ScriptVersions))]
internal sealed partial class MetaJson : JsonSerializerContext;
