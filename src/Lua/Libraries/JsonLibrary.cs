namespace ShardStore.Lua;

/// <summary>The interface of Lua CJSON 2.1. System.Text.Json cannot be used, because scripts encode and decode strings
/// that are not valid UTF-8.</summary>
internal static class JsonLibrary
{
    public static LuaTable Table { get; } = Create();

    private static LuaTable Create()
    {
        var json = LuaTable.Library(
            ("encode", call => new JsonEncoder(call.State, Settings(call)).Encode(CheckCount(call)[1])),
            ("decode", call => new JsonDecoder(call.State, Settings(call), CheckCount(call).String(1)).Decode()),
            ("encode_max_depth", call => Configure(call, 1, ref Settings(call).EncodeDepthMax, 1, int.MaxValue)),
            ("decode_max_depth", call => Configure(call, 1, ref Settings(call).DecodeDepthMax, 1, int.MaxValue)),
            ("encode_number_precision", call => Configure(call, 1, ref Settings(call).Precision, 1, 14)),
            ("encode_keep_buffer", call => Switch(call, ref Settings(call).KeepsBuffer)),
            ("encode_invalid_numbers", call => Switch(call, ref Settings(call).EncodesInvalid, allowsNull: true)),
            ("decode_invalid_numbers", call => Switch(call, ref Settings(call).DecodesInvalid)),
            ("new", _ => throw new LuaUnsupportedException("cjson.new")),
            ("decode_array_with_array_mt", _ => throw new LuaUnsupportedException("cjson.decode_array_with_array_mt")),
            ("encode_sparse_array", ConfigureSparseArrays));
        json["null"] = LuaValue.Null;
        json["_NAME"] = "cjson";
        json["_VERSION"] = "2.1.0";
        return json;
    }

    private static JsonSettings Settings(LuaCall call) => call.State.Json ??= new JsonSettings();

    private static LuaCall CheckCount(LuaCall call) =>
        call.Count == 1 ? call : throw call.BadArgument(1, "expected 1 argument");

    private static LuaValue ConfigureSparseArrays(LuaCall call) => call.Return(
        Switch(call, ref Settings(call).ConvertsSparse),
        Configure(call, 2, ref Settings(call).SparseRatio, 0, int.MaxValue),
        Configure(call, 3, ref Settings(call).SparseLengthSafe, 0, int.MaxValue));

    private static LuaValue Configure(LuaCall call, int argument, ref int setting, int min, int max)
    {
        var value = call.Integer(argument, setting);
        return value >= min && value <= max ? setting = value
            : throw call.BadArgument(1, $"expected integer between {min} and {max}");
    }

    private static LuaValue Switch(LuaCall call, ref LuaValue setting, bool allowsNull = false) =>
        setting = call[1].IsNil ? setting : call[1].IsBoolean ? call[1] : call.String(1) switch
        {
            "on" => true,
            "off" => false,
            "null" when allowsNull => call[1],
            var option => throw call.BadArgument(1, $"invalid option '{option}'"),
        };
}

/// <summary>What a script has configured. It lasts until the script ends.</summary>
internal sealed class JsonSettings
{
    public int EncodeDepthMax = 1000;
    public int DecodeDepthMax = 1000;
    public int Precision = 14;
    public int SparseRatio = 2;
    public int SparseLengthSafe = 10;
    public LuaValue ConvertsSparse = false;
    public LuaValue DecodesInvalid = true;

    /// <summary>A boolean, or "null" to write infinity and NaN as null.</summary>
    public LuaValue EncodesInvalid = false;

    /// <summary>Is only reported back. It changes no result in CJSON either.</summary>
    public LuaValue KeepsBuffer = true;
}
