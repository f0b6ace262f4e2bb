using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>OBJECT IDLETIME and OBJECT FREQ. Reads never reach the log, so each node has its own record of them, and
/// these commands run on the shard's loop to get that of the leader.</summary>
internal static class UsageCommands
{
    public static CommandSpec[] All =>
    [
        Row("object|idletime", static (usage, db, key) => usage.IdleSecondsOf(db, key) ?? throw new CommandException(
            "ERR An LFU maxmemory policy is selected, idle time not tracked. Use OBJECT FREQ instead.")),
        Row("object|freq", static (usage, db, key) => usage.FrequencyOf(db, key) ?? throw new CommandException(
            "ERR An LFU maxmemory policy is not selected, access frequency not tracked. "
            + "Set maxmemory-policy to allkeys-lfu or volatile-lfu, or run 'shardstore ctl hotkeys'.")),
    ];

    private static CommandSpec Row(string name, Func<IKeyUsage, int, ReadOnlySpan<byte>, long> measure)
    {
        return new(name, 3, CommandFlags.ReadOnly | CommandFlags.ReportsUsage)
        {
            Keys = [KeySpec.Key(2, KeyPermissions.Any)],
            OnShard = Report,
        };

        void Report(ShardContext context, ArgumentList arguments)
        {
            if (!context.Keys.TryRead(arguments[2]))
            {
                context.Reply.WriteNull();
                return;
            }
            CommandException.ThrowIf(!Features.KeyUsage.IsEnabledAt(context.Level),
                "ERR the access time and frequency of a key are not available");
            context.IsReplyLocal = true;
            var usage = context.NodeEvents?.Usage ?? throw new CommandException(
                "ERR the access time and frequency of a key are not available across shards")
            { IsRestriction = true };
            context.Reply.WriteInteger(measure(usage, context.Keys.Database, arguments[2]));
        }
    }
}

/// <summary>What a node knows about the use of its keys. A result is null if the eviction policy does not track it.
/// </summary>
public interface IKeyUsage
{
    long? IdleSecondsOf(int database, ReadOnlySpan<byte> key);

    /// <summary>The logarithmic counter of Redis.</summary>
    long? FrequencyOf(int database, ReadOnlySpan<byte> key);
}
