using System.Buffers.Binary;

namespace ShardStore.Lua;

/// <summary>The interface of Lua BitOp. Operands are reduced to 32 bits, and results are signed.</summary>
internal static class BitLibrary
{
    public static LuaTable Table { get; } = LuaTable.Library(
        ("tobit", call => Bits(call, 1)),
        ("bnot", call => ~Bits(call, 1)),
        ("band", call => Fold(call, (one, other) => one & other)),
        ("bor", call => Fold(call, (one, other) => one | other)),
        ("bxor", call => Fold(call, (one, other) => one ^ other)),
        ("lshift", call => Bits(call, 1) << Bits(call, 2)),
        ("rshift", call => Bits(call, 1) >>> Bits(call, 2)),
        ("arshift", call => Bits(call, 1) >> Bits(call, 2)),
        ("rol", call => int.RotateLeft(Bits(call, 1), Bits(call, 2))),
        ("ror", call => int.RotateRight(Bits(call, 1), Bits(call, 2))),
        ("bswap", call => BinaryPrimitives.ReverseEndianness(Bits(call, 1))),
        ("tohex", ToHex));

    private static int Bits(LuaCall call, int argument) => (int)LuaNumber.ToInteger(Math.Round(call.Number(argument)));

    private static LuaValue Fold(LuaCall call, Func<int, int, int> combine)
    {
        var result = Bits(call, 1);
        for (var i = 2; i <= call.Count; i++)
            result = combine(result, Bits(call, i));
        return result;
    }

    /// <summary>A negative number of digits selects upper case.</summary>
    private static LuaValue ToHex(LuaCall call)
    {
        var digits = call.Count < 2 ? 8 : Math.Clamp(Bits(call, 2), -8, 8);
        return call.State.NewString(Bits(call, 1).ToString(digits < 0 ? "X8" : "x8").AsSpan(8 - Math.Abs(digits)));
    }
}
