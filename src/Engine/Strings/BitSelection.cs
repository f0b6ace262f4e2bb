using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The operations of BITOP that select bits by which sources have them: DIFF, DIFF1, ANDOR and ONE.</summary>
/// <param name="Name">As in BITOP.</param>
/// <param name="FirstMask">Inverts the first source before it is intersected with the union of the others.</param>
/// <param name="OthersMask">Inverts that union.</param>
internal sealed record BitSelection(string Name, byte FirstMask = 0, byte OthersMask = 0)
{
    private static readonly BitSelection s_one = new("ONE");
    private static readonly BitSelection[] s_all =
        [s_one, new("DIFF", OthersMask: 0xFF), new("DIFF1", FirstMask: 0xFF), new("ANDOR")];

    public bool IsOne => ReferenceEquals(this, s_one);

    public static BitSelection? Parse(ReadOnlySpan<byte> name, int sources)
    {
        foreach (var each in s_all)
        {
            if (!Ascii.EqualsIgnoreCase(name, each.Name))
                continue;
            return sources > 1 || each == s_one ? each
                : throw new CommandException($"ERR BITOP {each.Name} must be called with at least two source keys.");
        }
        return null;
    }

    public Span<byte> Apply(ShardContext context, ArgumentList keys, int length)
    {
        if (this == s_one)
            return SetOnce(context, keys, length);
        var result = context.Scratch(length);
        result.Clear();
        for (var i = 1; i < keys.Count; i++)
            BitCommands.Combine((byte)'o', ValueOf(context, keys[i]), result, isFirst: false);
        var first = ValueOf(context, keys[0]);
        for (var at = 0; at < length; at++)
            result[at] = (byte)(((at < first.Length ? first[at] : 0) ^ FirstMask) & (result[at] ^ OthersMask));
        return result;
    }

    /// <summary>Turns a part of the first source into the result. The union of the others may be shorter.</summary>
    public void Select(Span<byte> first, ReadOnlySpan<byte> others)
    {
        for (var at = 0; at < first.Length; at++)
            first[at] = (byte)((first[at] ^ FirstMask) & ((at < others.Length ? others[at] : 0) ^ OthersMask));
    }

    /// <summary>Adds a source to the bits that were set exactly once, and to those that were set at all.</summary>
    public static void AddOnce(ReadOnlySpan<byte> source, Span<byte> once, Span<byte> seen)
    {
        for (var at = 0; at < source.Length; at++)
        {
            once[at] = (byte)((once[at] & ~source[at]) | (source[at] & ~seen[at]));
            seen[at] |= source[at];
        }
    }

    private static Span<byte> SetOnce(ShardContext context, ArgumentList keys, int length)
    {
        context.CheckMemory(2L * length);
        var once = context.Scratch(2 * length);
        once.Clear();
        var seen = once[length..];
        for (var i = 0; i < keys.Count; i++)
            AddOnce(ValueOf(context, keys[i]), once, seen);
        return once[..length];
    }

    private static ReadOnlySpan<byte> ValueOf(ShardContext context, ReadOnlySpan<byte> key) =>
        StringValue.OpenWhole(context, key).ReadAll();
}
