using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>MATCH, COUNT and TYPE of SCAN. <paramref name="PatternIndex"/>: which argument is the pattern, 0 = none.
/// </summary>
public readonly record struct ScanOptions(int PatternIndex = 0, int Count = 10, int TypeIndex = 0)
{
    /// <summary>COUNT is a hint; more than this is not looked at in one go, so that one page cannot hold up a shard.
    /// </summary>
    public const int CountMax = 10_000;

    /// <summary>Null when the options are right; else the error to answer.</summary>
    public static string? TryParse(ArgumentList arguments, out ScanOptions options)
    {
        options = new ScanOptions(0, 10);
        for (var i = 2; i < arguments.Count; i += 2)
        {
            if (i + 1 == arguments.Count)
                return RespErrorText.Syntax;
            if (Token.Is(arguments[i], "MATCH"u8))
                options = options with { PatternIndex = i + 1 };
            else if (Token.Is(arguments[i], "TYPE"u8))
                options = options with { TypeIndex = i + 1 };
            else if (!Token.Is(arguments[i], "COUNT"u8))
                return RespErrorText.Syntax;
            else if (!Token.TryInteger(arguments[i + 1], out var count))
                return RespErrorText.NotAnInteger;
            else if (count < 1)
                return RespErrorText.Syntax;
            else
                options = options with { Count = (int)Math.Min(count, CountMax) };
        }
        return null;
    }
}
