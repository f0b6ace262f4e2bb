using System.Buffers.Binary;
using System.Buffers.Text;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Writes that may be sent again. A client numbers its writes per lane, one outstanding write a lane; the
/// shard keeps, per client and lane, the last number and its reply, replicated and moved with the shard. The same
/// number again gets the kept reply; a smaller one is refused. A reply above <see cref="KeptReplyBytesMax"/> is not
/// kept for the commands of releases before 1.2.0: a retry then receives SHARDSTORE.APPLIED. A session is
/// forgotten an hour after its last use.</summary>
public static class OnceCommand
{
    public const string InnerRefused = "ERR SHARDSTORE.ONCE needs a write command with keys and the right arguments";
    public const string ReplyNotKept =
        "SHARDSTORE.APPLIED this write was already applied, but its reply was too large to keep for a retry";

    /// <summary>The variant for the attempts of a blocking command, which does not record an empty result.</summary>
    public const string AttemptName = "shardstore.attempt";

    private const int FirstInner = 4;
    private const int KeptReplyBytesMax = 4096;

    /// <summary>The reply of a pop is the only copy of its elements, so it is kept up to more than the size of any one
    /// element.</summary>
    internal const int KeptElementsBytesMax = Collection.ElementBytesMax + (1 << 20);

    internal const long SessionMs = 3_600_000;

    // Value of a session record: format version, whether the reply was kept, request number, reply.
    private const byte FormatVersion = 1;
    private const int HeadBytes = 10;

    private const CommandFlags Flags = CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.NoMulti;
    private const string Summary = "Apply a write exactly once, however often it is sent";

    internal static CommandSpec[] All =>
    [
        new("shardstore.once", -6, Flags, Summary)
            { InnerAt = FirstInner, OnShard = (c, a) => Once(c, a, isAttempt: false) },
        new(AttemptName, -6, Flags | CommandFlags.Internal)
            { InnerAt = FirstInner, OnShard = (c, a) => Once(c, a, isAttempt: true), Level = CommandLevel.Release12 },
    ];

    /// <summary>The reply of an attempt that found nothing. Null would be the recorded result of a timeout.</summary>
    public static ReadOnlySpan<byte> StillOpen => "+OPEN\r\n"u8;

    private static ReadOnlySpan<byte> Superseded =>
        "-SHARDSTORE.STALE the request was canceled by a later one of its lane\r\n"u8;

    /// <summary>The number of the last request in a session's record.</summary>
    internal static ulong NumberOf(ReadOnlySpan<byte> session) => BinaryPrimitives.ReadUInt64LittleEndian(session[2..]);

    private static void Once(ShardContext context, ArgumentList arguments, bool isAttempt)
    {
        var inner = arguments.Slice(FirstInner);
        var spec = ShardCommands.Table.Resolve(inner);
        if (!Utf8Parser.TryParse(arguments[1], out ulong client, out _)
            || !Utf8Parser.TryParse(arguments[2], out ushort lane, out _)
            || !Utf8Parser.TryParse(arguments[3], out ulong number, out _) || number == 0)
        {
            context.Reply.WriteError("ERR SHARDSTORE.ONCE takes a client id (64 bits), a lane (0 to 65535) and a "
                + "request number (64 bits, from 1)");
            return;
        }
        if (spec is not ({ IsWrite: true, IsListed: true, Keys.Length: > 0 } or { IsScript: true }
            or { Name: EffectsCommand.ReplyName }) || !spec.TakesCount(inner.Count))
        {
            context.Reply.WriteError(InnerRefused);
            return;
        }
        Span<byte> key = stackalloc byte[10];
        BinaryPrimitives.WriteUInt64BigEndian(key, client);
        BinaryPrimitives.WriteUInt16BigEndian(key[8..], lane);
        var last = context.Keys.TryRead(KeySpace.Session, key) ? NumberOf(context.Keys.Record.Value) : 0;
        if (last > 0 && !IsNew(context, number))
            return;
        var start = context.Reply.Length;
        var bytesMax = spec.Level >= CommandLevel.Release12 ? KeptElementsBytesMax : KeptReplyBytesMax;
        context.KeepReply(bytesMax);
        CommandExecutor.Execute(spec, context, inner);
        var isKept = context.Reply.Length - start <= bytesMax;
        var reply = isKept ? context.Reply.Written[start..] : [];
        if (!isAttempt || !BlockingCommand.IsEmpty(reply))
        {
            Keep(context, key, number, reply, isKept);
            return;
        }
        context.Reply.Truncate(start);
        context.Reply.WriteRaw(StillOpen);
        // An earlier call may still be waiting on a connection that the client has given up.
        if (last < number - 1)
            Keep(context, key, number - 1, Superseded, isKept: true);
    }

    /// <summary>Returns a session's record without the values in its reply.</summary>
    internal static byte[] Erase(ReadOnlySpan<byte> session) => StoredReplies.MayHoldValues(session[HeadBytes..])
        ? [session[0], 0, .. session[2..HeadBytes]] : session.ToArray();

    /// <summary>False when the request was seen before: then it is answered.</summary>
    private static bool IsNew(ShardContext context, ulong number)
    {
        var session = context.Keys.Record.Value;
        var last = NumberOf(session);
        if (number > last)
            return true;
        if (number < last)
            context.Reply.WriteError($"SHARDSTORE.STALE request {number} came after request {last} of its lane");
        else if (session[1] == 0)
            context.Reply.WriteError(ReplyNotKept);
        else
            context.Reply.WriteRaw(session[HeadBytes..]);
        return false;
    }

    private static void Keep(
        ShardContext context, ReadOnlySpan<byte> key, ulong number, ReadOnlySpan<byte> reply, bool isKept)
    {
        var value = context.Scratch(HeadBytes + (isKept ? reply.Length : 0));
        value[0] = FormatVersion;
        value[1] = isKept ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt64LittleEndian(value[2..], number);
        if (isKept)
            reply.CopyTo(value[HeadBytes..]);
        context.Keys.PutSession(key, value, context.NowMs + SessionMs);
    }
}
