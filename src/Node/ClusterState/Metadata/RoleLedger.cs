using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Changes the <see cref="RoleRecord"/>, unless another change has come after version
/// <paramref name="Replaces"/>. The result's id is the new version.</summary>
public abstract record RoleChange(long Replaces) : MetaCommand
{
    public override Feature RequiredFeature() => Features.Standbys;
}

public sealed record SetRole(long Replaces, RoleRecord Record) : RoleChange(Replaces)
{
    /// <summary>The cluster must not use its repository any more.</summary>
    public bool StopsBackup { get; init; }
}

/// <summary>Deletes the cluster's data, and makes it a standby of a repository.</summary>
public sealed record ReseedCluster(long Replaces, BackupSettings Source) : RoleChange(Replaces);

/// <summary>Turns the stores that a standby has replayed into its shards, and lets it serve.</summary>
public sealed record CompletePromotion(long Replaces, ImmutableArray<SeededShard> Shards, ChangeCatalog Changes)
    : RoleChange(Replaces)
{
    /// <summary>Is set for a restore.</summary>
    public RestoredKeys? Restored { get; init; }
}

/// <param name="Id">That of the <see cref="StandbyShard"/>.</param>
/// <param name="Nodes">The first replicas. The first of them becomes the leader.</param>
/// <param name="Seed">The content that they agree on.</param>
public sealed record SeededShard(int Id, ImmutableArray<int> Nodes, ShardSeed Seed);

/// <summary>Applies a <see cref="RoleChange"/>.</summary>
internal static class RoleLedger
{
    private const string Reason = "the role of the cluster has changed";

    public static MetaResult Apply(MetaChange change, RoleChange command)
    {
        var before = RoleRecord.Of(change.State.Cluster);
        if (command.Replaces != before.Version)
            return MetaResult.Undecided("the role of the cluster has changed meanwhile; try again");
        return command switch
        {
            SetRole set => Set(change, set),
            ReseedCluster reseed => Reseed(change, reseed.Source),
            _ => Complete(change, before, (CompletePromotion)command),
        };
    }

    /// <summary>A cluster cannot be without shards, so a standby has an empty one until its promotion.</summary>
    public static MetaResult Reseed(MetaChange change, BackupSettings source)
    {
        var state = change.State;
        if (state.Reshards.Active is { } reshard)
            return MetaResult.Refused($"{ReshardRules.Name(reshard)} is still in progress; try again later");
        if (state.LastShard >= ShardMap.ShardIdMax)
            return OutOfIds();
        var voters = state.Shards.Values.First().Replicas.Where(replica => replica.IsVoter);
        var slots = new ShardRange(TakeIds(change, 1), 0, ShardMap.SlotCount - 1);
        ReplaceShards(change, [NewShard(slots, voters.Select(replica => replica.Node))], ChangeCatalog.Empty);
        change.Set(state.Cluster! with { Backup = null });
        // The users of a former primary have gone to the new one, which may have deleted some.
        var role = RoleRecord.Of(state.Cluster);
        var standby = new StandbyRecord(source with { StartedMs = change.NowMs })
        {
            Users = role.IsStandby ? role.Standby!.Users
                : [.. (state.Users?.Rules.Keys ?? []).Order(StringComparer.Ordinal)],
        };
        return Enter(change, new RoleRecord(ClusterRole.Standby) { Standby = standby });
    }

    private static MetaResult Set(MetaChange change, SetRole set)
    {
        var record = set.Record;
        if (record.Standby is { } standby
            && standby.Shards.Concat(standby.Upcoming).Count(shard => shard.Id == 0) is > 0 and var count)
        {
            if (change.State.LastShard + count > ShardMap.ShardIdMax)
                return OutOfIds();
            var next = TakeIds(change, count);
            standby = standby with { Shards = Number(standby.Shards), Upcoming = Number(standby.Upcoming) };
            record = record with { Standby = standby };

            ImmutableArray<StandbyShard> Number(ImmutableArray<StandbyShard> shards) =>
                [.. shards.Select(shard => shard.Id == 0 ? shard with { Id = next++ } : shard)];
        }
        if (set.StopsBackup)
            change.Set(change.State.Cluster! with { Backup = null });
        return Enter(change, record);
    }

    private static MetaResult Complete(MetaChange change, RoleRecord before, CompletePromotion complete)
    {
        if (complete.Shards.SelectMany(shard => shard.Nodes).Any(node => !change.State.Nodes.ContainsKey(node)))
            return MetaResult.Refused("a node has been removed during the promotion");
        var standby = before.Standby!;
        var shards = standby.Shards.Zip(complete.Shards, (placed, seeded) =>
            NewShard(placed.Source with { Id = seeded.Id }, seeded.Nodes) with { Seed = seeded.Seed });
        ReplaceShards(change, [.. shards], complete.Changes);
        var restore = standby.Restore is null ? null : standby.Restore with { Result = complete.Restored };
        standby = standby with { Shards = [], Upcoming = [], PromotedMs = change.NowMs, Restore = restore };
        return Enter(change, before with { Role = ClusterRole.Primary, Standby = standby });
    }

    private static MetaResult Enter(MetaChange change, RoleRecord record)
    {
        var before = RoleRecord.Of(change.State.Cluster);
        change.Set(change.State.Cluster! with { Role = record with { Version = before.Version + 1 } });
        if (record.Role != before.Role || record.Standby?.Source != before.Standby?.Source)
            change.Record(new EventFields(EventTypes.RoleChanged) { Detail = $"{record.Role}".ToLowerInvariant() });
        return MetaResult.Success with { Id = before.Version + 1 };
    }

    /// <summary>Returns the first of the new ids.</summary>
    private static int TakeIds(MetaChange change, int count)
    {
        var (state, first) = (change.State, change.State.LastShard + 1);
        change.Set(state.Cluster! with
        {
            LastShard = state.LastShard + count,
            FoundingShards = state.FoundingShards,
            FoundingReplicas = state.FoundingReplicas,
        });
        return first;
    }

    private static void ReplaceShards(MetaChange change, ShardRecord[] shards, ChangeCatalog changes)
    {
        var state = change.State;
        foreach (var move in state.ActiveMigrations)
            MigrationLedger.Abandon(change, move, Reason);
        foreach (var old in state.Shards.Values)
        {
            state.RemoveShard(change.Store, change.Index, old.Id);
            state.Reshards = state.Reshards.WithRetired(change, old.Range());
        }
        Array.ForEach(shards, change.Set);
        var cluster = state.Cluster!;
        if (cluster.Changes is null && changes.Version == 0)
            return;
        var version = Math.Max(changes.Version, ChangeStreamLedger.CatalogOf(cluster).Version) + 1;
        var definitions = changes.Definitions.Select(each => each with { Recoveries = cluster.Recoveries });
        change.Set(cluster with { Changes = changes with { Version = version, Definitions = [.. definitions] } });
    }

    /// <summary>The replicas are of the first incarnation, because they do not start closed.</summary>
    private static ShardRecord NewShard(ShardRange range, IEnumerable<int> nodes)
    {
        ImmutableArray<ReplicaRecord> replicas = [.. nodes.Select(node => new ReplicaRecord(
            BootstrapLayout.ReplicaIdOf(BootstrapLayout.FirstIncarnation, node).Value, node, IsVoter: true, 0))];
        return new(
            range.Id, range.FirstSlot, range.LastSlot, replicas, [.. replicas.Select(each => each.ReplicaId)], 0, 0);
    }

    private static MetaResult OutOfIds() =>
        MetaResult.Refused($"the cluster has used all its {ShardMap.ShardIdMax} shard ids; start a new standby");
}
