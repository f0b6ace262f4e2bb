using System.Globalization;

namespace ShardStore.Balancer;

/// <summary>The sentences that explain splits, merges and the spreading of reads. They name slots but never keys, which
/// are data.</summary>
internal static class ReshardExplanations
{
    /// <summary>From this share of a shard's requests on, one slot is the reason why the shard is busy.</summary>
    private const double HotShare = 0.5;

    public static string ForOverload(string node, Resource resource, double seconds, ShardId shard, ShardPieces pieces)
    {
        var state = seconds > 0
            ? $"A shortage of {resource.Words()} is expected on {node} within {Explanations.Duration(seconds)}"
            : $"There is a shortage of {resource.Words()} on {node}";
        return $"{state}, and moving whole shards is not enough. Splitting shard {shard} into {pieces.Shares.Length} "
            + $"lets the pieces move separately. The busiest gets {Percent(pieces.Shares.Max())} of its requests.";
    }

    public static string ForSize(ShardLoad shard, double bytesMax, ShardPieces pieces) =>
        $"Shard {shard.Id} holds {Bytes(shard.SizeBytes)}, and limits.shardBytesMax is {Bytes(bytesMax)}. Splitting it "
        + $"into {pieces.Shares.Length} keeps moves and repairs short.";

    public static string ForGrowth(
        ShardId shard, bool isLoad, double share, (int Shards, int Nodes) cluster, ShardPieces pieces) =>
        $"The cluster has only {cluster.Shards} {(cluster.Shards == 1 ? "shard" : "shards")} for {cluster.Nodes} "
        + $"nodes, and shard {shard} has {Percent(share)} of the {(isLoad ? "load" : "data")}. Splitting it into "
        + $"{pieces.Shares.Length} lets the balancer spread it over more nodes.";

    public static string ForMerge(ShardId first, ShardId second, double nodeShare, double bytes) =>
        $"Shards {first} and {second} are adjacent. Together they hold {Bytes(bytes)} and need {Percent(nodeShare)} of "
        + "a node's CPU at their peak, so one shard is enough.";

    public static string ForSpread(ShardLoad shard, SlotShares slots, string node) =>
        $"{HotSlot(shard, slots)} and overloads {node}. Most of the work is reads, so the shard's followers will serve "
        + "an equal share of them. Run `ctl hotkeys` to find the keys.";

    public static string ForSpreadEnd(ShardId shard, string node) =>
        $"The reads of shard {shard} fit on {node} again, so its followers no longer need to serve them.";

    /// <summary>Null unless one slot has most of the shard's requests.</summary>
    public static string? ForHotSlot(ShardLoad shard, string node, double excessOps) =>
        shard.Layout is { } layout && new SlotShares(layout) is { HottestShare: >= HotShare } slots
        && (slots.IsKnown || layout.Slots == 1)
            ? $"{HotSlot(shard, slots)} and overloads {node}. No move or split can divide a slot. Run `ctl hotkeys` to "
                + "find the keys, and spread them over more slots or reduce their load by "
                + $"{excessOps.ToString("F0", CultureInfo.InvariantCulture)} ops/s."
            : null;

    private static string HotSlot(ShardLoad shard, SlotShares slots) =>
        $"Slot {shard.Layout!.FirstSlot + slots.Hottest} receives {Percent(slots.HottestShare)} of the requests of "
        + $"shard {shard.Id}";

    private static string Percent(double fraction) => Explanations.Percent(fraction);

    private static string Bytes(double bytes) => bytes >= 1e9
        ? (bytes / 1e9).ToString("0.#", CultureInfo.InvariantCulture) + " GB"
        : (bytes / 1e6).ToString("0.#", CultureInfo.InvariantCulture) + " MB";
}
