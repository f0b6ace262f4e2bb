using System.Numerics;
using System.Runtime.InteropServices;
using ShardStore.Resp;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Values as rows of bits; the first is the highest of the first byte.</summary>
internal static class BitCommands
{
    private const CommandFlags Read = CommandFlags.ReadOnly;
    private const CommandFlags Write = CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Rewrites;
    private const CommandFlags Edit = Write | CommandFlags.Metered;
    private const string BadOffset = "ERR bit offset is not an integer or out of range";

    /// <summary>Redis' limit, whatever values may grow to here.</summary>
    private const long OffsetEnd = 1L << 32;

    public static CommandSpec[] All =>
    [
        new("setbit", 4, Edit, "Set a bit of a value")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = SetBit, Level = 1 },
        new("getbit", 3, Read | CommandFlags.Fast, "Get a bit of a value")
            { Keys = [Key(1, KeyPermissions.Read)], OnKeys = GetBit, Level = 1 },
        new("bitcount", -2, Read, "Count the bits that are set in a value")
            { Keys = [Key(1, KeyPermissions.Read)], OnKeys = BitCount, Level = 1 },
        new("bitpos", -3, Read, "Find the first set or clear bit in a value")
            { Keys = [Key(1, KeyPermissions.Read)], OnKeys = BitPos, Level = 1 },
        new("bitop", -4, Write, "Perform a bitwise operation on values in one shard")
            { Keys = [Key(2, KeyPermissions.Write), KeysFrom(3, KeyPermissions.Read)], OnShard = BitOp, Level = 1 },
        new("bitfield", -2, Edit, "Get, set and increment integer fields within a value")
        {
            Keys = [Key(1, KeyPermissions.All) with { NeedsOf = BitFields.Needs }],
            OnShard = BitFields.Run,
            Level = 1,
        },
        new("bitfield_ro", -2, Read | CommandFlags.Fast, "Get integer fields within a value")
            { Keys = [Key(1, KeyPermissions.Read)], OnKeys = BitFields.RunReadOnly, Level = 1 },
    ];

    /// <summary>False, with the error written, when it is no place that a bit can have. <paramref name="unit"/>: what
    /// '#' multiplies by; 0 = not allowed.</summary>
    public static bool TryOffset(RespWriter reply, ReadOnlySpan<byte> text, int unit, out long offset)
    {
        var isCounted = unit > 0 && text.Length > 0 && text[0] == '#';
        var isNumber = Token.TryInteger(isCounted ? text[1..] : text, out offset);
        if (isNumber && offset is >= 0 and < OffsetEnd && (!isCounted || (offset *= unit) < OffsetEnd))
            return true;
        reply.WriteError(BadOffset);
        return false;
    }

    private static void SetBit(ShardContext context, ArgumentList arguments)
    {
        if (!TryOffset(context.Reply, arguments[2], 0, out var offset))
            return;
        if (!Token.TryInteger(arguments[3], out var bit) || bit is not (0 or 1))
        {
            context.Reply.WriteError("ERR bit is not an integer or out of range");
            return;
        }
        var edit = new StringEdit(context, arguments[1]);
        edit.Extend((offset >> 3) + 1, isBitmap: true);
        var mask = (byte)(0x80 >> (int)(offset & 7));
        Span<byte> target = stackalloc byte[1];
        edit.CopyTo((int)(offset >> 3), target);
        var old = (target[0] & mask) != 0 ? 1 : 0;
        context.Reply.WriteInteger(old);
        if (old == bit && !edit.HasGrown)
            return;
        target[0] = (byte)(bit == 1 ? target[0] | mask : target[0] & ~mask);
        edit.Write((int)(offset >> 3), target);
        edit.Save();
        context.NotifyString("setbit"u8, arguments[1]);
    }

    private static void GetBit(ReadContext context, ArgumentList arguments)
    {
        if (!TryOffset(context.Reply, arguments[2], 0, out var offset))
            return;
        var bits = StringValue.Open(context, arguments[1]).ByteAt((int)(offset >> 3));
        context.Reply.WriteInteger((bits >> (7 - (int)(offset & 7))) & 1);
    }

    private static void BitCount(ReadContext context, ArgumentList arguments)
    {
        var value = StringValue.Open(context, arguments[1]);
        if (!value.Exists)
        {
            context.Reply.WriteInteger(0);
            return;
        }
        if (!BitSpan.TryParse(context.Reply, arguments, 2, value.Length, out var span))
            return;
        if (span.IsEmpty)
        {
            context.Reply.WriteInteger(0);
            return;
        }
        var (first, end, count) = ((int)(span.First >> 3), (int)(span.Last >> 3) + 1, 0L);
        value.Expect(end - first);
        for (var at = first; at < end;)
        {
            var run = value.RunAt(at, end);
            count += Count(run.Bytes);
            if (at == first && run.Bytes is [var head, ..])
                count -= BitOperations.PopCount((uint)(head >> (8 - (int)(span.First & 7))));
            if ((at += run.Length) == end && run.Bytes is [.., var tail])
                count -= BitOperations.PopCount((uint)(tail & ((1 << (7 - (int)(span.Last & 7))) - 1)));
        }
        context.Reply.WriteInteger(count);
    }

    /// <summary>Beyond a value whose end is not given there are only zeros.</summary>
    private static void BitPos(ReadContext context, ArgumentList arguments)
    {
        if (!Token.TryInteger(context.Reply, arguments[2], out var bit))
            return;
        if (bit is not (0 or 1))
        {
            context.Reply.WriteError("ERR The bit argument must be 1 or 0.");
            return;
        }
        var value = StringValue.Open(context, arguments[1]);
        if (!value.Exists)
        {
            context.Reply.WriteInteger(-bit);
            return;
        }
        if (!BitSpan.TryParse(context.Reply, arguments, 3, value.Length, out var span))
            return;
        var position = span.IsEmpty ? -1 : Find(value, span, bit == 1);
        if (position < 0 && !span.IsEmpty && bit == 0 && arguments.Count < 5)
            position = value.Length * 8L;
        context.Reply.WriteInteger(position);
    }

    private static long Find(StringValue value, BitSpan span, bool isOne)
    {
        var (first, end) = ((int)(span.First >> 3), (int)(span.Last >> 3) + 1);
        value.Expect(end - first);
        for (var at = first; at < end;)
        {
            var run = value.RunAt(at, end);
            var start = 8L * at;
            var within = new BitSpan(Math.Max(span.First - start, 0), Math.Min(span.Last - start, 8L * run.Length - 1));
            var found = !run.Bytes.IsEmpty ? Find(run.Bytes, within, isOne) : isOne ? -1 : within.First;
            if (found >= 0)
                return start + found;
            at += run.Length;
        }
        return -1;
    }

    private static long Find(ReadOnlySpan<byte> value, BitSpan span, bool isOne)
    {
        var skipped = (byte)(isOne ? 0x00 : 0xFF);
        for (var at = span.First; at <= span.Last; at++)
        {
            if ((at & 7) == 0)
            {
                var rest = value[(int)(at >> 3)..(int)((span.Last >> 3) + 1)];
                var next = rest.IndexOfAnyExcept(skipped);
                if (next < 0)
                    return -1;
                at += next * 8L;
            }
            if (((value[(int)(at >> 3)] & (0x80 >> (int)(at & 7))) != 0) == isOne)
                return at <= span.Last ? at : -1;
        }
        return -1;
    }

    private static void BitOp(ShardContext context, ArgumentList arguments)
    {
        var operation = arguments[1];
        var isNot = Token.Is(operation, "NOT"u8);
        var selection = context.HasNewerOptions ? BitSelection.Parse(operation, sources: arguments.Count - 3) : null;
        if (selection is null && !isNot
            && !Token.Is(operation, "AND"u8) && !Token.Is(operation, "OR"u8) && !Token.Is(operation, "XOR"u8))
        {
            context.Reply.WriteError(RespErrorText.Syntax);
            return;
        }
        if (isNot && arguments.Count != 4)
        {
            context.Reply.WriteError("ERR BITOP NOT must be called with a single source key.");
            return;
        }
        var (length, isSparse) = (0, false);
        for (var i = 3; i < arguments.Count; i++)
        {
            var source = StringValue.Open(context, arguments[i]);
            length = Math.Max(length, source.Length);
            isSparse |= source.Paged is not null && !isNot && Features.SparseBitOperations.IsEnabledAt(context.Level);
            if (source.Paged is not null && !isSparse)
                context.CheckMemory(source.Length);
        }
        if (length == 0)
        {
            if (context.Keys.Delete(arguments[2]))
                context.NotifyGeneric("del"u8, arguments[2]);
            context.Reply.WriteInteger(0);
            return;
        }
        var code = isNot ? (byte)'n' : (byte)(operation[0] | 0x20);
        if (isSparse)
            new SparseBitOperation(context, code, selection).Store(arguments[2], arguments.Slice(3), length);
        else
            StorePlain(context, arguments, code, selection, length);
        context.NotifyString("set"u8, arguments[2]);
        context.Reply.WriteInteger(length);
    }

    private static void StorePlain(
        ShardContext context, ArgumentList arguments, byte operation, BitSelection? selection, int length)
    {
        var result = selection is null ? context.Scratch(length) : selection.Apply(context, arguments.Slice(3), length);
        if (selection is null)
            result.Clear();
        for (var i = 3; i < arguments.Count && selection is null; i++)
            Combine(operation, StringValue.OpenWhole(context, arguments[i]).ReadAll(), result, isFirst: i == 3);
        context.Keys.Budget.Caused.AddBytes(result.Length);
        context.Keys.Put(arguments[2], result, 0);
    }

    /// <summary>A shorter source has zeros behind its end.</summary>
    internal static void Combine(byte operation, ReadOnlySpan<byte> source, Span<byte> result, bool isFirst)
    {
        if (isFirst)
            source.CopyTo(result);
        if (operation == 'a' && !isFirst)
            result[source.Length..].Clear();
        if (operation != 'n' && isFirst)
            return;
        var words = MemoryMarshal.Cast<byte, ulong>(source);
        var targets = MemoryMarshal.Cast<byte, ulong>(result);
        for (var i = 0; i < words.Length; i++)
            targets[i] = Combine(operation, targets[i], words[i]);
        for (var i = words.Length * sizeof(ulong); i < source.Length; i++)
            result[i] = (byte)Combine(operation, result[i], source[i]);
    }

    private static ulong Combine(byte operation, ulong left, ulong right) => operation switch
    {
        (byte)'a' => left & right,
        (byte)'o' => left | right,
        (byte)'x' => left ^ right,
        _ => ~right,
    };

    private static long Count(ReadOnlySpan<byte> bytes)
    {
        var count = 0L;
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words)
            count += BitOperations.PopCount(word);
        foreach (var rest in bytes[(words.Length * sizeof(ulong))..])
            count += BitOperations.PopCount(rest);
        return count;
    }
}
