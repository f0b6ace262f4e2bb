using System.Globalization;
using System.Text.RegularExpressions;

namespace ShardStore.Cli.Files;

/// <summary>Reads dates as spreadsheets and databases write them. Where the order of day and month is open, the caller
/// says it; where the zone is not said, the table's is meant.</summary>
internal sealed partial class CellTime(DateOrder order, TimeZoneInfo zone)
{
    private double _lastS = double.NegativeInfinity;

    /// <summary>A date, and nothing that says where on earth.</summary>
    public static bool LacksZone(string cell) => HasDate(cell) && !Zone().IsMatch(cell);

    public static bool HasDate(string cell) =>
        Digits().IsMatch(cell) || Date().IsMatch(cell) || MonthName().IsMatch(cell);

    /// <summary>Unix seconds. Cells are read in their order: of an hour that clocks repeat in autumn, the first comes
    /// first.</summary>
    public bool TryRead(string cell, out double unixS)
    {
        unixS = 0;
        var text = Iso(cell);
        if (text is null || !DateTimeOffset.TryParse(
            text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal | DateTimeStyles.AllowWhiteSpaces,
            out var time))
            return false;
        unixS = Seconds(LacksZone(cell) ? Local(time.DateTime) : time);
        _lastS = unixS;
        return true;
    }

    /// <summary>The date with the year first and the rest as it is; null where no date is in it, which the framework
    /// would take for today.</summary>
    private string? Iso(string cell)
    {
        if (Digits().Match(cell) is { Success: true } digits)
            return digits.Result("$1-$2-$3 $4:$5:") + (digits.Groups[6].Length > 0 ? digits.Groups[6] : "00");
        cell = cell.Replace("UTC", "Z", StringComparison.OrdinalIgnoreCase);
        if (Date().Match(cell) is not { Success: true } match)
            return MonthName().IsMatch(cell) ? cell : null;
        var (first, mark, second, third) =
            (match.Groups[1].Value, match.Groups[2].Value, match.Groups[3].Value, match.Groups[4].Value);
        var rest = match.Groups[5].Value.TrimStart(',', 'T', ' ');
        if (first.Length == 4)
            return $"{first}-{second}-{third} {rest}";
        var year = third.Length == 2 ? "20" + third : third;
        return order == DateOrder.Day || mark == "."
            ? $"{year}-{second}-{first} {rest}"
            : $"{year}-{first}-{second} {rest}";
    }

    private DateTimeOffset Local(DateTime time)
    {
        if (!zone.IsAmbiguousTime(time))
            return new DateTimeOffset(time, zone.GetUtcOffset(time));
        var offsets = zone.GetAmbiguousTimeOffsets(time);
        var first = new DateTimeOffset(time, offsets.Max());
        return Seconds(first) > _lastS ? first : new DateTimeOffset(time, offsets.Min());
    }

    private static double Seconds(DateTimeOffset time) =>
        (time - DateTimeOffset.UnixEpoch).Ticks / (double)TimeSpan.TicksPerSecond;

    [GeneratedRegex(@"^(\d{1,4})([-/.])(\d{1,2})\2(\d{4}|\d{1,2})(?![\d.])(.*)$")]
    private static partial Regex Date();

    /// <summary>202601050005 and 20260105T000500Z.</summary>
    [GeneratedRegex(@"^((?:19|20)\d\d)(0[1-9]|1[0-2])([0-3]\d)T?([0-2]\d)([0-5]\d)([0-5]\d)?Z?$")]
    private static partial Regex Digits();

    [GeneratedRegex(@"(?=.*\d{4}).*(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)", RegexOptions.IgnoreCase)]
    private static partial Regex MonthName();

    [GeneratedRegex(@"(:|T)\d\d.*(Z|UTC|GMT|[+-]\d\d:?\d\d)$", RegexOptions.IgnoreCase)]
    private static partial Regex Zone();
}

/// <summary>What stands first in a date such as 05/01/2026.</summary>
internal enum DateOrder
{
    Day,
    Month,
}
