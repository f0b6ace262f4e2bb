using System.IO.Hashing;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Text.Unicode;

namespace ShardStore.Engine;

/// <summary>Validates JSON (RFC 8259) and converts it to the canonical form of <see cref="JsonText"/>. Input that is
/// already canonical is copied in one piece. It does not use System.Text.Json, because the errors are replicated state
/// that must not vary with the runtime, and clients expect those of RedisJSON.</summary>
internal ref struct JsonParser
{
    private const int PairwiseNamesMax = 32;
    private const int KeptNamesMax = 4096;

    [ThreadStatic]
    private static List<ulong>? t_names;

    private readonly ReadOnlySpan<byte> _text;
    private readonly TextBuffer _output;

    /// <summary>The hashes of the names in the objects that are still open.</summary>
    private readonly List<ulong> _names = t_names ??= [];

    /// <summary>The input before this position has been written to the output.</summary>
    private int _copied;
    private int _deepest;

    private JsonParser(ReadOnlySpan<byte> text, TextBuffer output)
    {
        _text = text;
        _output = output;
    }

    /// <summary>Appends the value to a buffer. Its depth is the number of nested containers.</summary>
    public static ReadOnlyMemory<byte> Parse(ReadOnlySpan<byte> text, TextBuffer output, out int depth)
    {
        CommandException.ThrowIf(!Utf8.IsValid(text), "ERR Couldn't parse as UTF-8 string");
        var parser = new JsonParser(text, output);
        var start = output.Length;
        output.Reserve(text.Length);
        try
        {
            var end = parser.SkipBlanks(parser.ReadValue(0, depth: 0));
            if (end < text.Length)
                throw parser.Invalid("trailing characters", end);
            parser.Drop(end, end);
        }
        finally
        {
            parser._names.Clear();
            if (parser._names.Capacity > KeptNamesMax)
                t_names = null;
        }
        depth = parser._deepest;
        return output.From(start);
    }

    private static bool HasDuplicates(Span<ulong> hashes)
    {
        var isSorted = hashes.Length > PairwiseNamesMax;
        if (isSorted)
            hashes.Sort();
        for (var i = 1; i < hashes.Length; i++)
        {
            if (isSorted ? hashes[i - 1] == hashes[i] : hashes[..i].Contains(hashes[i]))
                return true;
        }
        return false;
    }

    /// <summary>Like the other methods that read, this returns the position after what it has read.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int ReadValue(int at, int depth) => At(at = SkipBlanks(at)) switch
    {
        '"' => ReadString(at),
        '-' or (>= '0' and <= '9') => ReadNumber(at),
        '{' => ReadObject(at, depth + 1),
        '[' => ReadArray(at, depth + 1),
        _ => ReadWord(at),
    };

    private readonly int ReadWord(int at) =>
        _text[at..].StartsWith("true"u8) || _text[at..].StartsWith("null"u8) ? at + 4
        : _text[at..].StartsWith("false"u8) ? at + 5
        : throw (At(at) is 't' or 'f' or 'n' ? Invalid("expected ident", at + 1) : Invalid("expected value", at));

    private int ReadArray(int at, int depth)
    {
        JsonLimits.CheckDepth(_deepest = Math.Max(_deepest, depth));
        if (At(at = SkipBlanks(at + 1)) == ']')
            return at + 1;
        while (At(at = SkipBlanks(ReadValue(at, depth))) == ',')
            at++;
        return At(at) == ']' ? at + 1 : throw Invalid("expected `,` or `]`", at, "a list");
    }

    private int ReadObject(int at, int depth)
    {
        JsonLimits.CheckDepth(_deepest = Math.Max(_deepest, depth));
        var (start, firstName) = (OutputAt(at), _names.Count);
        if (At(at = SkipBlanks(at + 1)) == '}')
            return at + 1;
        while (At(at = SkipBlanks(ReadValue(ReadName(at), depth))) == ',')
            at = SkipBlanks(at + 1);
        if (At(at++) != '}')
            throw Invalid("expected `,` or `}`", at - 1, "an object");
        if (HasDuplicates(CollectionsMarshal.AsSpan(_names)[firstName..]))
        {
            Drop(at, at);
            DuplicateNames.Remove(_output, start);
        }
        CollectionsMarshal.SetCount(_names, firstName);
        return at;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int ReadName(int at)
    {
        if (At(at) != '"')
            throw Invalid("key must be a string", at, "an object");
        var (start, end) = (OutputAt(at), ReadString(at));
        var isRewritten = _copied > at;
        if (isRewritten)
            Drop(end, end);
        _names.Add(XxHash3.HashToUInt64(isRewritten ? _output.From(start).Span : _text[at..end]));
        return At(end = SkipBlanks(end)) == ':' ? end + 1 : throw Invalid("expected `:`", end, "an object");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int ReadString(int at)
    {
        for (at = SkipPlain(at + 1); At(at) != '"';)
            at = SkipPlain(ReadEscape(at));
        return at + 1;
    }

    private int ReadEscape(int at)
    {
        if (At(at) != '\\')
            throw Invalid("control character (\\u0000-\\u001F) found while parsing a string", at, "a string");
        var length = JsonText.ReadEscape(_text[at..], out var letter);
        if (length == 0)
            throw Invalid("invalid escape", at + 1, "a string");
        Drop(at, at + length);
        JsonText.Escape(letter, _output);
        return at + length;
    }

    /// <summary>Finds the next quote, backslash or control character.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly int SkipPlain(int at)
    {
        for (; at <= _text.Length - Vector128<byte>.Count; at += Vector128<byte>.Count)
        {
            var letters = Vector128.Create(_text[at..]);
            var special = Vector128.Equals(letters, Vector128.Create((byte)'"'))
                | Vector128.Equals(letters, Vector128.Create((byte)'\\'))
                | Vector128.LessThan(letters, Vector128.Create((byte)' '));
            if (special.ExtractMostSignificantBits() is not 0 and var bits)
                return at + BitOperations.TrailingZeroCount(bits);
        }
        while (At(at) is >= ' ' and not ('"' or '\\'))
            at++;
        return at;
    }

    private int ReadNumber(int start)
    {
        var first = At(start) == '-' ? start + 1 : start;
        var at = ReadDigits(first);
        if (At(first) == '0' && at > first + 1)
            throw Invalid("invalid number", first + 1);
        var isCanonical = at - first <= 18 && (first == start || At(first) != '0');
        if (At(at) == '.')
        {
            at = ReadDigits(at + 1);
            // A double preserves any 15 digits.
            isCanonical = at - first <= 16 && (At(at - 1) != '0' || At(at - 2) == '.')
                && !_text[first..].StartsWith("0.0000"u8);
        }
        if (At(at) is 'e' or 'E')
            (at, isCanonical) = (ReadDigits(At(at + 1) is '+' or '-' ? at + 2 : at + 1), false);
        if (!isCanonical)
            RewriteNumber(start, at);
        return at;
    }

    private void RewriteNumber(int start, int end)
    {
        var number = JsonNumber.Parse(_text[start..end]);
        if (!double.IsFinite(number.Real))
            throw Invalid("number out of range", end - 1);
        Drop(start, end);
        number.Write(_output);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly int ReadDigits(int start)
    {
        var at = start;
        while (char.IsAsciiDigit(At(at)))
            at++;
        return at > start ? at : throw Invalid("invalid number", at);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int SkipBlanks(int at) => At(at) > ' ' ? at : DropBlanks(at);

    private int DropBlanks(int start)
    {
        var at = start;
        while (At(at) is ' ' or '\t' or '\n' or '\r')
            at++;
        Drop(start, at);
        return at;
    }

    /// <summary>Brings the output up to date, and leaves a part of the input out of it.</summary>
    private void Drop(int start, int end)
    {
        JsonLimits.CheckSize(OutputAt(start));
        _output.Add(_text[_copied..start]);
        _copied = end;
    }

    private readonly int OutputAt(int at) => _output.Length + at - _copied;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly char At(int at) => (uint)at < (uint)_text.Length ? (char)_text[at] : '\0';

    private readonly CommandException Invalid(string problem, int at, string unfinished = "a value")
    {
        var read = _text[..Math.Min(at + 1, _text.Length)];
        return new($"ERR {(at < _text.Length ? problem : "EOF while parsing " + unfinished)} at line "
            + $"{read.Count((byte)'\n') + 1} column {read.Length - read.LastIndexOf((byte)'\n') - 1}");
    }
}
