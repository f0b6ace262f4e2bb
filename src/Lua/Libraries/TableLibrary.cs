namespace ShardStore.Lua;

internal static class TableLibrary
{
    private const int StepsPerMove = 4;

    public static LuaTable Table { get; } = LuaTable.Library(
        ("concat", Concatenate), ("insert", Insert), ("remove", Remove), ("sort", Sort), ("maxn", HighestIndex),
        ("foreach", ForEach), ("foreachi", ForEachElement),
        ("getn", call => call.Table(1).Length),
        ("setn", call => throw call.State.Error("'setn' is obsolete")));

    private static LuaValue Concatenate(LuaCall call)
    {
        var (table, separator) = (call.Table(1), call[2].IsNil ? "" : call.String(2));
        var result = new LuaBuffer(call.Meter);
        for (long i = call.Integer(3, 1), last = call.Integer(4, table.Length); i <= last; i++)
        {
            result.Append(call.State.ToText(table[i])
                ?? throw call.State.Error($"invalid value ({table[i].TypeName}) at index {i} in table for 'concat'"));
            if (i < last)
                result.Append(separator);
        }
        return result.Finish();
    }

    private static LuaValue Insert(LuaCall call)
    {
        var table = call.WritableTable(1);
        if (call.Count is not (2 or 3))
            throw call.State.Error("wrong number of arguments to 'insert'");
        var end = table.Length + 1;
        var position = call.Count == 2 ? end : call.Integer(2);
        for (var i = end; i > position; i--)
        {
            call.Meter.Charge(StepsPerMove);
            table[i] = table[i - 1];
        }
        table[position] = call[call.Count];
        return call.Return();
    }

    private static LuaValue Remove(LuaCall call)
    {
        var table = call.WritableTable(1);
        var last = table.Length;
        var position = call.Integer(2, last);
        if (position < 1 || position > last)
            return call.Return();
        call.Meter.Charge((long)(last - position) * StepsPerMove);
        var removed = table[position];
        for (var i = position; i < last; i++)
            table[i] = table[i + 1];
        table[last] = LuaValue.Nil;
        return removed;
    }

    private static LuaValue HighestIndex(LuaCall call)
    {
        var (table, highest) = (call.Table(1), 0d);
        for (var position = 0; table.MoveNext(ref position, out var key, out _);)
            highest = key.IsNumber ? Math.Max(highest, key.Number) : highest;
        return highest;
    }

    private static LuaValue ForEach(LuaCall call)
    {
        var (table, function) = (call.Table(1), call.Function(2));
        for (var position = 0; table.MoveNext(ref position, out var key, out var value);)
        {
            if (call.State.Invoke(function, key, value) is { IsNil: false } result)
                return result;
        }
        return call.Return();
    }

    private static LuaValue ForEachElement(LuaCall call)
    {
        var (table, function) = (call.Table(1), call.Function(2));
        for (int i = 1, last = table.Length; i <= last; i++)
        {
            if (call.State.Invoke(function, i, table[i]) is { IsNil: false } result)
                return result;
        }
        return call.Return();
    }

    /// <summary>A merge sort, which ends whatever the comparison does. Array.Sort would wrap the comparison's errors.
    /// </summary>
    private static LuaValue Sort(LuaCall call)
    {
        var table = call.WritableTable(1);
        var order = call[2].IsNil ? null : call.Function(2);
        for (int width = 1, end = table.Length + 1; width < end; width *= 2)
        {
            for (var first = 1; first + width < end; first += 2 * width)
                Merge(call.State, table, order, (first, first + width, Math.Min(first + (2 * width), end)));
        }
        return call.Return();
    }

    /// <summary>Merges onto the stack first, so that an error in the comparison loses no element.</summary>
    private static void Merge(LuaState state, LuaTable table, LuaFunction? order, (int First, int Middle, int End) run)
    {
        var (at, left, right) = (state.Top, run.First, run.Middle);
        while (left < run.Middle)
        {
            state.Meter.Charge(3 * StepsPerMove);
            var takesRight = right < run.End && (order is null ? state.IsLess(table[right], table[left])
                : state.Invoke(order, table[right], table[left]).IsTrue);
            state.Push(table[takesRight ? right++ : left++]);
        }
        table.SetRange(run.First, state.Stack.AsSpan(at..state.Top));
        state.Top = at;
    }
}
