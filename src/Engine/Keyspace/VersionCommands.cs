using System.Buffers.Text;
using ShardStore.Resp;
using ShardStore.Storage;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Optimistic concurrency: every write gives a key a new version, larger than all before in its shard.
/// </summary>
internal static class VersionCommands
{
    public static CommandSpec[] All =>
    [
        new("shardstore.cas", -4, CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast,
            "Set a value if the key still has the expected version")
            { Keys = [Key(1, KeyPermissions.All)], OnShard = CompareAndSet },
        new("shardstore.getv", 2, CommandFlags.ReadOnly | CommandFlags.Fast, "Get a value and its version")
            { Keys = [Key(1, KeyPermissions.Read)], OnKeys = GetVersioned },
        new("shardstore.hash", 2, CommandFlags.ReadOnly | CommandFlags.Fast | CommandFlags.NoScript,
            "Return the content hash of a key's shard on this replica")
        {
            Keys = [Key(1, KeyPermissions.Read)],
            OnShard = Hash,
            Group = "server",
            Categories = CommandCategories.Admin | CommandCategories.Dangerous,
        },
    ];

    /// <summary>SHARDSTORE.CAS key expected-version value [PX ms]. Expected version 0: the key must not exist. Replies
    /// the new version, or [null, current version] when the key has another. Without PX the key does not expire.
    /// </summary>
    private static void CompareAndSet(ShardContext context, ArgumentList arguments)
    {
        if (!Utf8Parser.TryParse(arguments[2], out ulong expected, out var used) || used != arguments[2].Length)
        {
            context.Reply.WriteError(RespErrorText.NotAnInteger);
            return;
        }
        long expireAtMs = 0;
        if (arguments.Count != 4 && (arguments.Count != 6 || !Token.Is(arguments[4], "PX"u8)))
        {
            context.Reply.WriteError(RespErrorText.Syntax);
            return;
        }
        if (arguments.Count == 6 && !ExpiryTime.TryPositive(
            context, arguments[5], ExpiryUnit.Milliseconds, "shardstore.cas", out expireAtMs))
            return;
        var current = context.Keys.VersionOf(arguments[1]);
        if (current != expected)
        {
            context.Reply.WriteArrayHeader(2);
            context.Reply.WriteNull();
            context.Reply.WriteInteger((long)current);
            return;
        }
        context.Keys.Put(arguments[1], arguments[3], expireAtMs);
        context.NotifyString("set"u8, arguments[1]);
        context.Reply.WriteInteger((long)context.Keys.Version);
    }

    /// <summary>SHARDSTORE.GETV key: [value or null, version or 0].</summary>
    private static void GetVersioned(ReadContext context, ArgumentList arguments)
    {
        var value = StringValue.OpenWhole(context, arguments[1]);
        context.Reply.WriteArrayHeader(2);
        value.Reply();
        context.Reply.WriteInteger(value.Exists ? (long)RecordTag.VersionOf(context.Keys.Record.Sequence) : 0);
    }

    /// <summary>SHARDSTORE.HASH key: [content hash in hex, keys] of the key's shard as the asked replica holds it. On a
    /// READONLY connection any replica answers: while nothing is written all give the same.</summary>
    private static void Hash(ShardContext context, ArgumentList arguments)
    {
        // Only the store has the hash, so a transaction that asks for it is repeated without the write buffer.
        if (context.Keys.Buffer.IsBuffering && context.Keys.Budget.IsLimited)
            WorkBudget.Exceed();
        context.Keys.Buffer.StoreCoalesced();
        Span<byte> hex = stackalloc byte[16];
        Utf8Formatter.TryFormat(context.Keys.Store.ContentHash, hex, out _, new System.Buffers.StandardFormat('x', 16));
        context.Reply.WriteArrayHeader(2);
        context.Reply.WriteBulk(hex);
        context.Reply.WriteInteger(context.Keys.Store.KeyCount);
    }
}
