using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>The tables of `ctl topology`.</summary>
internal static class TopologyDrawing
{
    public static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var topology = client.Parse(json, AdminJson.Default.TopologyView);
        if (topology.LossTolerance is { } tolerance)
            screen.Say(tolerance.Summary);
        var zones = Table("zone", "region", "nodes>", "votes>", "leads>", "replicas>");
        foreach (var zone in topology.Zones)
        {
            zones.Row(
                Text(zone.Zone), Text(zone.Region), Text($"{zone.Nodes.Count}"), Text($"{zone.MetadataVotes}"),
                Text($"{zone.Leaders}"), Text($"{zone.Replicas}"));
        }
        screen.Write(zones);
        screen.WriteLine();
        if (topology.Links.Count == 0)
        {
            screen.Say("No link between two nodes has been measured.");
            return;
        }
        var links = Table(
            "from", "to", "round trip>", "bandwidth>", "replication>", "forwarding>", "copies>", "other>");
        foreach (var link in topology.Links)
        {
            links.Row(
                Text(link.From), Text(link.To), Text(link.RoundTripMs is { } ms ? Quantity.Ms(ms) : null),
                Rate(link.BandwidthBytesPerSecond), Rate(link.ReplicationBytesPerSecond),
                Rate(link.ForwardingBytesPerSecond), Rate(link.CopyBytesPerSecond), Rate(link.OtherBytesPerSecond));
        }
        screen.Write(links);
    }

    private static Cell Rate(long? bytesPerSecond) =>
        Text(bytesPerSecond is { } known ? $"{Quantity.Bytes(known)}/s" : null);
}
