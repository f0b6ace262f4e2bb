namespace ShardStore.Lua;

/// <summary>Matches a Lua pattern by backtracking (section 5.4.1 of the manual). Every comparison is charged, so a
/// pattern that takes exponential time ends at the step limit. In this class, "at" is an offset in the subject and
/// "item" an offset in the pattern.</summary>
internal sealed class PatternMatcher(LuaState state, string subject, string pattern)
{
    public const int NoMatch = -1;

    private const int CapturesMax = 32;
    private const int DepthMax = 200;

    // The lengths that mark an unfinished capture and a position capture.
    private const int Open = -1;
    private const int Position = -2;

    private readonly List<(int Start, int Length)> _captures = [];
    private int _depth;

    public bool IsAnchored { get; init; } = pattern.StartsWith('^');

    public int Start { get; private set; }
    public int End { get; private set; }

    /// <summary>Where the search for the next match begins. An empty match must not be found again.</summary>
    public int Next => Math.Max(End, Start + 1);

    public ReadOnlySpan<char> Matched => subject.AsSpan(Start..End);

    public bool TryFind(int from)
    {
        for (Start = from; Start <= subject.Length && (!IsAnchored || Start == from); Start++)
        {
            _captures.Clear();
            _depth = 0;
            if ((End = Match(Start, IsAnchored ? 1 : 0)) != NoMatch)
                return true;
        }
        return false;
    }

    /// <summary>In a pattern without captures, the whole match counts as the first one.</summary>
    public LuaValue Capture(int index)
    {
        if (index >= _captures.Count)
            return index == 0 ? state.NewString(Matched) : throw state.Error("invalid capture index");
        var (start, length) = _captures[index];
        return length == Open ? throw state.Error("unfinished capture")
            : length == Position ? start + 1 : state.NewString(subject.AsSpan(start, length));
    }

    public LuaValue PushCaptures(int countMin = 1)
    {
        for (var i = 0; i < Math.Max(countMin, _captures.Count); i++)
            state.Push(Capture(i));
        return LuaValue.Pushed;
    }

    private static bool IsInClass(char letter, char name)
    {
        bool? isMember = (name | 0x20) switch
        {
            'a' => char.IsAsciiLetter(letter),
            'c' => letter is < ' ' or '\x7f',
            'd' => char.IsAsciiDigit(letter),
            'l' => char.IsAsciiLetterLower(letter),
            'p' => letter is > ' ' and < '\x7f' && !char.IsAsciiLetterOrDigit(letter),
            's' => letter is ' ' or (>= '\t' and <= '\r'),
            'u' => char.IsAsciiLetterUpper(letter),
            'w' => char.IsAsciiLetterOrDigit(letter),
            'x' => char.IsAsciiHexDigit(letter),
            'z' => letter == 0,
            _ => null,
        };
        return isMember is null ? letter == name : isMember == char.IsAsciiLetterLower(name);
    }

    private static bool IsInSet(char letter, ReadOnlySpan<char> set)
    {
        while (set.Length > 0)
        {
            var (isMember, length) = set switch
            {
                ['%', var name, ..] => (IsInClass(letter, name), 2),
                [var low, '-', var high, ..] => (low <= letter && letter <= high, 3),
                _ => (set[0] == letter, 1),
            };
            if (isMember)
                return true;
            set = set[length..];
        }
        return false;
    }

    /// <summary>Returns the end of the match for the rest of the pattern.</summary>
    private int Match(int at, int item)
    {
        if (++_depth > DepthMax)
            throw state.Error("pattern too complex");
        LuaMeter.CheckStack();
        state.Meter.Charge(5);
        var end = pattern.Length;
        while (at != NoMatch && item < end)
        {
            (at, item) = pattern.AsSpan(item) switch
            {
                ['(', ')', ..] => (OpenCapture(at, item + 2, Position), end),
                ['(', ..] => (OpenCapture(at, item + 1, Open), end),
                [')', ..] => (CloseCapture(at, item + 1), end),
                ['$'] => (at == subject.Length ? at : NoMatch, end),
                ['%', 'b', var opening, var closing, ..] => (SkipBalanced(at, opening, closing), item + 4),
                ['%', 'b', ..] => throw state.Error("unbalanced pattern"),
                ['%', 'f', '[', ..] => MatchFrontier(at, item + 2),
                ['%', 'f', ..] => throw state.Error("missing '[' after '%f' in pattern"),
                ['%', >= '0' and <= '9' and var digit, ..] => (SkipCaptured(at, digit - '1'), item + 2),
                _ => MatchClass(at, item),
            };
        }
        _depth--;
        return at;
    }

    private (int At, int Item) MatchClass(int at, int item)
    {
        var single = ClassAt(item);
        var next = item + single.Length;
        var quantifier = next < pattern.Length ? pattern[next] : '\0';
        if (!Accepts(single, at))
            return (quantifier is '*' or '-' or '?' ? at : NoMatch, next + 1);
        return quantifier switch
        {
            '*' => (MatchLongest(single, at, next + 1), pattern.Length),
            '+' => (MatchLongest(single, at + 1, next + 1), pattern.Length),
            '-' => (MatchShortest(single, at, next + 1), pattern.Length),
            '?' => Match(at + 1, next + 1) is not NoMatch and var end ? (end, pattern.Length) : (at, next + 1),
            _ => (at + 1, next),
        };
    }

    private int MatchLongest(ReadOnlySpan<char> single, int from, int rest)
    {
        var (at, end) = (from, NoMatch);
        while (Accepts(single, at))
            at++;
        while (at >= from && end == NoMatch)
            end = Match(at--, rest);
        return end;
    }

    private int MatchShortest(ReadOnlySpan<char> single, int at, int rest)
    {
        var end = Match(at, rest);
        while (end == NoMatch && Accepts(single, at))
            end = Match(++at, rest);
        return end;
    }

    private (int At, int Item) MatchFrontier(int at, int item)
    {
        var set = ClassAt(item);
        var isFrontier = !Contains(set, at == 0 ? '\0' : subject[at - 1])
            && Contains(set, at == subject.Length ? '\0' : subject[at]);
        return (isFrontier ? at : NoMatch, item + set.Length);
    }

    private int OpenCapture(int at, int rest, int kind)
    {
        if (_captures.Count == CapturesMax)
            throw state.Error("too many captures");
        _captures.Add((at, kind));
        var end = Match(at, rest);
        if (end == NoMatch)
            _captures.RemoveAt(_captures.Count - 1);
        return end;
    }

    private int CloseCapture(int at, int rest)
    {
        var index = _captures.FindLastIndex(capture => capture.Length == Open);
        var start = index >= 0 ? _captures[index].Start : throw state.Error("invalid pattern capture");
        _captures[index] = (start, at - start);
        var end = Match(at, rest);
        if (end == NoMatch)
            _captures[index] = (start, Open);
        return end;
    }

    private int SkipCaptured(int at, int index)
    {
        if (index < 0 || index >= _captures.Count || _captures[index].Length == Open)
            throw state.Error("invalid capture index");
        var (start, length) = _captures[index];
        state.Meter.Charge(3 + (length / 8));
        return length >= 0 && subject.AsSpan(at).StartsWith(subject.AsSpan(start, length)) ? at + length : NoMatch;
    }

    private int SkipBalanced(int at, char opening, char closing)
    {
        if (at == subject.Length || subject[at++] != opening)
            return NoMatch;
        var depth = 1;
        for (; at < subject.Length && depth > 0; at++)
        {
            state.Meter.Charge(1);
            depth += subject[at] == closing ? -1 : subject[at] == opening ? 1 : 0;
        }
        return depth == 0 ? at : NoMatch;
    }

    /// <summary>Returns the part of the pattern that describes one character.</summary>
    private ReadOnlySpan<char> ClassAt(int item)
    {
        var rest = pattern.AsSpan(item);
        if (rest[0] == '%')
            return rest.Length > 1 ? rest[..2] : throw state.Error("malformed pattern (ends with '%')");
        if (rest[0] != '[')
            return rest[..1];
        var first = rest is [_, '^', ..] ? 2 : 1;
        for (var i = first; i < rest.Length; i += rest[i] == '%' ? 2 : 1)
        {
            state.Meter.Charge(1);
            if (rest[i] == ']' && i > first)
                return rest[..(i + 1)];
        }
        throw state.Error("malformed pattern (missing ']')");
    }

    private bool Accepts(ReadOnlySpan<char> single, int at)
    {
        state.Meter.Charge(2 + single.Length);
        return at < subject.Length && Contains(single, subject[at]);
    }

    private static bool Contains(ReadOnlySpan<char> single, char letter) => single switch
    {
        [var only] => only == '.' || only == letter,
        ['%', var name] => IsInClass(letter, name),
        [_, '^', ..] => !IsInSet(letter, single[2..^1]),
        _ => IsInSet(letter, single[1..^1]),
    };
}
