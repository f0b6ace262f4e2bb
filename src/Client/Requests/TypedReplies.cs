using System.Globalization;
using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>Converts the RESP2 replies of commands on collections.</summary>
internal static class TypedReplies
{
    internal static RespReply At(this RespReply reply, int index) => index < reply.Items.Length
        ? reply.Items.Span[index]
        : throw ReplyReading.Unexpected("a command that returns an array", reply, mayHaveRun: true);

    internal static bool Acknowledged(RespReply reply) => !reply.IsNull;

    internal static bool Flag(RespReply reply) => reply.Integer > 0;

    internal static long Number(RespReply reply) => ReplyReading.Number(reply);

    internal static long? NumberOrNull(RespReply reply) => reply.IsNull ? null : Number(reply);

    internal static double Real(RespReply reply) => reply.Text switch
    {
        "inf" => double.PositiveInfinity,
        "-inf" => double.NegativeInfinity,
        var text when double.TryParse(text, CultureInfo.InvariantCulture, out var number) => number,
        _ => throw ReplyReading.Unexpected("a command that returns a number", reply, mayHaveRun: true),
    };

    internal static double? RealOrNull(RespReply reply) => reply.IsNull ? null : Real(reply);

    internal static KvBytes? Value(RespReply reply) => ReplyReading.Value(reply);

    internal static KvBytes[] Values(RespReply reply) => Each(reply, static item => new KvBytes(item.Bytes));

    internal static KeyValuePair<KvBytes, KvBytes>[] Fields(RespReply reply) =>
        Pairs(reply, static (name, value) => new KeyValuePair<KvBytes, KvBytes>(name, value.Bytes));

    internal static T[] Each<T>(RespReply reply, Converter<RespReply, T> read) =>
        Array.ConvertAll(reply.Items.ToArray(), read);

    internal static T[] Pairs<T>(RespReply reply, Func<KvBytes, RespReply, T> read) =>
        [.. Enumerable.Range(0, reply.Items.Length / 2).Select(i => read(reply.At(2 * i).Bytes, reply.At(2 * i + 1)))];
}
