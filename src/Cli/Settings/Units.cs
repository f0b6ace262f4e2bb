using System.Globalization;
using System.Text.RegularExpressions;

namespace ShardStore.Cli.Settings;

/// <summary>Numbers with a unit behind them, as people write sizes and times: 512mb, 0.5 GB, 1s, 5 min.</summary>
internal static partial class Units
{
    /// <summary>What one of each is in the setting's own unit.</summary>
    private static readonly Dictionary<string, (string Name, double Factor)[]> s_known = new()
    {
        ["MiB"] = [("kb", 1 / 1024.0), ("k", 1 / 1024.0), ("mb", 1), ("m", 1), ("gb", 1024), ("g", 1024),
            ("tb", 1 << 20), ("t", 1 << 20)],
        ["ms"] = [("ms", 1), ("s", 1000), ("min", 60_000), ("m", 60_000)],
        ["s"] = [("ms", 0.001), ("s", 1), ("min", 60), ("m", 60), ("h", 3600), ("d", 86_400), ("w", 604_800)],
        ["cores"] = [("cores", 1), ("m", 0.001)],
    };

    /// <summary>Null for what is no number of that unit.</summary>
    public static double? Parse(string text, string unit)
    {
        if (Measure().Match(text) is not { Success: true } match || !double.TryParse(
            match.Groups[1].ValueSpan, NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent,
            CultureInfo.InvariantCulture, out var number))
            return null;
        // A capital M means months as often as minutes.
        if (unit is "s" or "ms" && match.Groups[2].Value == "M")
            return null;
        var given = match.Groups[2].Value.ToLowerInvariant().Replace("ib", "b", StringComparison.Ordinal);
        if (given.Length == 0 || given.Equals(unit, StringComparison.OrdinalIgnoreCase))
            return number;
        var factor = s_known.GetValueOrDefault(unit.Replace("/s", "", StringComparison.Ordinal), [])
            .FirstOrDefault(known => known.Name == given.Replace("/s", "", StringComparison.Ordinal)).Factor;
        return factor > 0 ? number * factor : null;
    }

    /// <summary>Parses a duration such as 14d or 1h30m, in which every number has a unit, into seconds.</summary>
    public static double? ParseDuration(string text)
    {
        var parts = Regex.Split(text.Trim(), @"(?<=[a-zA-Z])\s*(?=\d)");
        // Beside hours or seconds, a capital M can only mean minutes.
        var hasClockUnit = Array.Exists(parts, part => part is [.., 'h' or 'H' or 's' or 'S']);
        var seconds = Array.ConvertAll(parts, part => part is [.., var last] && char.IsAsciiLetter(last)
            ? Parse(hasClockUnit ? part.ToLowerInvariant() : part, "s") : null);
        return seconds.Contains(null) ? null : seconds.Sum();
    }

    [GeneratedRegex(@"^\s*([\d.]+(?:[eE][+-]?\d+)?)\s*([a-zA-Z/]*)\s*$")]
    private static partial Regex Measure();
}
