using System.Buffers;
using System.Globalization;
using System.Text;
using ShardStore.Resp;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The name of a key in a statistic. It is user data, so it must never reach a metric or a log.</summary>
/// <param name="Bytes">The first <see cref="BytesMax"/> bytes of the key.</param>
/// <param name="Length">The length of the whole key.</param>
/// <param name="Slot">The slot of the whole key.</param>
public readonly record struct KeyName(ReadOnlyMemory<byte> Bytes, int Length, int Slot)
{
    public const int BytesMax = 256;

    public bool IsTruncated => Length > Bytes.Length;

    public static KeyName Of(ReadOnlySpan<byte> key) =>
        new(key[..Math.Min(key.Length, BytesMax)].ToArray(), key.Length, HashSlot.Of(key));

    public bool Equals(KeyName other) =>
        Length == other.Length && Slot == other.Slot && Bytes.Span.SequenceEqual(other.Bytes.Span);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Bytes.Span);
        return hash.ToHashCode();
    }

    /// <summary>The name as visible text. Invalid UTF-8, and characters that could move a terminal's cursor, reorder
    /// text or hide it, are written as \xNN for each byte. A backslash is doubled.</summary>
    public string ToText()
    {
        var text = new StringBuilder();
        for (var rest = Bytes.Span; !rest.IsEmpty;)
        {
            var isValid = Rune.DecodeFromUtf8(rest, out var rune, out var length) == OperationStatus.Done;
            if (isValid && IsVisible(rune))
            {
                text.Append(rune.Value == '\\' ? @"\\" : rune.ToString());
            }
            else
            {
                foreach (var each in rest[..length])
                    text.Append(CultureInfo.InvariantCulture, $@"\x{each:x2}");
            }
            rest = rest[length..];
        }
        return text.ToString();
    }

    private static bool IsVisible(Rune rune) => rune.Value == ' ' || Rune.IsLetterOrDigit(rune) || Rune.IsNumber(rune)
        || Rune.IsPunctuation(rune) || Rune.IsSymbol(rune)
        || Rune.GetUnicodeCategory(rune) is UnicodeCategory.NonSpacingMark or UnicodeCategory.SpacingCombiningMark;
}
