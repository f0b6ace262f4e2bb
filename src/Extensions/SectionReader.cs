using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace ShardStore.Extensions;

/// <summary>Fills options from a section of the configuration. A name or a value that it cannot use is an error:
/// ignored, a misspelt limit would look as if it were set.</summary>
internal static class SectionReader
{
    private static readonly Dictionary<string, Action<ShardStoreOptions, IConfigurationSection>> s_options =
        new(StringComparer.OrdinalIgnoreCase)
        {
            [nameof(ShardStoreOptions.Endpoints)] = (o, s) => o.Endpoints = ListOf(s),
            [nameof(ShardStoreOptions.User)] = (o, s) => o.User = s.Value,
            [nameof(ShardStoreOptions.Password)] = (o, s) => o.Password = s.Value,
            [nameof(ShardStoreOptions.ClientName)] = (o, s) => o.ClientName = s.Value,
            [nameof(ShardStoreOptions.Zone)] = (o, s) => o.Zone = s.Value,
            [nameof(ShardStoreOptions.Database)] = (o, s) => o.Database = NumberOf(s),
            [nameof(ShardStoreOptions.Tls)] = (o, s) => o.Tls = FlagOf(s) ? new() : null,
            [nameof(ShardStoreOptions.Deadline)] = (o, s) => o.Deadline = TimeOf(s),
            [nameof(ShardStoreOptions.ConnectTimeout)] = (o, s) => o.ConnectTimeout = TimeOf(s),
            [nameof(ShardStoreOptions.UnacknowledgedMax)] = (o, s) => o.UnacknowledgedMax = TimeOf(s),
            [nameof(ShardStoreOptions.AttemptsMax)] = (o, s) => o.AttemptsMax = NumberOf(s),
            [nameof(ShardStoreOptions.BackoffMin)] = (o, s) => o.BackoffMin = TimeOf(s),
            [nameof(ShardStoreOptions.BackoffMax)] = (o, s) => o.BackoffMax = TimeOf(s),
            [nameof(ShardStoreOptions.PendingPerNodeMax)] = (o, s) => o.PendingPerNodeMax = NumberOf(s),
            [nameof(ShardStoreOptions.UnsentBytesMax)] = (o, s) => o.UnsentBytesMax = NumberOf(s),
            [nameof(ShardStoreOptions.LanesMax)] = (o, s) => o.LanesMax = NumberOf(s),
            [nameof(ShardStoreOptions.MapRefreshMin)] = (o, s) => o.MapRefreshMin = TimeOf(s),
            [nameof(ShardStoreOptions.FollowReadWeights)] = (o, s) => o.FollowReadWeights = FlagOf(s),
        };

    // The longer ones first: "ms" ends with "s" too.
    private static readonly (string Unit, double Milliseconds)[] s_units =
        [("ms", 1), ("min", 60_000), ("s", 1000), ("h", 3_600_000)];

    /// <exception cref="OptionsValidationException">It names the setting, its value and what is allowed.</exception>
    internal static void Read(IConfiguration section, ShardStoreOptions options)
    {
        // "ShardStore": "db:7001" can only mean where the cluster is.
        if (section is IConfigurationSection { Value: { Length: > 0 } endpoints })
            ConnectionString.Read(endpoints, options);
        foreach (var setting in section.GetChildren())
        {
            if (!s_options.TryGetValue(setting.Key, out var read))
                throw Refused(
                    $"{setting.Path} is not a known setting; the settings are {string.Join(", ", s_options.Keys)}");
            read(options, setting);
        }
    }

    /// <summary>A list in JSON, or one text with commas, as environment variables have it.</summary>
    private static string[] ListOf(IConfigurationSection setting) => setting.Value is { } text
        ? [text]
        : [.. setting.GetChildren().Select(item => item.Value ?? "")];

    private static bool FlagOf(IConfigurationSection setting) => bool.TryParse(setting.Value, out var flag)
        ? flag
        : throw Refused(setting, "true or false");

    private static int NumberOf(IConfigurationSection setting) =>
        int.TryParse(setting.Value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw Refused(setting, "a whole number");

    private static TimeSpan TimeOf(IConfigurationSection setting)
    {
        var text = setting.Value?.Trim() ?? "";
        foreach (var (unit, milliseconds) in s_units)
        {
            if (text.EndsWith(unit, StringComparison.OrdinalIgnoreCase) && double.TryParse(
                text[..^unit.Length], NumberStyles.Float, CultureInfo.InvariantCulture, out var count)
                && Math.Abs(count * milliseconds) < TimeSpan.MaxValue.TotalMilliseconds)
                return TimeSpan.FromMilliseconds(count * milliseconds);
        }
        // A bare number would be read as days.
        return text.Contains(':') && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var time)
            ? time
            : throw Refused(setting, "a duration such as 500ms, 5s, 1min or 00:00:05");
    }

    private static OptionsValidationException Refused(IConfigurationSection setting, string allowed) =>
        Refused($"{setting.Path} is '{setting.Value}', not {allowed}");

    private static OptionsValidationException Refused(string text) =>
        new(nameof(ShardStoreOptions), typeof(ShardStoreOptions), [text]);
}
