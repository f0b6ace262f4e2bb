using System.Globalization;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>What makes a notice the same one as before.</summary>
/// <param name="Kind">A stable word, such as nodeDown or moveFailed.</param>
/// <param name="Node">Name of the node that it is about, if any.</param>
/// <param name="Shard">Number of the shard, if any.</param>
/// <param name="Migration">Number of the move, if any.</param>
/// <param name="Tenant">Name of the tenant, if any.</param>
internal sealed record NoticeKey(string Kind, string? Node, int? Shard, long? Migration = null, string? Tenant = null);

/// <summary>A condition that people are told of when it begins and when it has ended.</summary>
internal sealed record Notice(NoticeKey Key, string Severity, long SinceMs, string Text)
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    /// <summary>What the cluster did about it; null where the text says it all.</summary>
    public string? Done { get; init; }

    public static Notice Of(AlertView alert) => new(
        new NoticeKey(alert.Kind, alert.Node, alert.Shard, Tenant: alert.Tenant), alert.Severity, alert.SinceUnixMs,
        alert.Text);

    /// <summary>Records that the webhook was notified, so that the next controller does not notify it again.</summary>
    public EventFields ToEvent(bool isResolved) => new(
        isResolved ? EventTypes.AlertResolutionSent : EventTypes.AlertSent)
    {
        Alert = new EventAlert(Key.Kind, Severity, Key.Shard) { Tenant = Key.Tenant },
        Node = Key.Node,
        Migration = Key.Migration,
        AtMs = SinceMs,
    };

    /// <summary>Null for an event that is not about a notification.</summary>
    public static (Notice Notice, bool IsResolved)? OfEvent(EventFields? data)
    {
        if (data is not { Alert: { } alert, AtMs: { } sinceMs })
            return null;
        var key = new NoticeKey(alert.Kind, data.Node, alert.Shard, data.Migration, alert.Tenant);
        return (new Notice(key, alert.Severity, sinceMs, ""), data.Type == EventTypes.AlertResolutionSent);
    }

    public static string TimeText(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString(TimeFormat, CultureInfo.InvariantCulture);
}
