using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Admin.Contracts;
using static System.FormattableString;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>The alert for each node whose disk the balancer considers slow. Every node can evaluate it.</summary>
internal static class SlowDiskAlerts
{
    public static IEnumerable<AlertView> Of(ClusterReading reading) => reading.SlowDisks.Select(disk => new AlertView
    {
        Kind = "slowDisk",
        Severity = "warning",
        Text = $"{Describe(reading, disk)} {Consequence(reading, disk)}",
        SinceUnixMs = 0,
        Node = reading.NameOf(disk.Node.Value),
        Value = disk.SyncMs,
    });

    public static string Describe(ClusterReading reading, SlowDisk disk) =>
        $"{reading.NameOf(disk.Node.Value)} {(disk.IsRecovering ? "had" : "has")} a slow disk: its log syncs take "
        + Invariant($"{disk.SyncMs:0.#} ms, and those of the other nodes {disk.PeerSyncMs:0.#} ms.");

    private static string Consequence(ClusterReading reading, SlowDisk disk)
    {
        var led = reading.View.Map.Shards.Count(shard => shard.LeaderNode == disk.Node.Value);
        return led == 0 ? "It leads no shards until its disk has been healthy for a while."
            : $"It still leads {led} of the shards. " + (PlacementAlerts.WhyNothingStarts(reading)
                ?? "Their leaders move away if most of their replicas are on healthy disks.");
    }
}
