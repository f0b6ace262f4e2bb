using System.Collections.Frozen;
using System.Text;

namespace ShardStore.Lua;

/// <summary>Splits source code into tokens. The kind of a keyword or symbol is its text.</summary>
internal sealed class Lexer(string chunkName, string source, LuaMeter meter)
{
    public const string Name = "<name>";
    public const string String = "<string>";
    public const string Number = "<number>";
    public const string End = "<eof>";

    private const int ShownLengthMax = 200;
    private const int StepsPerToken = 20;

    private static readonly FrozenSet<string> s_keywords =
    [
        "and", "break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil", "not",
        "or", "repeat", "return", "then", "true", "until", "while",
    ];

    private int _start;
    private int _at;

    public string Kind { get; private set; } = End;

    /// <summary>The value of a name, string or number.</summary>
    public LuaValue Value { get; private set; }

    public int Line { get; private set; } = 1;

    /// <summary>The line on which the previous token ended.</summary>
    public int PreviousLine { get; private set; }

    /// <summary>The number of tokens that have been read.</summary>
    public int Count { get; private set; }

    private bool IsAtEnd => _at >= source.Length;

    private ReadOnlySpan<char> Rest => source.AsSpan(_at);

    public void Advance()
    {
        meter.Charge(StepsPerToken);
        PreviousLine = Line;
        Count++;
        SkipBlanks();
        _start = _at;
        Kind = Rest switch
        {
            [] => End,
            [>= '0' and <= '9', ..] or ['.', >= '0' and <= '9', ..] => ReadNumber(),
            [var first, ..] when IsNamePart(first) => ReadName(),
            ['"' or '\'', ..] => ReadQuoted(),
            ['[', '[' or '=', ..] => ReadLongString(),
            ['.', '.', '.', ..] => ReadSymbol(3),
            ['.', '.', ..] or ['=' or '~' or '<' or '>', '=', ..] => ReadSymbol(2),
            _ => ReadSymbol(1),
        };
    }

    /// <summary>Whether the token after the current one is "=".</summary>
    public bool PrecedesAssignment()
    {
        var saved = (_at, Line);
        SkipBlanks();
        var precedes = Rest is ['=', not '=', ..];
        (_at, Line) = saved;
        return precedes;
    }

    public bool Accept(string kind)
    {
        if (Kind != kind)
            return false;
        Advance();
        return true;
    }

    public LuaValue Expect(string kind)
    {
        var value = Value;
        return Accept(kind) ? value : throw ErrorNear($"'{kind}' expected");
    }

    public string ExpectName() => Expect(Name).String!;

    public void ExpectClosing(string kind, string opening, int line)
    {
        if (Kind != kind && line != Line)
            throw ErrorNear($"'{kind}' expected (to close '{opening}' at line {line})");
        Expect(kind);
    }

    public LuaException Error(string message) => new($"{chunkName}:{Line}: {message}");

    public LuaException ErrorNear(string message) => Error(
        $"{message} near '{(_start == _at ? End : source.AsSpan(_start, Math.Min(_at - _start, ShownLengthMax)))}'");

    private static bool IsNamePart(char letter) => char.IsAsciiLetterOrDigit(letter) || letter == '_';

    private void SkipWhile(Func<char, bool> matches)
    {
        while (!IsAtEnd && matches(source[_at]))
            _at++;
    }

    private bool SkipLineBreak()
    {
        if (Rest is not ['\n' or '\r', ..])
            return false;
        _at += Rest is ['\r', '\n', ..] or ['\n', '\r', ..] ? 2 : 1;
        Line++;
        return true;
    }

    private void SkipBlanks()
    {
        do
        {
            SkipWhile(letter => letter is ' ' or '\t' or '\v' or '\f');
        }
        while (SkipLineBreak() || SkipComment());
    }

    private bool SkipComment()
    {
        if (Rest is not ['-', '-', ..])
            return false;
        _at += 2;
        if (Rest is not ['[', ..] || ReadBracketed("comment") is null)
            SkipWhile(letter => letter is not ('\n' or '\r'));
        return true;
    }

    private string ReadSymbol(int length) => source[_start..(_at += length)];

    private string ReadName()
    {
        SkipWhile(IsNamePart);
        var name = source[_start.._at];
        Value = name;
        return s_keywords.Contains(name) ? name : Name;
    }

    private string ReadNumber()
    {
        SkipWhile(letter => char.IsAsciiDigit(letter) || letter == '.');
        if (Rest is ['e' or 'E', '+' or '-', ..])
            _at += 2;
        SkipWhile(IsNamePart);
        Value = LuaNumber.TryParse(source.AsSpan(_start.._at), out var number)
            ? number : throw ErrorNear("malformed number");
        return Number;
    }

    private string ReadLongString()
    {
        Value = ReadBracketed("string") ?? throw ErrorNear("invalid long string delimiter");
        return String;
    }

    /// <summary>Returns null if the bracket does not open a long string or comment.</summary>
    private string? ReadBracketed(string what)
    {
        var levelAt = ++_at;
        SkipWhile(letter => letter == '=');
        if (Rest is not ['[', ..])
            return null;
        var closing = $"]{source[levelAt.._at++]}]";
        var text = new StringBuilder();
        SkipLineBreak();
        while (!Rest.StartsWith(closing))
        {
            if (IsAtEnd)
                throw Error($"unfinished long {what} near '{End}'");
            text.Append(SkipLineBreak() ? '\n' : source[_at++]);
        }
        _at += closing.Length;
        return text.ToString();
    }

    private string ReadQuoted()
    {
        var quote = source[_at++];
        var text = new StringBuilder();
        while (!Rest.StartsWith(quote))
        {
            if (Rest is [] or ['\\'])
                throw Error($"unfinished string near '{End}'");
            if (source[_at] is '\n' or '\r')
                throw ErrorNear("unfinished string");
            var letter = source[_at++];
            text.Append(letter == '\\' ? ReadEscape() : letter);
        }
        _at++;
        Value = text.ToString();
        return String;
    }

    private char ReadEscape()
    {
        if (SkipLineBreak())
            return '\n';
        if (!char.IsAsciiDigit(source[_at]))
            return "abfnrtv".IndexOf(source[_at++]) is >= 0 and var known ? "\a\b\f\n\r\t\v"[known] : source[_at - 1];
        var code = 0;
        for (var digits = 0; digits < 3 && Rest is [>= '0' and <= '9', ..]; digits++)
            code = (code * 10) + source[_at++] - '0';
        return code <= byte.MaxValue ? (char)code : throw ErrorNear("escape sequence too large");
    }
}
