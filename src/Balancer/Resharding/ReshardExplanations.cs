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

    public static string ForLoop(ShardLoad shard, double cores, ShardPieces pieces) =>
        $"Shard {shard.Id} is expected to need {Cores(cores)}, but runs on a single event loop. Splitting it into "
        + $"{pieces.Shares.Length} lets more loops serve it.";

    public static string ForSize(ShardLoad shard, MoveLimits limits, ShardPieces pieces)
    {
        var reason = shard.SizeBytes > limits.ShardBytesMax
            ? $"and limits.shardBytesMax is {Bytes(limits.ShardBytesMax)}"
            : $"which takes {Explanations.Duration(shard.SizeBytes / limits.BytesPerSecondMax)} to copy";
        return $"Shard {shard.Id} holds {Bytes(shard.SizeBytes)}, {reason}. Splitting it into {pieces.Shares.Length} "
            + "keeps moves and repairs short.";
    }

    public static string ForGrowth(
        ShardId shard, string what, double share, (int Shards, int Nodes) cluster, ShardPieces pieces) =>
        $"The cluster has only {cluster.Shards} {(cluster.Shards == 1 ? "shard" : "shards")} for {cluster.Nodes} "
        + $"nodes, and shard {shard} has {Percent(share)} of the {what}. Splitting it into {pieces.Shares.Length} lets "
        + "the balancer spread it over more nodes.";

    public static string ForBursts(ShardId shard, double nodeShare, ShardPieces pieces) =>
        $"Shard {shard} has had a burst that needs {Percent(nodeShare)} of a node's CPU. Splitting it into "
        + $"{pieces.Shares.Length} lets several nodes share the next one.";

    public static string ForFailure(ShardId shard, ShardPieces pieces) =>
        $"If the leader of shard {shard} failed, the node that takes over could run out of CPU. Splitting the shard "
        + $"into {pieces.Shares.Length} lets several nodes share that load.";

    /// <param name="savedCores">What all merges down to the needed number of shards would save.</param>
    /// <param name="jointCores">What the transactions that use both shards cost.</param>
    public static string ForSurplus(
        (ShardId First, ShardId Second) pair, (int Now, int Enough) shards, double savedCores, double jointCores) =>
        $"The cluster has {shards.Now} shards, and {shards.Enough} would be enough. With that many, its writes would "
        + $"need an estimated {Cores(savedCores)} less. Shards {pair.First} and {pair.Second} are adjacent and small "
        + "enough to merge"
        + (jointCores >= 0.01 ? $", which also saves up to {Cores(jointCores)} for transactions that use both." : ".");

    /// <summary>Null unless commands with keys in several slots keep the shard from being divided.</summary>
    public static string? ForCrossedCuts(ShardLoad shard, string node)
    {
        static bool Divides(ShardLayout layout) =>
            ShardPieces.Of(layout, new SlotShares(layout), 2).Shares.Max() < ShardNeeds.UndividedShare;
        return shard.Layout is { CrossedCuts.IsEmpty: false } crossed && !Divides(crossed)
            && Divides(crossed with { CrossedCuts = [] })
                ? $"Shard {shard.Id} overloads {node} and cannot be split, because commands on the cluster port use "
                    + "keys in several of its slots. Give those keys a common hash tag or use the standalone port, and "
                    + $"then run `ctl split {shard.Id} --force`."
                : null;
    }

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

    private static string Cores(double cores) => cores.ToString("0.00", CultureInfo.InvariantCulture) + " cores";

    private static string Bytes(double bytes) => bytes >= 1e9
        ? (bytes / 1e9).ToString("0.#", CultureInfo.InvariantCulture) + " GB"
        : (bytes / 1e6).ToString("0.#", CultureInfo.InvariantCulture) + " MB";
}
