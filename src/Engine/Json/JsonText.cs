using System.Globalization;
using System.Text;

namespace ShardStore.Engine;

/// <summary>Works on canonical JSON text, which is what <see cref="JsonParser"/> produces. It has no white space and no
/// duplicate names, and each string and number has only one spelling.</summary>
internal static class JsonText
{
    private static ReadOnlySpan<byte> Escaped => "\"\\\b\f\n\r\t/"u8;

    private static ReadOnlySpan<byte> EscapeLetters => "\"\\bfnrt/"u8;

    /// <summary>The length of the value at the start of the text, or -1 if the text ends inside a string or container.
    /// </summary>
    public static int LengthOf(ReadOnlySpan<byte> text)
    {
        if (text[0] is not ((byte)'"' or (byte)'[' or (byte)'{'))
            return text.IndexOfAny(",]}"u8) is >= 0 and var end ? end : text.Length;
        for (int at = 0, depth = 0; at < text.Length;)
        {
            var letter = text[at++];
            if (letter == '"' && (at = EndOfString(text, at)) < 0)
                break;
            // Brackets and braces differ only in this bit.
            depth += (letter | 0x20) switch { '{' => 1, '}' => -1, _ => 0 };
            if (depth == 0)
                return at;
        }
        return -1;
    }

    public static void Escape(scoped ReadOnlySpan<byte> content, TextBuffer into)
    {
        foreach (var letter in content)
        {
            if (letter is >= 0x20 and not ((byte)'"' or (byte)'\\'))
            {
                into.Add([letter]);
            }
            else if (Escaped.IndexOf(letter) is >= 0 and var index)
            {
                into.Add([(byte)'\\', EscapeLetters[index]]);
            }
            else
            {
                into.Add("\\u00"u8);
                into.Add([(byte)('0' + (letter >> 4)), "0123456789abcdef"u8[letter & 15]]);
            }
        }
    }

    public static void Escape(Rune letter, TextBuffer into)
    {
        Span<byte> encoded = stackalloc byte[4];
        Escape(encoded[..letter.EncodeToUtf8(encoded)], into);
    }

    public static ReadOnlyMemory<byte> Quote(scoped ReadOnlySpan<byte> content, TextBuffer into)
    {
        var start = into.Length;
        into.Add('"');
        Escape(content, into);
        into.Add('"');
        return into.From(start);
    }

    /// <summary>Returns the content of a string. The buffer is used only if the string contains escapes.</summary>
    public static ReadOnlySpan<byte> Unquote(ReadOnlySpan<byte> quoted, TextBuffer room)
    {
        var rest = quoted[1..^1];
        var start = room.Length;
        while (rest.IndexOf((byte)'\\') is >= 0 and var at)
        {
            room.Add(rest[..at]);
            rest = rest[(at + ReadEscape(rest[at..], out var letter))..];
            room.Add((char)letter.Value);
        }
        if (room.Length == start)
            return rest;
        room.Add(rest);
        return room.From(start).Span;
    }

    /// <summary>Returns the length of the escape sequence at the start of the text, or 0 if it is invalid.</summary>
    public static int ReadEscape(ReadOnlySpan<byte> text, out Rune letter)
    {
        letter = default;
        if (text.Length > 1 && EscapeLetters.IndexOf(text[1]) is >= 0 and var index)
        {
            letter = new Rune(Escaped[index]);
            return 2;
        }
        return CodeUnit(text) is not { } first ? 0
            : Rune.TryCreate(first, out letter) ? 6
            : CodeUnit(text[6..]) is { } second && Rune.TryCreate(first, second, out letter) ? 12 : 0;
    }

    private static char? CodeUnit(ReadOnlySpan<byte> text) =>
        text is [(byte)'\\', (byte)'u', _, _, _, not 0, ..]
        && ushort.TryParse(text[2..6], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
            ? (char)unit : null;

    private static int EndOfString(ReadOnlySpan<byte> text, int at)
    {
        for (; at < text.Length && text[at..].IndexOfAny((byte)'"', (byte)'\\') is >= 0 and var skipped; at += 2)
        {
            if (text[at += skipped] == '"')
                return at + 1;
        }
        return -1;
    }
}
