using System.Collections.Immutable;
using System.Text.Json;
using ShardStore.Balancer;
using ShardStore.Balancer.Learning;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>The tuning agent's state in the cluster metadata, from which the next controller continues. It takes up to
/// 16 KB and is replaced after every interval.</summary>
public sealed record LearningRecord
{
    /// <summary>Formats 1 and 2 belong to the offline agent of releases 1.0.0 and 1.1.0.</summary>
    public const int FormatNow = 3;

    public const int ChoicesKept = 16;

    public int Format { get; init; } = FormatNow;

    public required LearningState State { get; init; }

    /// <summary>The latest changes, oldest first.</summary>
    public required ImmutableArray<LearningChoice> Choices { get; init; }

    /// <summary>Returns null for a record in another format, in which case the agent starts from scratch.</summary>
    /// <exception cref="JsonException">The record has this format, but not its shape.</exception>
    public static LearningRecord? FromJson(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(nameof(Format), out var format)
        && format.ValueKind == JsonValueKind.Number && format.GetDouble() == FormatNow
            ? json.Deserialize(MetaJson.Default.LearningRecord)
            : null;

    public JsonElement ToJson() => JsonSerializer.SerializeToElement(this, MetaJson.Default.LearningRecord);
}

/// <summary>A change of the agent's setting, or of whether it applies.</summary>
/// <param name="AtMs">Unix time.</param>
/// <param name="Knee">The estimated knee at that time, if there was one.</param>
public sealed record LearningChoice(long AtMs, TuningKnobs Setting, KnobHand Hand, double? Knee, long PolicyVersion);
