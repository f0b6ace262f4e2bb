namespace ShardStore.Lua;

internal static class MathLibrary
{
    private const double RadiansPerDegree = Math.PI / 180;

    public static LuaTable Table { get; } = Create();

    /// <summary>The generator is POSIX's lrand48, so a seed gives the same numbers as in Redis.</summary>
    public static void Seed(LuaState state, int seed) => state.RandomState = ((ulong)(uint)seed << 16) | 0x330E;

    private static LuaTable Create()
    {
        var math = LuaTable.Library(
            ("abs", Of(Math.Abs)), ("ceil", Of(Math.Ceiling)), ("floor", Of(Math.Floor)), ("sqrt", Of(Math.Sqrt)),
            ("sin", Of(Math.Sin)), ("cos", Of(Math.Cos)), ("tan", Of(Math.Tan)),
            ("asin", Of(Math.Asin)), ("acos", Of(Math.Acos)), ("atan", Of(Math.Atan)),
            ("sinh", Of(Math.Sinh)), ("cosh", Of(Math.Cosh)), ("tanh", Of(Math.Tanh)),
            ("exp", Of(Math.Exp)), ("log", Of(Math.Log)), ("log10", Of(Math.Log10)),
            ("deg", Of(angle => angle / RadiansPerDegree)), ("rad", Of(angle => angle * RadiansPerDegree)),
            ("fmod", Remainder), ("mod", Remainder), ("modf", SplitFraction), ("frexp", SplitExponent),
            ("random", NextRandom), ("randomseed", SetSeed),
            ("atan2", call => Math.Atan2(call.Number(1), call.Number(2))),
            ("pow", call => Math.Pow(call.Number(1), call.Number(2))),
            ("ldexp", call => Math.ScaleB(call.Number(1), call.Integer(2))),
            ("min", call => Extreme(call, isMaximum: false)),
            ("max", call => Extreme(call, isMaximum: true)));
        math["pi"] = Math.PI;
        math["huge"] = double.PositiveInfinity;
        return math;
    }

    private static BuiltinBody Of(Func<double, double> function) => call => function(call.Number(1));

    private static LuaValue Remainder(LuaCall call) => call.Number(1) % call.Number(2);

    private static LuaValue Extreme(LuaCall call, bool isMaximum)
    {
        var best = call.Number(1);
        for (var i = 2; i <= call.Count; i++)
        {
            var next = call.Number(i);
            best = (isMaximum ? next > best : next < best) ? next : best;
        }
        return best;
    }

    private static LuaValue SplitFraction(LuaCall call)
    {
        var value = call.Number(1);
        return call.Return(Math.Truncate(value), double.IsInfinity(value) ? double.CopySign(0, value) : value % 1);
    }

    private static LuaValue SplitExponent(LuaCall call)
    {
        var value = call.Number(1);
        var exponent = value == 0 || !double.IsFinite(value) ? 0 : Math.ILogB(value) + 1;
        return call.Return(Math.ScaleB(value, -exponent), exponent);
    }

    private static LuaValue SetSeed(LuaCall call)
    {
        Seed(call.State, (int)LuaNumber.ToInteger(call.Number(1)));
        return call.Return();
    }

    private static LuaValue NextRandom(LuaCall call)
    {
        var bits = call.State.RandomState = ((call.State.RandomState * 0x5DEECE66D) + 11) & ((1UL << 48) - 1);
        var fraction = (double)((bits >> 17) % int.MaxValue) / int.MaxValue;
        if (call.Count == 0)
            return fraction;
        if (call.Count > 2)
            throw call.State.Error("wrong number of arguments");
        double low = call.Count == 2 ? call.Integer(1) : 1, high = call.Integer(call.Count);
        return low <= high ? Math.Floor(fraction * (high - low + 1)) + low
            : throw call.BadArgument(call.Count, "interval is empty");
    }
}
