namespace ShardStore.Balancer.Tests.Placement;

/// <summary>Gives a <see cref="PlacedCluster"/> regions, links and clients. The zones a and b are 2 ms apart, in the
/// region eu. All others are in the region us, 80 ms from those two.</summary>
internal static class ZonedClusters
{
    /// <summary>Two nodes in each of the zones a, b and c, and 24 shards that lie evenly.</summary>
    public static PlacedCluster Three() => new PlacedCluster("abcabc", 24, PlacedCluster.InTurns(6)).WithRegions();

    public static PlacedCluster WithRegions(this PlacedCluster cluster)
    {
        string[] zones = [.. cluster.Snapshot.Nodes.Select(node => node.Zone).Distinct()];
        cluster.Snapshot = cluster.Snapshot with
        {
            Nodes = [.. cluster.Snapshot.Nodes.Select(node => node with { Region = RegionOf(node.Zone) })],
            Links =
            [
                .. zones.SelectMany(_ => zones, (one, other) => new ZoneLink(
                    one, other, one == other ? 0 : RegionOf(one) == RegionOf(other) ? 2000 : 80_000, 0)),
            ],
        };
        return cluster;
    }

    /// <summary>Each shard gets these requests per second on the standalone ports of each zone.</summary>
    public static PlacedCluster Clients(this PlacedCluster cluster, params (string Zone, double PerSecond)[] zones)
    {
        cluster.Snapshot = cluster.Snapshot with { KnowsClientZones = true };
        return cluster.Shards(shard => shard with { Entry = Entry(zones) });
    }

    public static EntryNode Entry(params (string Zone, double PerSecond)[] zones) =>
        new(NodeId.None, 0, zones.Sum(zone => zone.PerSecond))
        {
            Zones = [.. zones.Select(zone => new ZoneRate(zone.Zone, IsStandalone: true, zone.PerSecond))],
        };

    public static PlacedCluster Topology(this PlacedCluster cluster, string json) => cluster.Policy(
        policy => policy with { Topology = PolicyDocument.Parse($$"""{"format":1,"topology":{{json}} }""").Topology });

    public static PlacedCluster Wait(this PlacedCluster cluster, double hours)
    {
        cluster.NowMs += (long)(3_600_000 * hours);
        return cluster;
    }

    public static string ZoneOf(this PlacedCluster cluster, NodeId node) => cluster.Snapshot.Nodes[node.Value - 1].Zone;

    public static int LedIn(this PlacedCluster cluster, string zone) =>
        cluster.Snapshot.Shards.Count(shard => cluster.ZoneOf(shard.Leader) == zone);

    /// <summary>The zones of each shard's replicas, as sorted letters.</summary>
    public static IEnumerable<string> Layouts(this PlacedCluster cluster) => cluster.Snapshot.Shards.Select(
        shard => string.Concat(shard.Replicas.Select(replica => cluster.ZoneOf(replica.Node)).Order()));

    private static string RegionOf(string zone) => zone is "a" or "b" ? "eu" : "us";
}
