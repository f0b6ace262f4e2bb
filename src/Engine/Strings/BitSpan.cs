using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The part of a value that BITCOUNT and BITPOS look at: its first and its last bit. Empty when the last is
/// before the first.</summary>
internal readonly record struct BitSpan(long First, long Last)
{
    public bool IsEmpty => Last < First;

    /// <summary>Reads "[start [end [BYTE|BIT]]]" from the argument <paramref name="at"/> on, which is the third for
    /// BITPOS; BITCOUNT needs the end. False with the error written.</summary>
    public static bool TryParse(RespWriter reply, ArgumentList arguments, int at, int valueBytes, out BitSpan span)
    {
        var mayBeOpen = at == 3;
        var count = arguments.Count - at;
        span = new BitSpan(0, (valueBytes * 8L) - 1);
        if (count == 0)
            return true;
        if (count > 3 || (count == 1 && !mayBeOpen))
        {
            reply.WriteError(RespErrorText.Syntax);
            return false;
        }
        long end = -1;
        var isBits = count == 3 && Token.Is(arguments[at + 2], "BIT"u8);
        var isUnit = count < 3 || isBits || Token.Is(arguments[at + 2], "BYTE"u8);
        // What is found wrong first, and that BITPOS moves both ends to the start, is as in Redis.
        if (!Token.TryInteger(reply, arguments[at], out var start)
            || ((isUnit || !mayBeOpen) && count > 1 && !Token.TryInteger(reply, arguments[at + 1], out end)))
            return false;
        if (!mayBeOpen && start < 0 && end < 0 && start > end)
        {
            span = new BitSpan(0, -1);
            return true;
        }
        if (!isUnit)
        {
            reply.WriteError(RespErrorText.Syntax);
            return false;
        }
        var length = isBits ? valueBytes * 8L : valueBytes;
        start = Math.Max(start < 0 ? length + start : start, 0);
        end = Math.Min(Math.Max(end < 0 ? length + end : end, 0), length - 1);
        if (start > end)
            span = new BitSpan(0, -1);
        else
            span = isBits ? new BitSpan(start, end) : new BitSpan(start * 8, (end * 8) + 7);
        return true;
    }
}
