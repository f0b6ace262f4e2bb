using System.Text;

namespace ShardStore.Lua;

/// <summary>Builds a string whose memory counts toward the limit while it grows.</summary>
internal readonly struct LuaBuffer(LuaMeter meter)
{
    private readonly StringBuilder _text = new();

    public int Length => _text.Length;

    public void Append(ReadOnlySpan<char> text)
    {
        Hold(text.Length);
        _text.Append(text);
    }

    public void Append(char letter, int count = 1)
    {
        Hold(count);
        _text.Append(letter, count);
    }

    /// <summary>Appends the lowest bytes of an integer. Any beyond the eighth are zero.</summary>
    public void AppendInteger(ulong bits, int size, bool isBigEndian)
    {
        for (var i = 0; i < size; i++)
        {
            var place = isBigEndian ? size - 1 - i : i;
            Append(place < sizeof(ulong) ? (char)(byte)(bits >> (8 * place)) : '\0');
        }
    }

    /// <summary>The inverse of <see cref="AppendInteger"/>.</summary>
    public static ulong ReadInteger(ReadOnlySpan<char> bytes, bool isBigEndian)
    {
        var bits = 0UL;
        for (var i = 0; i < bytes.Length; i++)
            bits = (bits << 8) | bytes[isBigEndian ? i : bytes.Length - 1 - i];
        return bits;
    }

    public static long ExtendSign(ulong bits, int size) =>
        size >= sizeof(long) ? (long)bits : (long)(bits << (64 - (8 * size))) >> (64 - (8 * size));

    public string Finish()
    {
        meter.AllocateString(Length);
        meter.HeldBytes -= (long)Length * sizeof(char);
        return _text.ToString();
    }

    private void Hold(long length)
    {
        meter.Charge(3);
        meter.Allocate(length * sizeof(char));
        meter.HeldBytes += length * sizeof(char);
    }
}
