using System.Globalization;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Figures inside sentences.</summary>
internal static class Phrases
{
    public static string Time(long unixMs) => RecommendationRules.Time(unixMs);

    public static string Duration(double seconds) => seconds switch
    {
        < 10 => seconds.ToString("0.#", CultureInfo.InvariantCulture) + " s",
        < 300 => seconds.ToString("0", CultureInfo.InvariantCulture) + " s",
        < 7200 => (seconds / 60).ToString("0", CultureInfo.InvariantCulture) + " min",
        < 172_800 => (seconds / 3600).ToString("0.#", CultureInfo.InvariantCulture) + " h",
        _ => (seconds / 86_400).ToString("0.#", CultureInfo.InvariantCulture) + " d",
    };

    public static string Bytes(double bytes) => bytes switch
    {
        < 1 << 20 => (bytes / 1024).ToString("0", CultureInfo.InvariantCulture) + " KiB",
        < 1 << 30 => (bytes / (1 << 20)).ToString("0", CultureInfo.InvariantCulture) + " MiB",
        _ => (bytes / (1 << 30)).ToString("0.#", CultureInfo.InvariantCulture) + " GiB",
    };

    public static string Rate(double perSecond) =>
        perSecond.ToString(perSecond < 10 ? "0.#" : "0", CultureInfo.InvariantCulture) + " ops/s";

    /// <summary>The rejected moves of a recommendation in one sentence; null where there are none.</summary>
    public static string? Rejected(IReadOnlyList<Contracts.RejectionView> moves) => moves.Count == 0
        ? null
        : "Rejected alternatives: " + string.Join("; ", moves.Select(move =>
            $"shard {move.Shard}{(move.To.Length > 0 ? $" to {move.To}" : "")}, because {move.Reason}")) + ".";
}

/// <summary>Names a move inside a sentence.</summary>
internal static class MovePhrases
{
    /// <summary>A verb phrase such as "move shard 7 from n1 to n2".</summary>
    public static string Action(ClusterReading reading, MoveKind kind, int shard, int from, int to) => kind switch
    {
        MoveKind.LeaderTransfer =>
            $"transfer the leadership of shard {shard} from {reading.NameOf(from)} to {reading.NameOf(to)}",
        MoveKind.AddReplica => $"add a replica of shard {shard} on {reading.NameOf(to)}",
        MoveKind.RemoveReplica => $"remove the replica of shard {shard} from {reading.NameOf(from)}",
        _ => $"move shard {shard} from {reading.NameOf(from)} to {reading.NameOf(to)}",
    };
}
