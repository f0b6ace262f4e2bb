using System.Buffers;

namespace ShardStore.Lua;

/// <summary>string.find, match, gmatch and gsub.</summary>
internal static class StringSearch
{
    private static readonly SearchValues<char> s_special = SearchValues.Create("^$*+?.([%-");

    public static LuaValue Find(LuaCall call)
    {
        var (subject, pattern) = (call.String(1), call.String(2));
        var from = StringLibrary.StartOffset(subject, call.Integer(3, 1));
        call.Meter.Charge(pattern.Length / 8);
        if (call[4].IsTrue || !pattern.AsSpan().ContainsAny(s_special))
            return FindPlain(call, subject, pattern, from);
        var matcher = new PatternMatcher(call.State, subject, pattern);
        if (!matcher.TryFind(from))
            return LuaValue.Nil;
        call.Return(matcher.Start + 1, matcher.End);
        return matcher.PushCaptures(countMin: 0);
    }

    public static LuaValue Match(LuaCall call)
    {
        var subject = call.String(1);
        var matcher = new PatternMatcher(call.State, subject, call.String(2));
        var from = StringLibrary.StartOffset(subject, call.Integer(3, 1));
        return matcher.TryFind(from) ? matcher.PushCaptures() : LuaValue.Nil;
    }

    public static LuaValue Iterate(LuaCall call)
    {
        var (subject, pattern, from) = (call.String(1), call.String(2), 0);
        call.Meter.Allocate(3 * LuaMeter.ObjectBytes);
        return new Builtin("?", Next) { Captured = [subject, pattern] };

        LuaValue Next(LuaCall next)
        {
            var matcher = new PatternMatcher(next.State, subject, pattern) { IsAnchored = false };
            if (!matcher.TryFind(from))
                return next.Return();
            from = matcher.Next;
            return matcher.PushCaptures();
        }
    }

    public static LuaValue Substitute(LuaCall call)
    {
        var subject = call.String(1);
        var matcher = new PatternMatcher(call.State, subject, call.String(2));
        var countMax = Math.Min(call.Integer(4, int.MaxValue), matcher.IsAnchored ? 1 : int.MaxValue);
        var template = call[3].ToText();
        if (template is null && call[3] is { Table: null, Function: null })
            throw call.BadArgument(3, "string/function/table expected");
        var result = new LuaBuffer(call.Meter);
        var (copied, count) = (0, 0);
        for (var from = 0; count < countMax && matcher.TryFind(from); from = matcher.Next, count++)
        {
            result.Append(subject.AsSpan(copied..matcher.Start));
            if (template is null)
                result.Append(Replacement(call.State, matcher, call[3]));
            else
                Expand(template, matcher, result);
            copied = matcher.End;
        }
        result.Append(subject.AsSpan(copied));
        return call.Return(result.Finish(), count);
    }

    /// <summary>Searches for a short prefix, because a search for the whole text can take quadratic time and could not
    /// be interrupted.</summary>
    private static LuaValue FindPlain(LuaCall call, string subject, string text, int from)
    {
        var prefix = text.AsSpan(0, Math.Min(text.Length, 16));
        for (; subject.AsSpan(from).IndexOf(prefix) is >= 0 and var skipped; from++)
        {
            call.Meter.Charge(5 + ((skipped + text.Length) / 4));
            from += skipped;
            if (subject.AsSpan(from).StartsWith(text))
                return call.Return(from + 1, from + text.Length);
        }
        call.Meter.Charge((subject.Length - from) / 4);
        return LuaValue.Nil;
    }

    private static void Expand(string template, PatternMatcher matcher, LuaBuffer result)
    {
        for (var i = 0; i < template.Length; i++)
        {
            var isEscaped = template[i] == '%';
            var letter = isEscaped && ++i == template.Length ? '\0' : template[i];
            if (isEscaped && char.IsAsciiDigit(letter))
                result.Append(letter == '0' ? matcher.Matched : matcher.Capture(letter - '1').ToText());
            else
                result.Append(letter);
        }
    }

    private static ReadOnlySpan<char> Replacement(LuaState state, PatternMatcher matcher, LuaValue source)
    {
        var at = state.Top;
        if (source.Function is null)
        {
            state.Push(state.Index(source, new TableKey(matcher.Capture(0))));
        }
        else
        {
            state.Push(source);
            matcher.PushCaptures();
            state.Call(at);
        }
        var value = state.PopFirst(at);
        return !value.IsTrue ? matcher.Matched
            : state.ToText(value) ?? throw state.Error($"invalid replacement value (a {value.TypeName})");
    }
}
