using System.Globalization;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>A name that CONFIG GET knows.</summary>
internal sealed class ConfigRow(string name, Func<string> read)
{
    public string Name { get; } = name;
    public string Value => read();

    /// <summary>Null: cannot be set. Else says what is wrong with a value, or null.</summary>
    public Func<string, string?>? Check { get; private init; }

    /// <summary>Takes only what <see cref="Check"/> has found right.</summary>
    public Action<string> Apply { get; private init; } = _ => { };

    public static ConfigRow Fixed(string name, string value) => new(name, () => value);

    /// <summary>One value alone is right here; for any other one the reason is given.</summary>
    public static ConfigRow Only(string name, string value, string reason) => new(name, () => value)
    {
        Check = given => given.Equals(value, StringComparison.OrdinalIgnoreCase) ? null : reason,
    };

    public static ConfigRow Number(string name, (long Min, long Max) range, Func<long> get, Action<long> set) =>
        new(name, () => get().ToString(CultureInfo.InvariantCulture))
        {
            Check = given => !TryNumber(given, out var number) ? "argument couldn't be parsed into an integer"
                : number < range.Min || number > range.Max
                    ? $"argument must be between {range.Min} and {range.Max} inclusive" : null,
            Apply = given => set(long.Parse(given, CultureInfo.InvariantCulture)),
        };

    public static ConfigRow Of(string name, Func<string> get, Func<string, string?> check, Action<string> set) =>
        new(name, get) { Check = check, Apply = set };

    /// <summary>A number of bytes as Redis takes it: 100, 100k (thousands), 100kb (1024), and so on.</summary>
    public static bool TryBytes(string text, out long bytes)
    {
        var digits = text.TrimEnd([.. "kmgbKMGB"]);
        long unit = text[digits.Length..].ToLowerInvariant() switch
        {
            "" or "b" => 1,
            "k" => 1000,
            "kb" => 1L << 10,
            "m" => 1_000_000,
            "mb" => 1L << 20,
            "g" => 1_000_000_000,
            "gb" => 1L << 30,
            _ => 0,
        };
        var isRight = TryNumber(digits, out bytes) && bytes >= 0 && unit > 0 && bytes <= long.MaxValue / unit;
        bytes = isRight ? bytes * unit : 0;
        return isRight;
    }

    private static bool TryNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
}
