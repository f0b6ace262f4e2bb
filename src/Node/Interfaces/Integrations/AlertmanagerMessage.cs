using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>The body of Alertmanager's webhooks, version 4, so that whatever takes those takes ours.</summary>
internal sealed record AlertmanagerMessage
{
    private const string Firing = "firing";
    private const string Resolved = "resolved";

    /// <summary>What Alertmanager sends for the end of an alert that holds.</summary>
    private const string NoEnd = "0001-01-01T00:00:00Z";

    public string Version { get; } = "4";
    public required string GroupKey { get; init; }
    public required int TruncatedAlerts { get; init; }
    public required string Status { get; init; }
    public string Receiver { get; } = "shardstore";
    public required IReadOnlyDictionary<string, string> GroupLabels { get; init; }
    public required IReadOnlyDictionary<string, string> CommonLabels { get; init; }
    public required IReadOnlyDictionary<string, string> CommonAnnotations { get; init; }

    [JsonPropertyName("externalURL")]
    public required string ExternalUrl { get; init; }

    public required IReadOnlyList<AlertmanagerAlert> Alerts { get; init; }

    /// <param name="clusterId">As clients know it.</param>
    /// <param name="url">The dashboard of the node that tells.</param>
    /// <param name="due">What to tell.</param>
    /// <param name="leftOut">Alerts that there are and that no message names.</param>
    public static AlertmanagerMessage Of(string clusterId, Uri url, IReadOnlyList<DueNotice> due, int leftOut)
    {
        AlertmanagerAlert[] alerts = [.. due.Select(notice => Of(clusterId, url, notice))];
        var group = new Dictionary<string, string> { ["cluster"] = clusterId };
        return new AlertmanagerMessage
        {
            GroupKey = $"{{}}:{{cluster=\"{clusterId}\"}}",
            TruncatedAlerts = leftOut,
            Status = alerts.Any(alert => alert.Status == Firing) ? Firing : Resolved,
            GroupLabels = group,
            CommonLabels = Common(alerts.Select(alert => alert.Labels)),
            CommonAnnotations = Common(alerts.Select(alert => alert.Annotations)),
            ExternalUrl = url.ToString(),
            Alerts = alerts,
        };
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, AlertmanagerJson.Default.AlertmanagerMessage);

    private static AlertmanagerAlert Of(string clusterId, Uri url, DueNotice due)
    {
        var (notice, key) = (due.Notice, due.Notice.Key);
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["alertname"] = key.Kind,
            ["cluster"] = clusterId,
            ["severity"] = notice.Severity,
        };
        if (key.Node is { } node)
            labels["node"] = node;
        if (key.Shard is { } shard)
            labels["shard"] = $"{shard}";
        if (key.Tenant is { } tenant)
            labels["tenant"] = tenant;
        if (key.Migration is { } migration)
            labels["move"] = $"m{migration}";
        var annotations = new SortedDictionary<string, string>(StringComparer.Ordinal) { ["summary"] = notice.Text };
        if (notice.Done is { } done)
            annotations["description"] = done;
        return new AlertmanagerAlert(
            due.EndedMs is null ? Firing : Resolved, labels, annotations, Notice.TimeText(notice.SinceMs),
            due.EndedMs is { } ended ? Notice.TimeText(ended) : NoEnd, url.ToString(), AlertFingerprint.Of(labels));
    }

    /// <summary>Those that all have alike.</summary>
    private static Dictionary<string, string> Common(IEnumerable<IReadOnlyDictionary<string, string>> all) =>
        all.Aggregate((IEnumerable<KeyValuePair<string, string>>?)null, (shared, one) => shared?.Intersect(one) ?? one)
            ?.ToDictionary() ?? [];
}

/// <summary>One alert of a message. Times are RFC 3339.</summary>
internal sealed record AlertmanagerAlert(
    string Status, IReadOnlyDictionary<string, string> Labels, IReadOnlyDictionary<string, string> Annotations,
    string StartsAt, string EndsAt, [property: JsonPropertyName("generatorURL")] string GeneratorUrl,
    string Fingerprint);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(AlertmanagerMessage))]
internal sealed partial class AlertmanagerJson : JsonSerializerContext;

/// <summary>Tells a receiver which alerts are the same one: 16 hex digits of all labels.</summary>
internal static class AlertFingerprint
{
    private const int Digits = 16;

    public static string Of(IEnumerable<KeyValuePair<string, string>> labels)
    {
        // A byte that neither names nor values have keeps them apart.
        var text = string.Join('\u00ff', labels.SelectMany(label => new[] { label.Key, label.Value }));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..Digits];
    }
}
