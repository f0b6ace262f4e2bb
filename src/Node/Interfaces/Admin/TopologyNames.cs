using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Compares the zones and regions that the policy and the nodes name.</summary>
internal static class TopologyNames
{
    private const string ReplicaRegions = "replicaRegions";

    /// <summary>A policy may name a place whose nodes join later. A new name is rejected only if it differs in case
    /// from a real one, or if it may stand for a region that would be emptied.</summary>
    /// <exception cref="PolicyException">A name is probably misspelled.</exception>
    public static void Check(ClusterReading reading, TopologyRules proposed)
    {
        var current = reading.Policy.Topology;
        var emptied = Excluded(reading, proposed).Except(Excluded(reading, current)).FirstOrDefault();
        foreach (var name in Unknown(reading, proposed).ExceptBy(Unknown(reading, current).Select(KeyOf), KeyOf))
        {
            if (name.DiffersInCase)
                throw new PolicyException(name.Path, name.Text);
            if (name.Field == ReplicaRegions && emptied is not null)
            {
                throw new PolicyException(name.Path, $"{name.Text} The region '{emptied}' would lose all its replicas. "
                    + $"If you intend that, leave out '{name.Name}' until it has nodes.");
            }
        }

        static (string, string) KeyOf(UnknownName name) => (name.Field, name.Name);
    }

    /// <summary>Null if every name matches a node.</summary>
    public static string[]? Warnings(ClusterReading reading, TopologyRules rules) =>
        Unknown(reading, rules).Select(name => $"{name.Path}: {name.Text}").ToArray() is [_, ..] all ? all : null;

    /// <summary>The regions of nodes that may hold no replicas. A list that matches no node is ignored.</summary>
    public static string[] Excluded(ClusterReading reading, TopologyRules rules) =>
        RegionsOf(reading) is var regions && regions.Any(rules.ReplicaRegions.Contains)
            ? [.. regions.Except(rules.ReplicaRegions)]
            : [];

    public static IEnumerable<AlertView> Alerts(ClusterReading reading)
    {
        var up = reading.View.Nodes.Where(node => !reading.IsDown(node.Number)).ToArray();
        var doubts = ZoneNames.FindDoubtful([.. up.Select(node => (node.Zone, reading.Regions.Of(node.Zone)))]);
        foreach (var node in up.Where(node => doubts.ContainsKey(node.Zone)))
        {
            yield return Alert("zoneMismatch", node.Name, $"Unlike other nodes, {node.Name} has {doubts[node.Zone]}. "
                + "Until that is corrected, replicas move between it and them only when necessary.");
        }
        if (Warnings(reading, reading.Policy.Topology) is [var first, ..])
            yield return Alert("unknownZone", node: null, $"In the policy, {first}");
    }

    /// <summary>Clients may well be in a zone without nodes.</summary>
    private static IEnumerable<UnknownName> Unknown(ClusterReading reading, TopologyRules rules)
    {
        string[] zones = [.. reading.View.Nodes.Select(node => node.Zone).Distinct()];
        return Unknown(ReplicaRegions, [.. rules.ReplicaRegions], RegionsOf(reading))
            .Concat(Unknown("leaderZones", [.. rules.LeaderZones.SelectMany(group => group)], zones))
            .Concat(Unknown("clientSubnets", [.. rules.ClientSubnets.Select(subnet => subnet.Zone)], zones)
                .Where(name => name.DiffersInCase));
    }

    private static IEnumerable<UnknownName> Unknown(string field, string[] listed, string[] known) =>
        listed.Except(known).Select(name => new UnknownName(
            field, name, Array.Find(known, other => other.Equals(name, StringComparison.OrdinalIgnoreCase))
                ?? Suggestion.For(name, known.Except([.. listed, ""])).FirstOrDefault()));

    private static string[] RegionsOf(ClusterReading reading) =>
        [.. reading.View.Nodes.Select(node => reading.Regions.Of(node.Zone)).Distinct()];

    private static AlertView Alert(string kind, string? node, string text) =>
        new() { Kind = kind, Severity = "warning", Node = node, Text = text, SinceUnixMs = 0 };

    private sealed record UnknownName(string Field, string Name, string? Likely)
    {
        public bool DiffersInCase => Name.Equals(Likely, StringComparison.OrdinalIgnoreCase);

        public string Path => $"$.topology.{Field}";

        public string Text => $"no node is in the {(Field == ReplicaRegions ? "region" : "zone")} '{Name}'"
            + (Likely is null ? "." : $"; did you mean '{Likely}'?");
    }
}
