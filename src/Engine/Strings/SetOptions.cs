using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The options of SET and GETEX. <paramref name="TimeIndex"/>: which argument is the time, 0 = none.
/// </summary>
internal readonly record struct SetOptions(
    bool OnlyNew, bool OnlyExisting, bool KeepsExpiry, bool Persists, bool RepliesOld)
{
    public ValueCondition? Condition { get; init; }

    public int OperandIndex { get; init; }

    public int TimeIndex { get; init; }
    public ExpiryUnit Unit { get; init; }

    /// <summary>False: a syntax error.</summary>
    public static bool TryParse(ArgumentList arguments, int first, bool isGetEx, out SetOptions options)
    {
        options = default;
        for (var i = first; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (Token.Is(word, "NX"u8) && !isGetEx && !options.OnlyExisting)
                options = options with { OnlyNew = true };
            else if (Token.Is(word, "XX"u8) && !isGetEx && !options.OnlyNew)
                options = options with { OnlyExisting = true };
            else if (Token.Is(word, "GET"u8) && !isGetEx)
                options = options with { RepliesOld = true };
            else if (Token.Is(word, "KEEPTTL"u8) && !isGetEx && !options.HasTime)
                options = options with { KeepsExpiry = true };
            else if (Token.Is(word, "PERSIST"u8) && isGetEx && !options.HasTime)
                options = options with { Persists = true };
            else if (!options.HasTime && !options.KeepsExpiry && !options.Persists && i + 1 < arguments.Count
                && ExpiryTime.TryUnit(word, out var unit))
                options = options with { Unit = unit, TimeIndex = ++i };
            else if (!isGetEx && !options.OnlyNew && !options.OnlyExisting && i + 1 < arguments.Count
                && ValueCondition.Parse(word) is { } condition && (options.Condition ?? condition) == condition)
                options = options with { Condition = condition, OperandIndex = ++i };
            else
                return false;
        }
        return true;
    }

    public bool HasTime => TimeIndex != 0;
}
