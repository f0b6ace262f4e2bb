using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>BITFIELD: whole numbers of any width at any place of a value. All operations are read before one is carried
/// out.</summary>
internal static class BitFields
{
    private const string BadType =
        "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";

    private const int FieldBytesMax = 9;

    private enum Overflow
    {
        Wrap,
        Saturate,
        Fail,
    }

    private enum Verb
    {
        Get,
        Set,
        Add,
    }

    private readonly record struct Operation(
        Verb Verb, bool IsSigned, int Bits, long Offset, long Number, Overflow Overflow)
    {
        public int FirstByte => (int)(Offset >> 3);
        public int FirstBit => (int)(Offset & 7);
        public int Bytes => (FirstBit + Bits + 7) >> 3;
        public Int128 Min => IsSigned ? -(Int128.One << (Bits - 1)) : 0;
        public Int128 Max => (Int128.One << (IsSigned ? Bits - 1 : Bits)) - 1;
    }

    public static KeyPermissions Needs(ArgumentList arguments) =>
        Token.IndexOf(arguments, 2, "SET"u8) < 0 && Token.IndexOf(arguments, 2, "INCRBY"u8) < 0
            ? KeyPermissions.Read : KeyPermissions.All;

    public static void RunReadOnly(ReadContext context, ArgumentList arguments)
    {
        if (!TryParse(context.Reply, arguments, mayWrite: false, out var operations))
            return;
        var value = StringValue.Open(context, arguments[1]);
        context.Reply.WriteArrayHeader(operations.Count);
        Span<byte> room = stackalloc byte[FieldBytesMax];
        foreach (var operation in operations)
        {
            value.CopyTo(operation.FirstByte, room[..operation.Bytes]);
            context.Reply.WriteInteger((long)Read(room, operation));
        }
    }

    public static void Run(ShardContext context, ArgumentList arguments)
    {
        if (!TryParse(context.Reply, arguments, mayWrite: true, out var operations))
            return;
        var (bytesMin, changes) = (0, false);
        foreach (var operation in operations)
            bytesMin = Math.Max(bytesMin, operation.Verb == Verb.Get ? 0 : operation.FirstByte + operation.Bytes);
        var edit = new StringEdit(context, arguments[1]);
        edit.Extend(bytesMin, isBitmap: true);
        context.Reply.WriteArrayHeader(operations.Count);
        Span<byte> room = stackalloc byte[FieldBytesMax];
        foreach (var operation in operations)
        {
            var field = room[..operation.Bytes];
            edit.CopyTo(operation.FirstByte, field);
            if (operation.Verb == Verb.Get)
            {
                context.Reply.WriteInteger((long)Read(field, operation));
            }
            else if (Write(context.Reply, field, operation, edit.HasGrown))
            {
                edit.Write(operation.FirstByte, field);
                changes = true;
            }
        }
        if (changes || edit.HasGrown)
            edit.Save();
        if (changes)
            context.NotifyString("setbit"u8, arguments[1]);
    }

    private static bool TryParse(
        RespWriter reply, ArgumentList arguments, bool mayWrite, out List<Operation> operations)
    {
        operations = [];
        var overflow = Overflow.Wrap;
        for (var i = 2; i < arguments.Count; i++)
        {
            var left = arguments.Count - i - 1;
            var word = arguments[i];
            if (Token.Is(word, "OVERFLOW"u8) && left >= 1)
            {
                if (!TryOverflow(reply, arguments[++i], out overflow))
                    return false;
                continue;
            }
            var isGet = Token.Is(word, "GET"u8) && left >= 2;
            var isSet = Token.Is(word, "SET"u8) && left >= 3;
            if (!isGet && !isSet && !(Token.Is(word, "INCRBY"u8) && left >= 3))
            {
                reply.WriteError(RespErrorText.Syntax);
                return false;
            }
            if (!TryType(reply, arguments[i + 1], out var isSigned, out var bits)
                || !BitCommands.TryOffset(reply, arguments[i + 2], bits, out var offset))
                return false;
            long number = 0;
            if (!isGet && !Token.TryInteger(reply, arguments[i + 3], out number))
                return false;
            var verb = isGet ? Verb.Get : isSet ? Verb.Set : Verb.Add;
            operations.Add(new Operation(verb, isSigned, bits, offset, number, overflow));
            i += isGet ? 2 : 3;
        }
        if (mayWrite || operations.TrueForAll(operation => operation.Verb == Verb.Get))
            return true;
        reply.WriteError("ERR BITFIELD_RO only supports the GET subcommand");
        return false;
    }

    private static bool TryOverflow(RespWriter reply, ReadOnlySpan<byte> word, out Overflow overflow)
    {
        overflow = Token.Is(word, "SAT"u8) ? Overflow.Saturate : Token.Is(word, "FAIL"u8) ? Overflow.Fail : default;
        if (overflow != Overflow.Wrap || Token.Is(word, "WRAP"u8))
            return true;
        reply.WriteError("ERR Invalid OVERFLOW type specified");
        return false;
    }

    private static bool TryType(RespWriter reply, ReadOnlySpan<byte> text, out bool isSigned, out int bits)
    {
        isSigned = text.Length > 0 && text[0] == 'i';
        bits = 0;
        if (text.Length > 1 && text[0] is (byte)'i' or (byte)'u' && Token.TryInteger(text[1..], out var width)
            && width >= 1 && width <= (isSigned ? 64 : 63))
        {
            bits = (int)width;
            return true;
        }
        reply.WriteError(BadType);
        return false;
    }

    /// <summary>True when it has changed the number, or written it for the first time.</summary>
    private static bool Write(RespWriter reply, Span<byte> value, Operation operation, bool hasGrown)
    {
        var old = Read(value, operation);
        // What is set is taken as the bits it has, what is added keeps its sign.
        Int128 wanted = operation.Verb == Verb.Add ? old + operation.Number
            : operation.IsSigned ? operation.Number : (ulong)operation.Number;
        var isOver = wanted < operation.Min || wanted > operation.Max;
        if (isOver && operation.Overflow == Overflow.Fail)
        {
            reply.WriteNull();
            return false;
        }
        if (isOver && operation.Overflow == Overflow.Saturate)
            wanted = wanted < operation.Min ? operation.Min : operation.Max;
        for (var i = 0; i < operation.Bits; i++)
        {
            var at = operation.FirstBit + i;
            var mask = (byte)(0x80 >> (at & 7));
            var isSet = ((wanted >> (operation.Bits - 1 - i)) & 1) == 1;
            ref var target = ref value[at >> 3];
            target = (byte)(isSet ? target | mask : target & ~mask);
        }
        var now = Read(value, operation);
        reply.WriteInteger((long)(operation.Verb == Verb.Set ? old : now));
        return hasGrown || now != old;
    }

    /// <summary>The value begins with the first byte of the field.</summary>
    private static Int128 Read(ReadOnlySpan<byte> value, Operation operation)
    {
        ulong bits = 0;
        for (var at = operation.FirstBit; at < operation.FirstBit + operation.Bits; at++)
        {
            var isSet = (value[at >> 3] & (0x80 >> (at & 7))) != 0;
            bits = (bits << 1) | (isSet ? 1UL : 0);
        }
        var unused = 64 - operation.Bits;
        return operation.IsSigned ? (long)(bits << unused) >> unused : bits;
    }
}
