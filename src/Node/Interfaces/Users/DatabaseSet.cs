using System.Globalization;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Numbered databases, with a bit for each.</summary>
public readonly record struct DatabaseSet(ulong Bits)
{
    public const string Prefix = "db=";
    private const string OutOfRange = "The provided database ID is out of range";

    public static DatabaseSet None => default;

    public static DatabaseSet All => new(ulong.MaxValue);

    public static DatabaseSet Of(int database) => new(1UL << database);

    public bool Covers(DatabaseSet other) => (other.Bits & ~Bits) == 0;

    /// <summary>The rule that allows exactly these databases.</summary>
    public override string ToString() => this == All ? "alldbs" : this == None ? "resetdbs"
        : Prefix + string.Join(',', Enumerable.Range(0, Databases.CountMax).Where(Contains));

    /// <summary>Reads numbers that are separated by commas. Returns null, or what is wrong in Valkey's words.</summary>
    internal static string? Parse(string list, out DatabaseSet set)
    {
        set = None;
        foreach (var item in list.Split(','))
        {
            if (!long.TryParse(item, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
                return SelectorRules.Syntax;
            if (number is < 0 or >= Databases.CountMax)
                return $"{OutOfRange}: {number} is not between 0 and {Databases.CountMax - 1}";
            set = new(set.Bits | Of((int)number).Bits);
        }
        return null;
    }

    private bool Contains(int database) => Covers(Of(database));
}
