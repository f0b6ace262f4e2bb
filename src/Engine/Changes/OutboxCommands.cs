using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The commands with which a leader maintains the <see cref="Outboxes"/> of its shard. They must go straight
/// into its log, because they mean nothing to a shard that replaces it.</summary>
public static class OutboxCommands
{
    private const CommandFlags Flags = CommandFlags.Write | CommandFlags.Internal | CommandFlags.Metered;
    private const int FirstDefinition = 5;

    internal static CommandSpec[] All => Features.ChangeStreams.Gate(
        new CommandSpec("shardstore.capture", -FirstDefinition, Flags) { OnShard = Capture },
        new CommandSpec("shardstore.relayed", 4, Flags) { OnShard = Trim });

    /// <inheritdoc cref="Outboxes.Follow"/>
    public static void WriteCapture(RespArguments into, ChangeCatalog catalog, ShardRange range, int recoveries)
    {
        into.Add("shardstore.capture"u8);
        foreach (var number in (ReadOnlySpan<long>)[catalog.Version, range.FirstSlot, range.LastSlot, recoveries])
            into.Add(number);
        foreach (var definition in catalog.WithRetired())
            into.Add(definition.Encode());
    }

    /// <summary>The level for <see cref="WriteCapture"/>. It rises only if outboxes behave differently.</summary>
    public static int LevelAt(int clusterLevel) => Features.ResilientStreams.IsEnabledAt(clusterLevel)
        ? Features.ResilientStreams.Level : Features.ChangeStreams.Level;

    /// <summary>Deletes the changes up to a position, and those that have been dropped. If the stream has not received
    /// them all, it will append a resync.</summary>
    public static void WriteTrim(RespArguments into, Outbox outbox, ulong sent)
    {
        into.Add("shardstore.relayed"u8);
        into.Add(outbox.Definition.Id);
        into.Add(outbox.Partition);
        into.Add((long)sent);
    }

    private static void Capture(ShardContext context, ArgumentList arguments)
    {
        var (version, recoveries) = (Token.Integer(arguments[1]), (int)Token.Integer(arguments[4]));
        var range = new ShardRange(0, (int)Token.Integer(arguments[2]), (int)Token.Integer(arguments[3]));
        List<ChangeDefinition> definitions = [];
        for (var i = FirstDefinition; i < arguments.Count; i++)
            definitions.Add(ChangeDefinition.Decode(arguments[i]));
        // This may delete a whole backlog, and cannot be rolled back.
        if (context.Keys.Budget.IsLimited)
            WorkBudget.Exceed();
        context.Outboxes!.Follow(new ChangeCatalog(version, definitions), range, recoveries, LevelAt(context.Level));
        context.Reply.WriteOk();
    }

    private static void Trim(ShardContext context, ArgumentList arguments)
    {
        var (outboxes, id, partition) = (context.Outboxes!, Token.Integer(arguments[1]), Token.Integer(arguments[2]));
        Array.Find(outboxes.All, outbox => outbox.Definition.Id == id && outbox.Partition == partition)
            ?.Trim(outboxes.Entry, (ulong)Token.Integer(arguments[3]));
        context.Reply.WriteOk();
    }
}
