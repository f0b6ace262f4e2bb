using System.Buffers;
using System.Text;
using System.Text.Unicode;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Parses the JSONPath dialect of RedisJSON. Unlike RFC 9535, it allows a dot before a bracket, almost any
/// character in an unquoted name, and the operator =~, and it has no functions.</summary>
internal ref struct JsonPathParser(ReadOnlySpan<byte> text, JsonPath path)
{
    // These two bound the stack of an evaluation, in which each filter may descend through the whole document.
    private const int FilterDepthMax = 3;
    private const int ParenthesesMax = 32;

    private static readonly SearchValues<byte> s_nameEnds = SearchValues.Create(".[]()*?,'\"\t\r\n"u8);
    private static readonly SearchValues<byte> s_literalEnds = SearchValues.Create(" )],=!<>&|"u8);
    private static readonly SearchValues<byte> s_wordEnds = SearchValues.Create(".[]()*?,'\"\t\r\n =!<>&|"u8);

    /// <summary>In the order of <see cref="PathKind"/>.</summary>
    private static readonly string[] s_comparisons = ["==", "!=", "<=", ">=", "<", ">", "=~"];

    private readonly ReadOnlySpan<byte> _text = text;
    private int _at = 1;
    private int _filters;
    private int _parentheses;

    private readonly char Next => _at < _text.Length ? (char)_text[_at] : '\0';

    public void Parse()
    {
        Require(Utf8.IsValid(_text), "UTF-8");
        ReadSegments(0);
        Require(_at == _text.Length, "'.' or '['");
    }

    private int ReadSegments(int query)
    {
        for (var last = 0; SkipBlanks() is '.' or '[';)
        {
            var segment = path.Add(new(Accept("..") ? PathKind.Descendants : PathKind.Children));
            last = Link(query, last, segment);
            if (path[segment].Kind == PathKind.Children)
                Accept(".");
            if (!Accept("["))
            {
                Link(segment, 0, path.Add(Accept("*") ? new(PathKind.Wildcard) : ReadName()));
                continue;
            }
            for (var selector = 0; selector == 0 || Accept(",");)
                selector = Link(segment, selector, path.Add(ReadSelector()));
            Require(Accept("]"), "']'");
        }
        return query;
    }

    private PathNode ReadName()
    {
        var length = _text[_at..].IndexOfAny(_filters > 0 ? s_wordEnds : s_nameEnds);
        var name = (length < 0 ? _text[_at..] : _text.Slice(_at, length)).TrimEnd((byte)' ');
        Require(!name.IsEmpty, "a name");
        _at += name.Length;
        return new(PathKind.Name) { Text = JsonText.Quote(name, path.Texts) };
    }

    private PathNode ReadSelector()
    {
        if (Accept("*"))
            return new(PathKind.Wildcard);
        if (Next is '"' or '\'')
            return new(PathKind.Name) { Text = ReadString() };
        if (Accept("?"))
        {
            if (++_filters > FilterDepthMax)
                throw JsonLimits.Exceeded($"the filters of a JSON path may be nested {FilterDepthMax} levels deep");
            var condition = ReadList(PathKind.Or);
            _filters--;
            return new(PathKind.Filter, condition);
        }
        var start = ReadInteger();
        if (Accept(":"))
            return new(PathKind.Slice) { Start = start, End = ReadInteger(), Step = ReadStep() };
        Require(start is not null, "an index, a slice, a quoted name, '*' or a filter");
        return new(PathKind.Index) { Start = start };
    }

    private int ReadStep() => Accept(":") ? ReadInteger() ?? 1 : 1;

    private int? ReadInteger()
    {
        var sign = Accept("-") ? -1 : 1;
        int? number = null;
        for (; char.IsAsciiDigit(Next); _at++)
            number = (int)Math.Min(int.MaxValue, (10L * (number ?? 0)) + Next - '0');
        Require(number is not null || sign > 0, "a digit");
        return sign * number;
    }

    /// <summary>A backslash that begins no escape sequence stands for itself, as regular expressions need.</summary>
    private ReadOnlyMemory<byte> ReadString()
    {
        var (quote, start) = (_text[_at++], path.Texts.Length);
        path.Texts.Add('"');
        while (Next != quote)
        {
            Require(_at < _text.Length, "a closing quote");
            if (Next == '\\' && JsonText.ReadEscape(_text[_at..], out var letter) is > 0 and var length)
            {
                JsonText.Escape(letter, path.Texts);
                _at += length;
                continue;
            }
            _at += _text[_at..].StartsWith("\\'"u8) ? 1 : 0;
            JsonText.Escape([_text[_at++]], path.Texts);
        }
        _at++;
        path.Texts.Add('"');
        return path.Texts.From(start);
    }

    private int ReadList(PathKind kind)
    {
        var list = path.Add(new(kind));
        for (var last = 0; last == 0 || Accept(kind == PathKind.Or ? "||" : "&&");)
            last = Link(list, last, kind == PathKind.Or ? ReadList(PathKind.And)
                : Accept("!") ? path.Add(new(PathKind.Not, ReadCondition())) : ReadCondition());
        return list;
    }

    private int ReadCondition()
    {
        if (Accept("("))
        {
            if (++_parentheses > ParenthesesMax)
                throw JsonLimits.Exceeded($"the parentheses of a JSON path may be nested {ParenthesesMax} levels deep");
            var inner = ReadList(PathKind.Or);
            Require(Accept(")"), "')'");
            _parentheses--;
            return inner;
        }
        var left = ReadOperand();
        for (var i = 0; i < s_comparisons.Length; i++)
        {
            if (!Accept(s_comparisons[i]))
                continue;
            var comparison = path.Add(new(PathKind.Equal + i, left));
            Link(comparison, left, ReadOperand());
            return comparison;
        }
        return left;
    }

    private int ReadOperand() =>
        Accept("@") ? ReadSegments(path.Add(new(PathKind.FromCurrent)))
        : Accept("$") ? ReadSegments(path.Add(new(PathKind.FromRoot)))
        : path.Add(new(PathKind.Literal) { Text = Next is '"' or '\'' ? ReadString() : ReadLiteral() });

    private ReadOnlyMemory<byte> ReadLiteral()
    {
        var length = Next is '[' or '{' ? JsonText.LengthOf(_text[_at..]) : _text[_at..].IndexOfAny(s_literalEnds);
        Require(length > 0, "a value, '@' or '$'");
        try
        {
            var literal = JsonParser.Parse(_text.Slice(_at, length), path.Texts, out _);
            _at += length;
            return literal;
        }
        catch (CommandException)
        {
            throw Invalid("a value, '@' or '$'");
        }
    }

    /// <summary>Appends a node to its parent's list, and returns it.</summary>
    private readonly int Link(int parent, int last, int node) =>
        last == 0 ? path[parent].First = node : path[last].Next = node;

    private char SkipBlanks()
    {
        while (Next is ' ' or '\t' or '\r' or '\n')
            _at++;
        return Next;
    }

    private bool Accept(string word)
    {
        var isNext = SkipBlanks() == word[0] && _at + word.Length <= _text.Length
            && Ascii.Equals(_text.Slice(_at, word.Length), word);
        _at += isNext ? word.Length : 0;
        return isNext;
    }

    private readonly void Require(bool condition, string expected)
    {
        if (!condition)
            throw Invalid(expected);
    }

    private readonly CommandException Invalid(string expected) => new(
        $"ERR JSON path error: Error occurred on position {_at + 1} of '{RespErrorText.Show(_text)}', "
        + $"expected {expected}");
}
