using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Stands for a request with scripts in the log, so that no replica runs Lua code. Its arguments are a version
/// and the write commands that the request has executed, each as its argument count and its arguments. They have the
/// same effect as they had on the leader's write buffer, because they see the same keys, time and version. The version
/// is explicit because a large entry is split into parts, which changes its index.</summary>
internal static class EffectsCommand
{
    /// <summary>The command that returns its argument. Inside SHARDSTORE.ONCE, it records a script's reply.</summary>
    public const string ReplyName = "shardstore.reply";

    private const string Name = "shardstore.effects";
    private const int FirstCommand = 2;
    private const CommandFlags Flags = CommandFlags.Write | CommandFlags.Internal | CommandFlags.Metered;

    public static CommandSpec[] All =>
    [
        new(Name, -FirstCommand, Flags) { OnShard = Apply, Level = CommandLevel.Release12 },
        new(ReplyName, 2, Flags)
        {
            OnShard = (context, arguments) => context.Reply.WriteRaw(arguments[1]),
            Level = CommandLevel.Release12,
        },
    ];

    public static bool IsEmpty(RespArguments effects) => effects.Count <= FirstCommand;

    public static void Begin(RespArguments effects, ulong version)
    {
        effects.Clear();
        effects.Add("shardstore.effects"u8);
        effects.Add((long)version);
    }

    public static void Add(RespArguments effects, ArgumentList command)
    {
        effects.Add(command.Count);
        effects.AddAll(command);
    }

    /// <summary>Of a reply that is too long to be kept, only enough is logged to show that.</summary>
    public static void AddReply(RespArguments effects, ArgumentList once, ReadOnlySpan<byte> reply)
    {
        effects.Add(once.Count + 2);
        effects.AddAll(once);
        effects.Add("shardstore.reply"u8);
        effects.Add(reply[..Math.Min(reply.Length, OnceCommand.KeptElementsBytesMax + 1)]);
    }

    /// <summary>Ends the effects with a count of 0 and the reply, which all replicas need for their
    /// <see cref="RoundLedger"/>.</summary>
    public static void EndWithReply(RespArguments effects, ReadOnlySpan<byte> reply)
    {
        effects.Add(0);
        effects.Add(reply[..Math.Min(reply.Length, RoundLedger.KeptBytesMax + 1)]);
    }

    /// <summary>What <see cref="AddReply"/> and <see cref="EndWithReply"/> will log of a request's reply.</summary>
    public static long LoggedReplyBytes(Invocation request) =>
        (request.Spec.InnerAt > 0 ? Math.Min(request.Reply.Length, OnceCommand.KeptElementsBytesMax + 1) : 0)
        + (request.Ticket.IsNone ? 0 : Math.Min(request.Reply.Length, RoundLedger.KeptBytesMax + 1));

    /// <summary>Visits the keys of any command in the log, which for effects are the keys that were written.</summary>
    public static void VisitLoggedKeys<TState>(
        CommandSpec spec, ArgumentList arguments, TState state, Action<TState, CommandSpec, ReadOnlySpan<byte>> visit)
    {
        if (spec.Name != Name)
        {
            ShardCommands.VisitKeys(spec, arguments, state, visit);
            return;
        }
        for (var at = FirstCommand; at < arguments.Count && Token.Integer(arguments[at]) is > 0 and var count;)
        {
            var command = arguments.Slice(at + 1, (int)count);
            ShardCommands.VisitKeys(ShardCommands.Table.Resolve(command)!, command, state, visit);
            at += 1 + command.Count;
        }
    }

    /// <summary>On the leader, the reply already holds the script's result.</summary>
    private static void Apply(ShardContext context, ArgumentList arguments)
    {
        var replyBytes = context.Reply.Length;
        context.Keys.Version = (ulong)Token.Integer(arguments[1]);
        using var coalescing = context.Keys.Buffer.Coalesce();
        for (var at = FirstCommand; at < arguments.Count;)
        {
            var command = arguments.Slice(at + 1, (int)Token.Integer(arguments[at]));
            if (command.Count == 0)
            {
                context.Reply.WriteRaw(replyBytes == 0 ? arguments[at + 1] : []);
                return;
            }
            CommandExecutor.Execute(ShardCommands.Table.Resolve(command)!, context, command);
            context.Reply.Truncate(replyBytes);
            at += 1 + command.Count;
        }
    }
}
