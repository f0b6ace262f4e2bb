namespace ShardStore.Balancer;

/// <summary>Finds the zones whose nodes seem to lack a setting or to misspell one. Such a zone looks like a failure
/// domain of its own, which would attract a replica of every shard.</summary>
public static class ZoneNames
{
    /// <summary>The zone of a node that has neither a zone nor a region.</summary>
    public const string Default = "default";

    /// <summary>Returns what the nodes of each doubtful zone have, such as "no region".</summary>
    /// <param name="nodes">The places of the nodes that are up, oldest node first.</param>
    public static Dictionary<string, string> FindDoubtful(IReadOnlyCollection<(string Zone, string Region)> nodes)
    {
        var zones = Spellings(nodes.Select(node => node.Zone));
        var regions = Spellings(nodes.Select(node => node.Region));
        var regionsWithZones = nodes.Where(HasZone).Select(node => node.Region).ToHashSet();
        var hasRegions = nodes.Any(node => node.Region.Length > 0);
        var doubts = new Dictionary<string, string>();
        foreach (var (zone, region) in nodes.Distinct())
        {
            if (hasRegions && region.Length == 0)
                doubts[zone] = HasZone((zone, region)) ? "no region" : "no zone or region";
            else if (!HasZone((zone, region)) && regionsWithZones.Contains(region))
                doubts[zone] = "no zone";
            else if (regions[region] != region)
                doubts[zone] = $"the region '{region}' instead of '{regions[region]}'";
            else if (zones[zone] != zone)
                doubts[zone] = $"the zone '{zone}' instead of '{zones[zone]}'";
        }
        return doubts;
    }

    /// <summary>A node that has only a region uses it as its zone.</summary>
    private static bool HasZone((string Zone, string Region) node) =>
        node.Zone is not ("" or Default) && node.Zone != node.Region;

    /// <summary>Maps each name to its most common spelling, or among equals to the first one.</summary>
    private static Dictionary<string, string> Spellings(IEnumerable<string> names) => names
        .GroupBy(name => name).OrderByDescending(same => same.Count()).Select(same => same.Key)
        .Distinct(StringComparer.OrdinalIgnoreCase).ToDictionary(name => name, StringComparer.OrdinalIgnoreCase);
}
