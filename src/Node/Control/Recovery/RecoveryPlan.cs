using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Recovery;

/// <summary>How a shard continues after it has lost its majority.</summary>
/// <param name="Range">The shard.</param>
/// <param name="Replica">Its only replica from then on.</param>
/// <param name="LastMs">Writes that were acknowledged after this time may be lost.</param>
internal sealed record ShardRecovery(ShardRange Range, SoleReplica Replica, long LastMs)
{
    /// <summary>No replica has survived, so the shard starts without keys.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>The shard only supplies the records of its successors, and does not serve again.</summary>
    public bool IsParent { get; init; }
}

/// <summary>Decides from the survivors' reports which groups have lost their majority, and which replica continues each
/// of them. A plan for a recovery that was interrupted contains only the remaining work. Deterministic.</summary>
internal sealed class RecoveryPlan
{
    /// <summary>The surviving metadata may not know the replica ids that were assigned last.</summary>
    private const ulong ReplicaIdMargin = 1024;

    private readonly ILookup<int, SurvivingReplica> _replicas;
    private readonly List<ShardRecovery> _shards = [];
    private readonly int _self;

    /// <param name="reports">Those of all nodes that answer.</param>
    /// <param name="lost">The names that the operator has given.</param>
    /// <param name="self">The node that carries the plan out.</param>
    /// <exception cref="RecoveryException">The names are not exactly those of the members that are silent.</exception>
    public RecoveryPlan(IReadOnlyList<SurvivorReport> reports, IReadOnlyList<string> lost, int self)
    {
        _self = self;
        _replicas = reports.SelectMany(report => report.Replicas).ToLookup(replica => replica.State.Shard);
        var metadata = Newest(_replicas[(int)BootstrapLayout.MetaGroup]);
        Layout = reports.FirstOrDefault(report => report.Node == metadata?.State.Node)?.Layout
            ?? throw new RecoveryException("no surviving node has the cluster metadata; restore a backup instead");
        Lost = [.. lost.Distinct().Select(name => Resolve(name, reports)).Where(node => !node.IsLost)];
        var silent = Layout.Nodes.Except(Lost).FirstOrDefault(node => reports.All(each => each.Node != node.Number));
        if (silent is not null)
        {
            throw new RecoveryException(
                $"{silent.Name} does not answer; start it with this release, or add it to --lost", isTemporary: true);
        }
        Metadata = Lost.Count == 0 || HasMajority((int)BootstrapLayout.MetaGroup) ? null : metadata;
        var reshard = Layout.Reshard is { Stage: >= ReshardStage.Copying } started ? started : null;
        if (reshard is not null)
            IsSealed = PlanReshard(reshard);
        foreach (var shard in Layout.Shards.Where(shard => reshard?.Shards.Contains(shard.Id) != true))
        {
            if (!HasMajority(shard.Id))
                Add(shard.Range(), BestOf(shard.Id));
        }
        var named = _replicas.SelectMany(all => all).SelectMany(replica => replica.NamedShards);
        UnknownShards = [.. named.Except(Layout.Shards.Select(shard => shard.Id)).Except(Layout.Retired).Order()];
        Continuing = [.. Layout.Shards.Select(shard => ContinuingOf(shard.Id)).OfType<SurvivingReplica>()];
    }

    public ClusterLayout Layout { get; }

    /// <summary>The lost nodes that are still members.</summary>
    public IReadOnlyList<NodeRecord> Lost { get; }

    /// <summary>The replica that continues the metadata, or null if that has a majority.</summary>
    public SurvivingReplica? Metadata { get; }

    /// <summary>Parents precede their children.</summary>
    public IReadOnlyList<ShardRecovery> Shards => _shards;

    /// <inheritdoc cref="RecoverCluster.IsSealed"/>
    public bool IsSealed { get; }

    /// <inheritdoc cref="RecoverCluster.UnknownShards"/>
    public IReadOnlyList<int> UnknownShards { get; }

    public bool HasWork => Lost.Count > 0 || _shards.Count > 0 || UnknownShards.Count > 0;

    /// <summary>For each shard, the replica whose log it continues with.</summary>
    public IReadOnlyList<SurvivingReplica> Continuing { get; }

    public bool HasLeaders => Layout.Shards.Select(shard => shard.Id).Append((int)BootstrapLayout.MetaGroup)
        .All(id => ReplicaReport.ConfirmedLeader(_replicas[id].Select(replica => replica.State)) is not null);

    public RecoverCluster Command => new(
        [.. Lost.Select(node => node.Number)], [.. _shards.Select(shard => shard.Replica)], IsSealed,
        CommandLevel.Current)
    {
        LostAfterMs = Metadata?.LastMs,
        UnknownShards = UnknownShards,
    };

    /// <summary>The time from which a shard may lack entries, which is 0 if it loses all of them, or null if it loses
    /// none.</summary>
    public long? LossAfterMs(int shard)
    {
        if (_shards.Find(forced => forced.Range.Id == shard) is { } recovery)
            return recovery.IsParent ? null : recovery.IsEmpty ? 0 : recovery.LastMs;
        var isAbandoned = !IsSealed && Layout.Reshard is { } reshard
            && reshard.Children.Any(child => child.Id == shard)
            && _shards.Exists(forced => reshard.Shards.Contains(forced.Range.Id));
        var isKnown = Array.Exists(Layout.Shards, each => each.Id == shard) || Layout.Retired.Contains(shard);
        return isAbandoned || !isKnown ? 0 : null;
    }

    public RecoveryOrder OrderFor(int node)
    {
        var highest = _replicas.SelectMany(all => all).Max(replica => replica.State.Version);
        return new RecoveryOrder(
            Metadata?.State.Node == node ? Command : null, [.. _shards.Where(shard => shard.Replica.Node == node)],
            new VersionBound(highest, Layout.Cluster.FoundedMs));
    }

    /// <summary>As in an election, this log has every committed entry that any of the others has.</summary>
    private static SurvivingReplica? Newest(IEnumerable<SurvivingReplica> replicas) =>
        replicas.MaxBy(replica => (replica.LastTerm, replica.State.Last, -replica.State.Node));

    /// <summary>A node deletes a replica that a move has retired as soon as it learns of that, which may be at any
    /// moment of the recovery.</summary>
    private IEnumerable<SurvivingReplica> OnRecord(int shard) =>
        Array.Find(Layout.Shards, each => each.Id == shard) is { } record
            ? _replicas[shard].Where(replica => record.Replicas.Any(each => each.ReplicaId == replica.State.Replica))
            : _replicas[shard];

    /// <summary>While the metadata has no majority, no node learns that its replica is retired, so such a replica can
    /// save a shard that has no other.</summary>
    private SurvivingReplica? BestOf(int shard) => Newest(OnRecord(shard).Where(replica => !replica.IsClosed))
        ?? (Metadata is null ? null : Newest(_replicas[shard].Where(replica => !replica.IsClosed)));

    private SurvivingReplica? ContinuingOf(int shard) => _shards.Find(forced => forced.Range.Id == shard) is { } sole
        ? _replicas[shard].FirstOrDefault(replica => replica.State.Replica == sole.Replica.Replica)
        : Newest(_replicas[shard]);

    private NodeRecord Resolve(string name, IReadOnlyList<SurvivorReport> reports)
    {
        var node = Layout.Nodes.Concat(Enumerable.Reverse(Layout.Removed)).FirstOrDefault(each => each.Name == name)
            ?? throw new RecoveryException($"--lost '{name}': is not a node; nodes are "
                + string.Join(", ", Layout.Nodes.Select(each => each.Name)));
        var answers = reports.Any(report => report.Node == node.Number);
        // An empty node may take the name as soon as the first step of the recovery has freed it.
        if ((answers || node.DiskId.Length == 0)
            && Array.FindLast(Layout.Removed, each => each.IsLost && each.Name == name) is { } predecessor)
            return predecessor;
        return !answers ? node : throw new RecoveryException(
            $"--lost '{name}': the node is running; name only nodes that are gone for good");
    }

    /// <summary>A group that can elect a leader by itself must never be forced, because it would then exist
    /// twice.</summary>
    private bool HasMajority(int group)
    {
        var replicas = _replicas[group].Select(replica => replica.State).ToList();
        var informed = replicas.Where(replica => replica.Voters.Length > 0).GroupBy(replica => replica.Applied);
        return ReplicaReport.ConfirmedLeader(replicas) is not null
            || informed.MaxBy(same => same.Key)?.All(replica => replica.IsMajority(replicas)) == true;
    }

    /// <summary>The children are rebuilt from their parents, so all must continue on one node. If no node has all the
    /// seals, the parents continue instead. Returns whether the split or merge is completed.</summary>
    private bool PlanReshard(ReshardRecord reshard)
    {
        var needed = reshard.Stage == ReshardStage.Copying ? reshard.Parents.Select(range => range.Id) : reshard.Shards;
        if (needed.All(HasMajority))
            return reshard.Parents.SelectMany(parent => _replicas[parent.Id]).Any(replica => replica.HasSeal);
        var chosen = reshard.Shards.SelectMany(OnRecord).GroupBy(replica => replica.State.Node)
            .Select(node => node.ToDictionary(replica => replica.State.Shard))
            .Where(held => reshard.Shards.All(held.ContainsKey)
                && (reshard.Parents.All(parent => held[parent.Id].HasSeal)
                    || reshard.Children.All(child => !held[child.Id].IsClosed)))
            .MaxBy(held => held.Values.Sum(replica => (long)replica.State.Last));
        foreach (var parent in reshard.Parents)
        {
            Add(parent, chosen?[parent.Id] ?? BestOf(parent.Id));
            _shards[^1] = _shards[^1] with { IsParent = chosen is not null };
        }
        if (chosen is null)
            return false;
        var sealedMs = reshard.Parents.Max(parent => chosen[parent.Id].LastMs);
        foreach (var child in reshard.Children)
            Add(child, chosen[child.Id] with { LastMs = Math.Max(chosen[child.Id].LastMs, sealedMs) });
        return true;
    }

    /// <summary>An empty shard is created on the node that is the first to know the new metadata.</summary>
    private void Add(ShardRange range, SurvivingReplica? survivor)
    {
        var node = survivor?.State.Node ?? Metadata?.State.Node ?? _self;
        var id = survivor?.State.Replica
            ?? BootstrapLayout.ReplicaIdOf(Layout.Cluster.NextReplica + ReplicaIdMargin, node).Value;
        var lastMs = survivor is { LastMs: > 0 } ? survivor.LastMs : Layout.Cluster.FoundedMs;
        _shards.Add(new(range, new SoleReplica(range.Id, id, node), lastMs) { IsEmpty = survivor is null });
    }
}

/// <summary>A recovery cannot be planned or applied. The message is one line for the operator.</summary>
internal sealed class RecoveryException(string message, bool isTemporary = false) : Exception(message)
{
    public bool IsTemporary => isTemporary;
}
