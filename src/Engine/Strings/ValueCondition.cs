using System.Globalization;
using System.IO.Hashing;

namespace ShardStore.Engine;

/// <summary>IFEQ, IFNE, IFDEQ or IFDNE, which compare a string or its digest with an operand.</summary>
internal readonly record struct ValueCondition(bool IsDigest, bool IsNegated)
{
    public const int DigestBytes = 16;

    public static ValueCondition? Parse(ReadOnlySpan<byte> word) =>
        Token.Is(word, "IFEQ"u8) ? new(IsDigest: false, IsNegated: false)
        : Token.Is(word, "IFNE"u8) ? new(IsDigest: false, IsNegated: true)
        : Token.Is(word, "IFDEQ"u8) ? new(IsDigest: true, IsNegated: false)
        : Token.Is(word, "IFDNE"u8) ? new(IsDigest: true, IsNegated: true) : null;

    public static ReadOnlySpan<byte> DigestOf(ReadOnlySpan<byte> value, Span<byte> into)
    {
        XxHash3.HashToUInt64(value).TryFormat(into, out _, "x16", CultureInfo.InvariantCulture);
        return into;
    }

    /// <summary>A key that does not exist differs from every operand.</summary>
    public bool HoldsForKey(ReadContext context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> operand) =>
        StringValue.Open(context, key) is { Exists: true } value ? HoldsFor(value, operand) : IsNegated;

    public bool HoldsFor(StringValue value, ReadOnlySpan<byte> operand)
    {
        if (!IsDigest)
            return (value.Length == operand.Length && value.ReadAll().SequenceEqual(operand)) != IsNegated;
        CommandException.ThrowIf(operand.Length != DigestBytes, "ERR must be exactly 16 hexadecimal characters");
        return Token.Is(operand, DigestOf(value.ReadAll(), stackalloc byte[DigestBytes])) != IsNegated;
    }
}
