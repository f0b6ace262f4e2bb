using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The permissions that a user needs for a key.</summary>
[Flags]
public enum KeyPermissions : byte
{
    /// <summary>Any rule that matches the key is enough, because the command neither returns nor changes its value.
    /// </summary>
    Any = 0,
    Read = 1,
    Write = 2,
    All = Read | Write,
}

/// <summary>Where a command has keys among its arguments, and what it does with them. It corresponds to a key
/// specification in Redis: the search begins at an index or after a keyword, and finds a range or a counted list.
/// </summary>
public sealed record KeySpec(int Index, KeyPermissions Needs)
{
    /// <summary>The last key relative to the first. A negative value counts from the end of the arguments.</summary>
    public int Last { get; init; }

    public int Step { get; init; } = 1;

    /// <summary>The keys follow this word, which is searched from <see cref="Index"/> on.</summary>
    public byte[]? Keyword { get; init; }

    /// <summary>Only this fraction of the remaining arguments are keys: 2 means the first half.</summary>
    public int Limit { get; init; } = 1;

    /// <summary>The keys follow an argument that gives their number.</summary>
    public bool IsCounted { get; init; }

    /// <summary>Replaces <see cref="Needs"/> for a command whose options decide, as GET does in SET.</summary>
    public Func<ArgumentList, KeyPermissions>? NeedsOf { get; init; }

    /// <summary>The positions depend on nothing but the number of arguments.</summary>
    public bool IsFixed => Keyword is null && !IsCounted;

    public static KeySpec Key(int index, KeyPermissions needs) => new(index, needs);

    public static KeySpec KeysFrom(int index, KeyPermissions needs, int step = 1) =>
        new(index, needs) { Last = -1, Step = step };

    /// <summary>The numkeys form, as in EVAL and ZUNIONSTORE.</summary>
    public static KeySpec KeysCountedAt(int index, KeyPermissions needs) => new(index, needs) { IsCounted = true };

    /// <summary>The keyword form, as in XREAD.</summary>
    public static KeySpec KeysAfter(ReadOnlySpan<byte> keyword, int searchFrom, KeyPermissions needs, int limit = 1) =>
        new(searchFrom, needs) { Keyword = keyword.ToArray(), Last = -1, Limit = limit };

    /// <summary>Returns the index of the first key and the index after the last. The range is empty if the keyword is
    /// absent or the count is invalid, which the handler must then reject.</summary>
    public (int Start, int End) Find(ArgumentList arguments)
    {
        var start = Keyword is null ? Index : Token.IndexOf(arguments, Index, Keyword) + 1;
        if (start == 0 || start >= arguments.Count)
            return default;
        if (IsCounted)
        {
            return Token.TryInteger(arguments[start++], out var count) && count > 0
                && count <= (arguments.Count - start) / Step ? (start, start + ((int)count * Step)) : default;
        }
        var end = Last >= 0 ? start + Last + 1
            : Limit == 1 ? arguments.Count + Last + 1 : start + ((arguments.Count - start) / Limit);
        return (start, Math.Min(end, arguments.Count));
    }
}

/// <summary>Enumerates the keys of a call without allocating.</summary>
public ref struct KeyEnumerator(KeySpec[] specs, ArgumentList arguments)
{
    private readonly ArgumentList _arguments = arguments;
    private int _spec = -1;
    private int _index;
    private int _end;

    /// <summary>The index of the argument, and the specification that found it.</summary>
    public readonly (int Index, KeySpec Spec) Current => (_index, specs[_spec]);

    public readonly KeyEnumerator GetEnumerator() => this;

    public bool MoveNext()
    {
        if (_spec >= 0)
            _index += specs[_spec].Step;
        while (_index >= _end && _spec + 1 < specs.Length)
            (_index, _end) = specs[++_spec].Find(_arguments);
        return _index < _end;
    }
}
