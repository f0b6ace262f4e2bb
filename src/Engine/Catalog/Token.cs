using System.Buffers.Text;
using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Parses the option words and integers among a command's arguments.</summary>
public static class Token
{
    public static bool Is(ReadOnlySpan<byte> argument, ReadOnlySpan<byte> word) =>
        argument.Length == word.Length && Ascii.EqualsIgnoreCase(argument, word);

    /// <summary>A whole number exactly as Redis writes it: no sign '+', no leading zeros, no blanks.</summary>
    public static bool TryInteger(ReadOnlySpan<byte> argument, out long value)
    {
        value = 0;
        if (argument.Length is 0 or > 20)
            return false;
        var digits = argument[0] == '-' ? argument[1..] : argument;
        if (digits.Length == 0 || (digits[0] == '0' && argument.Length > 1))
            return false;
        return digits[0] != '+' && Utf8Parser.TryParse(argument, out value, out var used) && used == argument.Length;
    }

    /// <summary>False, with the error written, when it is not a whole number.</summary>
    public static bool TryInteger(RespWriter reply, ReadOnlySpan<byte> argument, out long value)
    {
        if (TryInteger(argument, out value))
            return true;
        reply.WriteError(RespErrorText.NotAnInteger);
        return false;
    }

    /// <summary>Fails the command with <paramref name="error"/> unless the argument is an integer of at least
    /// <paramref name="min"/>.</summary>
    public static long Integer(
        ReadOnlySpan<byte> argument, long min = long.MinValue, string error = RespErrorText.NotAnInteger) =>
        TryInteger(argument, out var value) && value >= min ? value : throw new CommandException(error);

    /// <summary>Enforces a maximum number of arguments, which the arity of a row cannot express.</summary>
    internal static void CheckCount(ArgumentList arguments, int countMax, string command)
    {
        if (arguments.Count > countMax)
            throw new CommandException(RespErrorText.WrongArity(command));
    }

    /// <summary>Parses a cursor like strtoull in C. Redis rejects a negative one only if it has no leading zeros and
    /// fits into a signed integer.</summary>
    public static bool TryCursor(ReadOnlySpan<byte> argument, out ulong cursor)
    {
        cursor = 0;
        var text = UpToZeroByte(argument).TrimStart(FloatText.Blanks);
        var digits = text is [(byte)'-' or (byte)'+', .. var rest] ? rest : text;
        if ((TryInteger(argument, out var signed) && signed < 0)
            || !Utf8Parser.TryParse(digits, out cursor, out var used) || used != digits.Length)
            return false;
        cursor = text[0] == '-' ? 0 - cursor : cursor;
        return true;
    }

    /// <summary>The part of an argument that Redis sees where it treats it as a C string.</summary>
    internal static ReadOnlySpan<byte> UpToZeroByte(ReadOnlySpan<byte> argument) =>
        argument.IndexOf((byte)0) is >= 0 and var end ? argument[..end] : argument;

    /// <summary>Returns the index of the first such word at or after <paramref name="from"/>, or -1.</summary>
    public static int IndexOf(ArgumentList arguments, int from, ReadOnlySpan<byte> word)
    {
        for (var i = from; i < arguments.Count; i++)
        {
            if (Is(arguments[i], word))
                return i;
        }
        return -1;
    }
}
