using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Deletes the keys that a leader has chosen for eviction, and replies with their number. Each key is followed
/// by the version that the leader saw, so that a key which has been written since then stays.</summary>
public static class EvictCommand
{
    public static ReadOnlySpan<byte> Name => "shardstore.evict"u8;

    internal static CommandSpec Row => new("shardstore.evict", -3, CommandFlags.Write | CommandFlags.Internal)
    {
        Keys = [KeySpec.KeysFrom(1, KeyPermissions.Write, step: 2)],
        OnShard = Evict,
        Level = CommandLevel.Release12,
    };

    private static void Evict(ShardContext context, ArgumentList arguments)
    {
        var count = 0;
        for (var i = 1; i + 1 < arguments.Count; i += 2)
        {
            var seen = KeyVersion.Of(Token.Integer(arguments[i + 1]));
            using var selection = context.Keys.Select(seen.Database);
            var version = context.Keys.VersionOf(arguments[i]);
            if (version == 0 || version != seen.Version || context.Intents?.HolderOf(arguments[i]) is not null
                || context.Outboxes?.Destinations.IsAppendedTo(seen.Database, arguments[i]) == true)
                continue;
            context.Keys.Capture?.BeforeChange(seen.Database, arguments[i], isEviction: true);
            context.Keys.DeleteLastRead(arguments[i]);
            context.Notify(KeyEventKinds.Evicted, "evicted"u8, arguments[i]);
            count++;
        }
        context.Reply.WriteInteger(count);
    }
}
