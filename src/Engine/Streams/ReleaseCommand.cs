using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>XNACK key group SILENT|FAIL|FATAL IDS count id ... [RETRYCOUNT count] [FORCE].</summary>
internal static class ReleaseCommand
{
    public static CommandSpec Row =>
        Features.NewerCommands.Gate(Write("xnack", -7, Fast, Release, "Release pending entries to be claimed"))[0];

    private static void Release(ShardContext context, ArgumentList arguments)
    {
        var group = ConsumerGroup.Open(context, arguments[1], arguments[2]);
        var (isSilent, isFatal) = (Token.Is(arguments[3], "SILENT"u8), Token.Is(arguments[3], "FATAL"u8));
        ThrowIf(!isSilent && !isFatal && !Token.Is(arguments[3], "FAIL"u8), "ERR mode must be SILENT, FAIL, or FATAL");
        var ids = Parse(arguments.Slice(4), out var retryCount, out var isForced);
        StreamId.CheckAll(ids);
        var released = 0;
        for (var i = 0; i < ids.Count; i++)
        {
            var id = StreamId.Parse(ids[i]);
            if ((group.FindDelivery(id)?.Count ?? (isForced && group.Stream.Find(id, out _) ? 0 : null)) is { } count)
            {
                group.Release(id, retryCount ?? (isFatal ? long.MaxValue : isSilent ? Math.Max(count - 1, 0) : count));
                released++;
            }
        }
        if (released > 0)
            group.Stream.Save(arguments[1]);
        context.Reply.WriteInteger(released);
    }

    private static ArgumentList Parse(ArgumentList options, out long? retryCount, out bool isForced)
    {
        ArgumentList ids = default;
        (retryCount, isForced) = (null, false);
        for (var at = 0; at < options.Count;)
        {
            var word = options[at++];
            if (Token.Is(word, "IDS"u8) && at < options.Count)
            {
                var count = Token.Integer(options[at++], min: 1, "ERR numids must be a positive integer");
                ThrowIf(count > options.Count - at, "ERR number of IDs doesn't match numids");
                ids = options.Slice(at, (int)count);
                at += ids.Count;
            }
            else if (Token.Is(word, "RETRYCOUNT"u8) && at < options.Count)
            {
                ThrowIf((retryCount = Token.Integer(options[at++])) < 0, "ERR Invalid RETRYCOUNT value, must be >= 0");
            }
            else if (!(isForced = Token.Is(word, "FORCE"u8)))
            {
                throw new CommandException($"ERR Unrecognized XNACK option '{RespErrorText.Show(word)}'");
            }
        }
        return ids.Count > 0 ? ids : throw new CommandException("ERR syntax error, expected IDS keyword");
    }
}
