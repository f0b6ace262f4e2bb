using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The parameters of CONFIG SET that are stored in the cluster metadata, so that they apply to all nodes and
/// survive restarts. They override the node options of the same names.</summary>
public sealed class ClusterParameters(MetadataAccess access, ILogger log)
{
    private long _appliedVersion;

    /// <summary>A client of the standalone port may configure notifications on one node and subscribe on another.
    /// </summary>
    internal static bool Covers(string name, bool isStandalone) => name.ToLowerInvariant() switch
    {
        "maxmemory" or "maxmemory-policy" or "maxmemory-samples" or "lfu-log-factor" or "lfu-decay-time"
            or "split-transactions" or "pipeline-order" or "redis-version" => true,
        "notify-keyspace-events" => isStandalone,
        _ => false,
    };

    internal void ApplyTo(ConfigValues config)
    {
        Apply(command: null);
        access.Meta.Machine.Changed += Apply;

        // They are set one by one, because a later release may store values that this one does not know.
        void Apply(MetaCommand? command)
        {
            IEnumerable<KeyValuePair<string, string>>? changed =
                command is null ? access.Meta.State.Cluster?.Parameters : (command as SetParameters)?.Values;
            foreach (var pair in changed ?? [])
                config.Set([pair]);
            Volatile.Write(ref _appliedVersion, access.Meta.State.Cluster?.ParametersVersion ?? 0);
        }
    }

    /// <summary>Returns null once all reachable nodes use the values, and otherwise the error.</summary>
    internal async Task<string?> StoreAsync(IEnumerable<KeyValuePair<string, string>> pairs)
    {
        var values = pairs.ToImmutableSortedDictionary(pair => pair.Key.ToLowerInvariant(), pair => pair.Value);
        var result = await new MetadataRollout(access, NodeQuestions.ParametersVersion, log)
            .CommitAsync(new SetParameters(values), isIdempotent: true).ConfigureAwait(false);
        if (!result.Ok)
            return $"ERR failed to store the parameters in the cluster: {result.Error}";
        return Volatile.Read(ref _appliedVersion) >= result.Id
            ? null : "ERR the change was committed, but this node has not applied it yet";
    }

    /// <summary>Like <see cref="StoreAsync"/>, for values that have not been checked yet.</summary>
    internal async Task<string?> RestoreAsync(IReadOnlyList<KeyValuePair<string, string>> pairs, ConfigValues config) =>
        pairs.FirstOrDefault(pair => !Covers(pair.Key, isStandalone: true)).Key is { } other
            ? $"ERR '{other}' is not a setting that the cluster stores"
            : config.Check(pairs) ?? await StoreAsync(pairs).ConfigureAwait(false);
}
