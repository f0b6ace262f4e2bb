using System.Text.Json.Serialization;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Control.Purging;

/// <summary>How far a node is with a purge.</summary>
/// <param name="WaitsFor">Completes "it waits for". Null once the node has nothing more to do.</param>
internal sealed record PurgeReport(string? WaitsFor)
{
    public int ReplicasLeft { get; init; }

    public long RewrittenBytes { get; init; }

    /// <summary>An RDB file from before the purge. It may be somebody's only backup, so it is not deleted.</summary>
    public string? KeptFile { get; init; }
}

/// <summary>How far some of a node's stores are with a purge.</summary>
/// <param name="Left">The number of stores that are not finished.</param>
/// <param name="WaitsFor">What one of those waits for.</param>
/// <param name="RewrittenBytes">The size of the logs that have been rewritten.</param>
/// <param name="Directories">The directories of all these stores.</param>
internal sealed record StoreProgress(int Left, string? WaitsFor, long RewrittenBytes, string[] Directories);

internal sealed record ShardPurge(int Shard, long Purge);

internal static class PurgeQuestions
{
    /// <summary>Starts the purge with that id on a node, or takes its next step. It must be repeated until the node
    /// waits for nothing.</summary>
    public static Question<long, PurgeReport> Continue { get; } =
        Formats.Json<long, PurgeReport>(ControlKind.ContinuePurge, () => PurgeJson.Default);

    /// <summary>Asks a shard's leader for the <see cref="PurgeBarrier.Index"/>.</summary>
    public static Question<ShardPurge, ulong> Prepare { get; } =
        Formats.Json<ShardPurge, ulong>(ControlKind.PreparePurge, () => PurgeJson.Default);
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(PurgeReport))]
[JsonSerializable(typeof(ShardPurge))]
[JsonSerializable(typeof(ulong))]
internal sealed partial class PurgeJson : JsonSerializerContext;
