using System.IO.Hashing;
using ShardStore.Resp;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>The options IDMP and IDMPAUTO of XADD, as hashes. With IDMPAUTO, the fields identify the message.</summary>
internal readonly record struct MessageIdentity(UInt128 Producer, UInt128? Message, int ProducerAt)
{
    /// <summary>If the argument is one of these options, moves on to its last value.</summary>
    public static bool TryParse(ArgumentList arguments, ref int at, ref MessageIdentity? identity)
    {
        var values = Token.Is(arguments[at], "IDMP"u8) ? 2 : Token.Is(arguments[at], "IDMPAUTO"u8) ? 1 : 0;
        if (values == 0 || at + values >= arguments.Count)
            return false;
        ThrowIf(identity is not null, "ERR syntax error, IDMP/IDMPAUTO specified multiple times");
        ThrowIf(arguments[at + 1].IsEmpty, values == 2 ? "ERR syntax error, IDMP requires a non-empty producer ID"
            : "ERR syntax error, IDMPAUTO requires a non-empty producer ID");
        ThrowIf(arguments[at + values].IsEmpty, "ERR syntax error, IDMP requires a non-empty idempotent ID");
        identity = new(
            XxHash128.HashToUInt128(arguments[at + 1]),
            values == 2 ? XxHash128.HashToUInt128(arguments[at + 2]) : null, at + 1);
        at += values;
        return true;
    }

    public MessageNames NamesIn(ArgumentList arguments) =>
        new(arguments[ProducerAt], Message is null ? [] : arguments[ProducerAt + 1]);

    /// <summary>The order of the fields does not matter.</summary>
    public UInt128 MessageOf(ArgumentList fields)
    {
        var sum = Message ?? 0;
        for (var i = 0; i < fields.Count && Message is null; i += 2)
            sum += XxHash128.HashToUInt128(fields.Slice(i, 2).Bytes, seed: fields.LengthOf(i));
        return sum;
    }
}
