using System.Text.Json.Serialization;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Archive;

/// <summary>The part of the cluster metadata that a restore can carry into another cluster.</summary>
internal sealed record ArchivedMetadata(
    Dictionary<string, string> Users, string? Policy, byte[][] Libraries, Dictionary<string, string> Settings)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ChangeDefinition>? ChangeStreams { get; init; }

    /// <inheritdoc cref="ChangeCatalog.Retired"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ChangeDefinition>? RetiredStreams { get; init; }

    /// <inheritdoc cref="ChangeCatalog.Version"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long StreamsVersion { get; init; }

    /// <summary>The slots of the shards that the load profiles name, because a standby has other ids.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ShardRange[]? ProfileRanges { get; init; }

    /// <summary>The plus sign makes the backup archive the ranges when an upgrade is finalized.</summary>
    public static string RevisionOf(MetaState state) => string.Join(
        '.', state.Cluster!.Recoveries, state.Users?.Version, state.Policy?.Version, state.Scripts.Version,
        state.Cluster.ParametersVersion) + (CatalogOf(state) is { } catalog ? $".{catalog.Version}" : "")
        + (HasRanges(state) ? "+" : "");

    public static ArchivedMetadata Of(MetaState state) => new(
        state.Users?.Rules.ToDictionary() ?? [], state.Policy?.Json,
        [.. state.Scripts.Libraries.Values.Select(library => library.Source)],
        state.Cluster!.Parameters?.ToDictionary() ?? [])
    {
        ChangeStreams = CatalogOf(state)?.Definitions,
        RetiredStreams = CatalogOf(state)?.Retired,
        StreamsVersion = CatalogOf(state)?.Version ?? 0,
        ProfileRanges = HasRanges(state) ? [.. ProfileRangesOf(state)] : null,
    };

    private static bool HasRanges(MetaState state) =>
        state.Policy is not null && Features.Standbys.IsEnabledAt(state.FinalizedLevel);

    private static IEnumerable<ShardRange> ProfileRangesOf(MetaState state)
    {
        foreach (var id in PolicyDocument.ProfilesOf(state.Policy!.Json).SelectMany(each => each.Shards).Distinct())
        {
            if (state.Shards.TryGetValue(id, out var shard))
                yield return shard.Range();
            else if (state.Reshards.Retired.TryGetValue(id, out var range))
                yield return range;
        }
    }

    private static ChangeCatalog? CatalogOf(MetaState state) =>
        Features.ResilientStreams.IsEnabledAt(state.FinalizedLevel) ? state.Cluster!.Changes : null;
}
