using System.Runtime.CompilerServices;
using System.Text;

namespace ShardStore.Lua;

/// <summary>A Lua value. A Lua string is a sequence of bytes, which is held in a .NET string with one character per
/// byte (Latin-1). The default value is nil.</summary>
public readonly struct LuaValue
{
    private static readonly object s_number = new();
    private static readonly object s_true = new();
    private static readonly object s_false = new();

    private readonly object? _reference;
    private readonly double _number;

    internal LuaValue(object? reference, double number = 0)
    {
        _reference = reference;
        _number = number;
    }

    public static LuaValue Nil => default;

    /// <summary>The value of cjson.null, which is the only userdata.</summary>
    public static LuaValue Null { get; } = new(new object());

    /// <summary>What a built-in function returns if it has pushed its results on the stack, or has none.</summary>
    public static LuaValue Pushed { get; } = new(new object());

    /// <summary>Meaningful only if <see cref="IsNumber"/> is true.</summary>
    public double Number => _number;

    public bool IsNil => Reference is null;
    public bool IsNumber => Reference == s_number;
    public bool IsBoolean => Reference == s_true || Reference == s_false;

    /// <summary>Every value except nil and false counts as true.</summary>
    public bool IsTrue => Reference is not null && Reference != s_false;

    public string? String => Reference as string;
    public LuaTable? Table => Reference as LuaTable;
    public LuaFunction? Function => Reference as LuaFunction;

    public string TypeName => Reference switch
    {
        null => "nil",
        string => "string",
        LuaTable => "table",
        LuaFunction => "function",
        _ => IsNumber ? "number" : IsBoolean ? "boolean" : "userdata",
    };

    internal object? Reference => _reference;

    public static implicit operator LuaValue(double number) => new(s_number, number);

    public static implicit operator LuaValue(bool value) => new(value ? s_true : s_false);

    public static implicit operator LuaValue(string? text) => new(text);

    public static implicit operator LuaValue(LuaTable? table) => new(table);

    public static implicit operator LuaValue(LuaFunction? function) => new(function);

    public static string Decode(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    public static byte[] Encode(string text) => Encoding.Latin1.GetBytes(text);

    /// <summary>Compares without metamethods.</summary>
    public bool RawEquals(LuaValue other) => Reference == other.Reference
        ? Number == other.Number
        : Reference is string text && other.Reference is string otherText && text == otherText;

    /// <summary>Returns a string as it is and a number as text. Returns null for other types.</summary>
    public string? ToText() => IsNumber ? LuaNumber.Format(Number) : String;

    /// <summary>Assigns this value to a slot. In a loop, a slot usually has the same reference already, and writing it
    /// again would call the garbage collector's write barrier.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void StoreIn(ref LuaValue slot)
    {
        if (slot._reference != _reference)
            Unsafe.AsRef(in slot._reference) = _reference;
        Unsafe.AsRef(in slot._number) = _number;
    }
}
