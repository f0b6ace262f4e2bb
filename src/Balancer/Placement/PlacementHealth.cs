using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>A shard with fewer voters on live nodes than it should have.</summary>
public readonly record struct UnderReplicatedShard(ShardId Shard, int Live, int Wanted);

/// <summary>The node that is farthest from its fair share of the leaders, the replicas or the bytes. A distance that
/// comes from a <see cref="DeliberateMove"/> does not count.</summary>
/// <param name="Node"><see cref="NodeId.None"/> if there is nothing to share.</param>
/// <param name="Amount">What it has, corrected for such moves.</param>
/// <param name="Share">What it should have.</param>
/// <param name="IsBeyondTolerance">Whether the distance is more than the planner leaves when it is at rest.</param>
public readonly record struct Unevenness(NodeId Node, double Amount, double Share, bool IsBeyondTolerance)
{
    /// <summary>The distance as a fraction of the share; 0 is perfectly even.</summary>
    public double Ratio => Share > 0 ? Math.Abs(Amount - Share) / Share : 0;
}

/// <summary>How far the present placement is from the desired one, whatever the balancer's mode. Moves in flight do not
/// count until they have ended.</summary>
public sealed record PlacementHealth
{
    /// <summary>A count is uneven beyond this part of the share, and beyond <see cref="CountSlackMin"/> shards. Both
    /// are wider than the planner's own tolerance, which applies to pairs of nodes.</summary>
    private const double CountSlack = 0.2;
    private const double CountSlackMin = 2;

    /// <summary>In the order of their ids.</summary>
    public required ImmutableArray<UnderReplicatedShard> UnderReplicated { get; init; }

    /// <summary>Shards with a replica that belongs in another zone; see <see cref="Crowding"/>.</summary>
    public required ImmutableArray<ShardId> ZoneViolations { get; init; }

    public required Unevenness Leaders { get; init; }
    public required Unevenness Replicas { get; init; }
    public required Unevenness Bytes { get; init; }

    public static PlacementHealth Of(ClusterSnapshot snapshot)
    {
        SnapshotChecks.Check(snapshot);
        var layout = new PlanLayout(snapshot);
        var (nodes, shards) = (layout.Nodes, layout.Shards);
        var (rules, evenness) = (new ReplicaRules(snapshot, layout), new Evenness(layout, snapshot.HasAllSizes));
        var all = Enumerable.Range(0, shards.Length);
        var distance = DistanceHarm.Of(snapshot, layout, new PlanTimes(1, 1, 1));
        var excused = Math.Max(evenness.LeadersNearClients, distance is null ? 0 : all.Count(
            shard => shards[shard].Replicas.Any(
                replica => layout.Index.TryFind(replica.Node, out var node) && distance.IsFar(shard, node))));
        return new PlacementHealth
        {
            UnderReplicated =
            [
                .. all.Select(shard => (shards[shard].Id, Voters: rules.Voters(shard)))
                    .Where(shard => shard.Voters.Live < shard.Voters.Wanted)
                    .Select(shard => new UnderReplicatedShard(shard.Id, shard.Voters.Live, shard.Voters.Wanted)),
            ],
            ZoneViolations = [.. all.Where(rules.IsCrowded).Select(shard => shards[shard].Id)],
            Leaders = Worst(nodes, evenness.Leaders, CountSlackMin + excused),
            Replicas = Worst(nodes, evenness.Replicas, CountSlackMin),
            Bytes = Worst(nodes, evenness.Bytes, CountSlackMin * evenness.MeanShardBytes),
        };
    }

    private static Unevenness Worst(NodeLoad[] nodes, ShareTally tally, double slackMin) => Enumerable
        .Range(0, nodes.Length).Where(node => tally.Share(node) > 0)
        .Select(node => new Unevenness(
            nodes[node].Id, tally.Credited(node), tally.Share(node),
            Math.Abs(tally.Excess(node)) > Math.Max(slackMin, CountSlack * tally.Share(node))))
        .DefaultIfEmpty().MaxBy(node => (node.IsBeyondTolerance, node.Ratio));
}
