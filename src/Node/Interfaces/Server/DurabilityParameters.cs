using System.Globalization;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The parameters with which Redis trades durability for speed. Every write is synced on a majority before it
/// is acknowledged, so a value is accepted if that guarantee covers it.</summary>
internal static class DurabilityParameters
{
    /// <param name="followersInMajority">How many followers have every acknowledged write.</param>
    public static IEnumerable<ConfigRow> Rows(Func<int> followersInMajority)
    {
        var (replicas, lagSeconds) = (0L, 10L);
        return
        [
            Covered("appendonly", "yes", "no"),
            Covered("appendfsync", "always", "everysec", "no"),
            Covered("no-appendfsync-on-rewrite", "no", "yes"),
            Covered("stop-writes-on-bgsave-error", "yes", "no"),
            ConfigRow.Of("save", static () => "", CheckSchedule, static _ => { }),
            .. ((string[])["replicas", "slaves"]).SelectMany(word => (ConfigRow[])
            [
                ConfigRow.Of($"min-{word}-to-write",
                    () => Math.Min(replicas, followersInMajority()).ToString(CultureInfo.InvariantCulture),
                    text => CheckReplicas(text, followersInMajority()),
                    text => replicas = long.Parse(text, CultureInfo.InvariantCulture)),
                ConfigRow.Number(
                    $"min-{word}-max-lag", (0, int.MaxValue), () => lagSeconds, value => lagSeconds = value),
            ]),
        ];
    }

    /// <summary>CONFIG GET keeps reporting what the node does, which is the first value.</summary>
    private static ConfigRow Covered(string name, params string[] values) => ConfigRow.Of(
        name, () => values[0],
        text => values.Contains(text, StringComparer.OrdinalIgnoreCase)
            ? null : $"argument(s) must be one of the following: {string.Join(", ", values)}",
        static _ => { });

    private static string? CheckSchedule(string text) =>
        text.Split(' ', StringSplitOptions.RemoveEmptyEntries) is var words && words.Length % 2 == 0
        && words.All(static word => uint.TryParse(word, out _)) ? null : "Invalid save parameters";

    private static string? CheckReplicas(string text, int followers) =>
        !uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var wanted)
            ? "argument must be a whole number from 0"
        : wanted <= followers ? null
        : $"a write is acknowledged once {followers} replicas besides the leader have it; {wanted} would need "
            + $"{2L * wanted} or more replicas of each shard";
}
