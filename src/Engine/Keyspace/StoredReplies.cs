using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Erases the replies that sessions keep for retries, because the reply of a pop or of GETDEL contains the
/// deleted value. The sessions themselves stay, so a retry is still not executed twice. The command must go straight
/// into a leader's log: <code>shardstore.purge version session-key*</code></summary>
public static class StoredReplies
{
    private const int FirstKey = 2;

    internal static CommandSpec Row => new("shardstore.purge", -FirstKey, CommandFlags.Write | CommandFlags.Internal)
    {
        OnShard = Erase,
        Level = Features.Purges.Level,
    };

    /// <summary>The keys of the sessions that were last used below a version. It may read from the disk.</summary>
    public static List<byte[]> FindSessions(IKeyValueStore store, ulong version) =>
    [
        .. FoundRecords.In(store, KeySpace.Session)
            .Where(found => found.Sequence < version && IsSession(found.Key)).Select(found => found.Key),
    ];

    /// <summary>The command skips a session that has been used since that version.</summary>
    public static Invocation Command(ulong version, IEnumerable<byte[]> sessions)
    {
        var command = new Invocation { IsWrite = true, Level = Features.Purges.Level };
        command.Arguments.Add("shardstore.purge"u8);
        command.Arguments.Add((long)version);
        foreach (var key in sessions)
            command.Arguments.Add(key);
        return command;
    }

    /// <summary>Statuses, errors and nulls stay, because they say whether the write has had an effect.</summary>
    internal static bool MayHoldValues(ReadOnlySpan<byte> reply) =>
        reply is not ([] or [(byte)'+' or (byte)'-' or (byte)'_', ..] or [(byte)'$' or (byte)'*', (byte)'-', ..])
        && !reply.SequenceEqual(TransactionStep.Promoted);

    private static bool IsSession(ReadOnlySpan<byte> key) =>
        !ShardIntents.IsKey(key) && !key.SequenceEqual(ShardLifecycle.Key);

    private static void Erase(ShardContext context, ArgumentList arguments)
    {
        var (keys, version) = (context.Keys, (ulong)Token.Integer(arguments[1]));
        for (var i = FirstKey; i < arguments.Count; i++)
        {
            if (!keys.Buffer.TryRead(KeySpace.Session, arguments[i], keys.Record) || keys.Record.Sequence >= version)
                continue;
            var session = keys.Record.Value;
            var erased = RoundLedger.IsRecord(session) ? RoundLedger.Erase(session) : OnceCommand.Erase(session);
            if (!erased.SequenceEqual(session))
                keys.PutSession(arguments[i], erased, keys.Record.ExpireAtMs);
        }
        context.Reply.WriteOk();
    }
}
