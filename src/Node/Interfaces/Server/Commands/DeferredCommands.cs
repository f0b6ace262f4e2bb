using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>The commands of a transaction that change the connection or the node. They run only after the shard has
/// executed the rest, so an aborted EXEC changes nothing. The shard returns a placeholder for each of them.</summary>
internal sealed class DeferredCommands(ConnectionSession session, ClientRequest exec)
{
    private readonly List<(int Position, QueuedCommand Command)> _commands = [];

    /// <summary>Returns the position from which the local commands of a transaction are deferred. Without watches, a
    /// setting of the connection takes effect before the commands on data that follow it, because they may depend on
    /// it. That ends at the first command that <see cref="UndoFor"/> could not undo.</summary>
    public static int FirstPosition(ConnectionSession session, List<QueuedCommand> queue, bool hasWatches)
    {
        var (position, settingsEnd) = (0, 0);
        for (var i = 0; i < queue.Count && !hasWatches; i++)
        {
            if (!queue[i].IsLocal)
                position = settingsEnd;
            else if (queue[i].Spec.Name is "client|caching" or "client|no-touch" or "auth" or "hello"
                || (queue[i].Spec.Name == "client|tracking" && session.Tracking is null))
                settingsEnd = i + 1;
            else if (!HasNoEffect(queue[i]) && queue[i].Spec.Name is not ("select" or "client|setname"))
                break;
        }
        return position;
    }

    /// <summary>Returns an action that restores the connection's present settings.</summary>
    public static Action UndoFor(ConnectionSession session)
    {
        var before = (session.Account, session.Protocol, session.Name, session.IsNoTouch);
        var wasTracking = session.Tracking is not null;
        return () =>
        {
            (session.Account, session.Protocol, session.Name, session.IsNoTouch) = before;
            if (!wasTracking)
                session.StopTracking();
        };
    }

    /// <summary>These need not wait, and libraries put them into many transactions.</summary>
    public static bool HasNoEffect(QueuedCommand command) =>
        command.Spec.Name is "ping" or "echo" or "time" or "unwatch";

    public void Add(int position, QueuedCommand command) => _commands.Add((position, command));

    /// <summary>Runs the commands, and puts their replies in the place of the placeholders.</summary>
    public void Run()
    {
        var reply = exec.Reply;
        var merged = new RespWriter { Protocol = reply.Protocol, Budget = reply.Budget, MayOverdraw = true };
        var hasReplies = !exec.IsError;
        var (copied, at, position) = (0, 0, 0);
        if (hasReplies)
            FanOut.ReadNumber(reply.Written, ref at);
        foreach (var (next, command) in _commands)
        {
            var own = TransactionExec.RunHere(session, command, reply.Protocol);
            if (!hasReplies)
                continue;
            Skip(reply.Written, ref at, next - position);
            merged.WriteRaw(reply.Written[copied..at]);
            merged.WriteRaw(own.Written);
            Skip(reply.Written, ref at, 1);
            (copied, position) = (at, next + 1);
        }
        merged.WriteRaw(reply.Written[copied..]);
        exec.ReplaceReply(merged);
        exec.Connection.ClosesConnection |= session.IsClosing;
        // The reads of the transaction were not tracked.
        if (session.Tracking is { } tracking && _commands.Exists(static each => IsAboutTracking(each.Command)))
        {
            tracking.IsOpted = false;
            tracking.InvalidateAll();
        }
    }

    private static bool IsAboutTracking(QueuedCommand command) =>
        command.Spec.Name is "client|tracking" or "client|caching";

    internal static void Skip(ReadOnlySpan<byte> replies, ref int at, long count)
    {
        for (; count > 0; count--)
        {
            var type = (char)replies[at];
            if (type is not ('$' or '=' or '!' or '*' or '~' or '>' or '%' or '|'))
            {
                at += replies[at..].IndexOf("\r\n"u8) + 2;
                continue;
            }
            var length = FanOut.ReadNumber(replies, ref at);
            if (length >= 0 && type is '$' or '=' or '!')
                at += (int)length + 2;
            else if (length >= 0)
                count += type switch { '%' => 2 * length, '|' => (2 * length) + 1, _ => length };
        }
    }
}
