using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

/// <summary>Tracks which shards are known to continue the history in the repository. A log can only be replaced while
/// its process is down, so a comparison of the <see cref="LogAnchor"/> stays valid until the leader changes or
/// restarts. Deterministic.</summary>
internal sealed class LogContinuity
{
    private readonly Dictionary<int, Leadership> _asked = [];
    private readonly Dictionary<int, Leadership> _confirmed = [];

    /// <summary>Returns a shard whose log ends before the archived entries, or that continued after its seal.</summary>
    public static int? FindDiverged(ArchiveCatalog catalog, ArchiveSurvey survey) => catalog.ShardsOf(survey.Timeline)
        .Where(each => ReplicaReport.ConfirmedLeader(survey.Replicas[each.Key]) is { } leader
            && (leader.Last < each.Value.Index
                || (each.Value.SealedMs is not null && !leader.IsSealed && leader.First > each.Value.Index + 1)))
        .Min(each => (int?)each.Key);

    public bool IsConfirmed(int shard, Leadership leadership) =>
        _confirmed.TryGetValue(shard, out var confirmed) && confirmed == leadership;

    /// <summary>Whether the shard has been neither confirmed nor extended since the catalog was loaded.</summary>
    public bool IsAsLoaded(int shard) => !_confirmed.ContainsKey(shard);

    /// <summary>No other comparison of the shard may be in progress.</summary>
    public void Ask(ReplicaReport leader) => _asked[leader.Shard] = Leadership.Of(leader);

    public void Note(UploadResult result)
    {
        foreach (var shard in result.Confirmed ?? [])
            _confirmed[shard] = _asked.GetValueOrDefault(shard);
        foreach (var snapshot in result.Snapshots)
            _confirmed.TryAdd(snapshot.Range.Id, default);
    }
}

internal readonly record struct Leadership(ulong Replica, ulong Term, long Process)
{
    public static Leadership Of(ReplicaReport leader) => new(leader.Replica, leader.Term, leader.Process);
}
