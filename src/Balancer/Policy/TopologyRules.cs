using System.Collections.Immutable;
using System.Net;

namespace ShardStore.Balancer;

/// <summary>What one gigabyte costs, in any one currency. Traffic within a zone is free.</summary>
public sealed record TrafficPrices
{
    public double BetweenZones { get; init; }
    public double BetweenRegions { get; init; }
}

/// <summary>Clients of the cluster port whose address is in <see cref="Subnet"/> are in <see cref="Zone"/>.</summary>
public sealed record ClientSubnet
{
    /// <summary>In CIDR notation, such as 10.0.1.0/24.</summary>
    public string Subnet { get; init; } = "";

    public string Zone { get; init; } = "";
}

/// <summary>The part of the policy that describes zones and regions. It may name some that have no nodes yet.</summary>
public sealed record TopologyRules
{
    public const int SubnetsMax = 256;

    public static readonly TopologyRules Default = new();

    /// <summary>Groups of zones in order of preference. Zones that are not listed come last.</summary>
    public ImmutableArray<ImmutableArray<string>> LeaderZones { get; init; } = [];

    /// <summary>Whether a leadership may go to a less preferred zone to relieve a node.</summary>
    public bool OverloadOverridesLeaderZones { get; init; } = true;

    /// <summary>The regions that may hold replicas. If it is empty, all may.</summary>
    public ImmutableArray<string> ReplicaRegions { get; init; } = [];

    public TrafficPrices PricePerGigabyte { get; init; } = new();

    public ImmutableArray<ClientSubnet> ClientSubnets { get; init; } = [];

    /// <summary>0 for the most preferred zones, and for all if none is preferred.</summary>
    public int LeaderRankOf(string zone)
    {
        var rank = 0;
        while (rank < LeaderZones.Length && !LeaderZones[rank].Contains(zone))
            rank++;
        return rank;
    }

    internal void Check()
    {
        var listed = new HashSet<string>();
        foreach (var (i, group) in LeaderZones.Index())
        {
            var path = $"$.topology.leaderZones[{i}]";
            if (group.IsEmpty)
                throw new PolicyException(path, "must list at least one zone");
            CheckNames(group, path, listed);
        }
        CheckNames(ReplicaRegions, "$.topology.replicaRegions", []);
        if (ClientSubnets.Length > SubnetsMax)
        {
            throw new PolicyException(
                "$.topology.clientSubnets", $"has {ClientSubnets.Length} entries; at most {SubnetsMax} are allowed");
        }
        var subnets = new HashSet<IPNetwork>();
        foreach (var (i, client) in ClientSubnets.Index())
        {
            var path = $"$.topology.clientSubnets[{i}]";
            if (!IPNetwork.TryParse(client.Subnet, out var subnet))
                throw new PolicyException($"{path}.subnet", $"'{client.Subnet}' is not a subnet such as 10.0.1.0/24");
            if (!subnets.Add(subnet))
                throw new PolicyException($"{path}.subnet", $"'{client.Subnet}' is listed twice");
            CheckName(client.Zone, $"{path}.zone");
        }
    }

    private static void CheckNames(ImmutableArray<string> names, string path, HashSet<string> listed)
    {
        foreach (var (i, name) in names.Index())
        {
            CheckName(name, $"{path}[{i}]");
            if (!listed.Add(name))
                throw new PolicyException($"{path}[{i}]", $"'{name}' is listed twice");
        }
    }

    private static void CheckName(string name, string path)
    {
        if (string.IsNullOrWhiteSpace(name))
            throw new PolicyException(path, "is empty; use the name that the nodes have in their settings");
    }
}
