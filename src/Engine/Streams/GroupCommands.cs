using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>XGROUP.</summary>
internal static class GroupCommands
{
    public static CommandSpec Row => new("xgroup", -2, CommandFlags.None, "Manage the consumer groups of a stream")
    {
        Subcommands =
        [
            Subcommand("create", -5, Create, Grows),
            Subcommand("setid", -5, SetId),
            Subcommand("destroy", 4, Destroy),
            Subcommand("createconsumer", 5, CreateConsumer, Grows),
            Subcommand("delconsumer", 5, DeleteConsumer),
            CommandSpec.Help("xgroup") with { Group = "stream" },
        ],
    };

    public static CommandException BadOptions(string container, ArgumentList arguments) => new(
        $"ERR unknown subcommand or wrong number of arguments for '{RespErrorText.Show(arguments[1])}'. "
        + $"Try {container} HELP.");

    private static CommandSpec Subcommand(
        string name, int arity, Action<ShardContext, ArgumentList> handler, CommandFlags flags = Slow) =>
        Write("xgroup|" + name, arity, flags, handler, summary: "").On(KeySpec.Key(2, KeyPermissions.Write));

    private static void Create(ShardContext context, ArgumentList arguments)
    {
        var (readCount, createsStream) = ParseOptions(arguments, mayCreate: true);
        var stream = createsStream ? StreamValue.Open(context, arguments[2]) : OpenExisting(context, arguments);
        var id = arguments[4] is [(byte)'$'] ? stream.LastId : StreamId.Parse(arguments[4]);
        ThrowIf(ConsumerGroup.Find(stream, arguments[3]) is not null, "BUSYGROUP Consumer Group name already exists");
        readCount = Limit(readCount, stream, context.Level);
        var group = new ConsumerGroup(stream, stream.NewNumber()) { LastDeliveredId = id, ReadCount = readCount };
        group.Store(arguments[3]);
        stream.Save(arguments[2], "xgroup-create"u8);
        context.Reply.WriteOk();
    }

    private static void SetId(ShardContext context, ArgumentList arguments)
    {
        var (readCount, _) = ParseOptions(arguments, mayCreate: false);
        var group = OpenGroup(context, arguments);
        group.LastDeliveredId = arguments[4] is [(byte)'$'] ? group.Stream.LastId : StreamId.ParseBound(arguments[4]);
        group.ReadCount = Limit(readCount, group.Stream, context.Level);
        group.Store(arguments[3]);
        group.Stream.Save(arguments[2], "xgroup-setid"u8);
        context.Reply.WriteOk();
    }

    private static void Destroy(ShardContext context, ArgumentList arguments)
    {
        var group = ConsumerGroup.Find(OpenExisting(context, arguments), arguments[3]);
        group?.Destroy(arguments[3]);
        group?.Stream.Save(arguments[2], "xgroup-destroy"u8);
        context.Reply.WriteInteger(group is null ? 0 : 1);
    }

    private static void CreateConsumer(ShardContext context, ArgumentList arguments)
    {
        var group = OpenGroup(context, arguments);
        var isNew = group.FindConsumer(arguments[4]) is null;
        context.Reply.WriteInteger(isNew ? 1 : 0);
        if (!isNew)
            return;
        group.Touch(context, arguments[2], arguments[4], isActive: false);
        group.Stream.Save(arguments[2]);
    }

    private static void DeleteConsumer(ShardContext context, ArgumentList arguments)
    {
        var group = OpenGroup(context, arguments);
        var consumer = group.FindConsumer(arguments[4]);
        context.Reply.WriteInteger(consumer?.Owned.Count ?? 0);
        if (consumer is null)
            return;
        group.RemoveConsumer(consumer.Value, arguments[4]);
        group.Stream.Save(arguments[2], "xgroup-delconsumer"u8);
    }

    private static (long ReadCount, bool CreatesStream) ParseOptions(ArgumentList arguments, bool mayCreate)
    {
        var (readCount, createsStream) = (StreamValue.Unknown, false);
        for (var at = 5; at < arguments.Count; at++)
        {
            if (mayCreate && Token.Is(arguments[at], "MKSTREAM"u8))
                createsStream = true;
            else if (Token.Is(arguments[at], "ENTRIESREAD"u8) && ++at < arguments.Count)
                readCount = Token.Integer(arguments[at]);
            else
                throw BadOptions("XGROUP", arguments);
            ThrowIf(readCount < StreamValue.Unknown, "ERR value for ENTRIESREAD must be positive or -1");
        }
        return (readCount, createsStream);
    }

    private static long Limit(long readCount, StreamValue stream, int level) =>
        Features.LimitedReadCounts.IsEnabledAt(level) ? Math.Min(readCount, stream.AddedCount) : readCount;

    private static ConsumerGroup OpenGroup(ShardContext context, ArgumentList arguments) =>
        ConsumerGroup.OfSubcommand(OpenExisting(context, arguments), arguments);

    private static StreamValue OpenExisting(ShardContext context, ArgumentList arguments)
    {
        var stream = StreamValue.Open(context, arguments[2]);
        ThrowIf(!stream.Exists, "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may "
            + "want to use the MKSTREAM option to create an empty stream automatically.");
        return stream;
    }
}
