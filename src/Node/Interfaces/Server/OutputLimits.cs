using System.Globalization;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>client-output-buffer-limit: class, hard limit, soft limit and its seconds, for one class or several. Only
/// that of subscribers acts: what other clients are owed is bounded by client-mb.</summary>
internal static class OutputLimits
{
    private const int WordsOfClass = 4;

    private static readonly OutputLimit s_normal = new(0, 0, 0);
    private static readonly OutputLimit s_replica = new(256 << 20, 64 << 20, 60);

    public static string Write(OutputLimit subscribers) =>
        $"normal {Text(s_normal)} slave {Text(s_replica)} pubsub {Text(subscribers)}";

    /// <summary>Null, or what is wrong. The other classes may be named only with Redis' defaults.</summary>
    public static string? TryParse(string text, OutputLimit before, out OutputLimit subscribers)
    {
        subscribers = before;
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length == 0 || words.Length % WordsOfClass != 0)
            return "Wrong number of arguments in buffer limit configuration.";
        for (var at = 0; at < words.Length; at += WordsOfClass)
        {
            var name = words[at].ToLowerInvariant();
            if (name is not ("normal" or "slave" or "replica" or "pubsub"))
                return "Invalid client class specified in buffer limit configuration.";
            if (!ConfigRow.TryBytes(words[at + 1], out var hard) || !ConfigRow.TryBytes(words[at + 2], out var soft)
                || !int.TryParse(words[at + 3], NumberStyles.None, CultureInfo.InvariantCulture, out var seconds))
                return "Error in hard, soft or soft_seconds setting in buffer limit configuration.";
            var limit = new OutputLimit(hard, soft, seconds);
            if (name == "pubsub")
                subscribers = limit;
            else if (limit != (name == "normal" ? s_normal : s_replica))
                return "only the pubsub class can be changed; --client-mb limits the other clients";
        }
        return null;
    }

    private static string Text(OutputLimit limit) =>
        string.Create(CultureInfo.InvariantCulture, $"{limit.HardBytes} {limit.SoftBytes} {limit.SoftSeconds}");
}

/// <summary>What a subscriber may be behind before it is closed: at once above the hard limit, after some time above
/// the soft one. 0 = none.</summary>
public sealed record OutputLimit(long HardBytes, long SoftBytes, int SoftSeconds)
{
    /// <summary>Redis' for subscribers.</summary>
    public static readonly OutputLimit Default = new(32 << 20, 8 << 20, 60);
}
