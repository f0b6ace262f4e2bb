using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Options;

namespace ShardStore.Extensions;

/// <summary>Reads endpoints that are followed by settings, in the form that StackExchange.Redis uses and Aspire
/// supplies: <c>db:6379,password=secret</c>.</summary>
internal static partial class ConnectionString
{
    /// <exception cref="OptionsValidationException">It names the setting, but never repeats a password.</exception>
    internal static void Read(string text, ShardStoreOptions options)
    {
        options.Endpoints = [];
        var hasSettings = false;
        foreach (var item in text.Split(',', StringSplitOptions.TrimEntries))
        {
            if (Setting().Match(item) is { Success: true } setting)
            {
                Set(options, setting.Groups[1].Value, setting.Groups[2].Value);
                hasSettings = true;
            }
            else if (hasSettings && item.Length > 0)
            {
                // It may be the rest of a password, so it is not repeated.
                throw Refused("endpoints must come before the settings, and a value cannot contain a comma");
            }
            else
            {
                options.Endpoints.Add(item);
            }
        }
    }

    private static void Set(ShardStoreOptions options, string name, string value)
    {
        switch (name.ToLowerInvariant())
        {
            case "password":
                options.Password = value;
                break;
            case "user":
                options.User = value;
                break;
            case "name":
                options.ClientName = value;
                break;
            case "ssl":
                options.Tls = bool.TryParse(value, out var isOn)
                    ? isOn ? new() : null
                    : throw Refused($"ssl is '{value}', not true or false");
                break;
            case "defaultdatabase":
                options.Database = int.TryParse(value, CultureInfo.InvariantCulture, out var number)
                    ? number : throw Refused($"defaultDatabase is '{value}', not a whole number");
                break;
            default:
                throw Refused($"'{name}' is not a known setting; the settings are password, user, name, ssl and "
                    + "defaultDatabase");
        }
    }

    private static OptionsValidationException Refused(string text) =>
        new(nameof(ShardStoreOptions), typeof(ShardStoreOptions), [$"ShardStore connection string: {text}"]);

    [GeneratedRegex(@"^([A-Za-z]+)\s*=\s*(.*)$", RegexOptions.Singleline)]
    private static partial Regex Setting();
}
