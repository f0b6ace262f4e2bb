using ShardStore.Resp;
using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Engine;

/// <summary>The only place that calls a command's handler.</summary>
public static class CommandExecutor
{
    /// <summary>Executes a command of a log entry, or one inside another command. An exception in a write is not
    /// caught, because the replicas may differ after it.</summary>
    public static void Execute(CommandSpec spec, ShardContext context, ArgumentList arguments)
    {
        if (context.Keys.Transaction?.TryBeginCommand(spec, arguments) == false)
            return;
        if (!spec.IsWrite)
        {
            CallGuarded(spec, context, arguments);
            return;
        }
        context.ScriptRun?.Record(spec, arguments);
        Call(spec, context, arguments);
    }

    /// <summary>Executes a read into its reply. A plain <see cref="ReadContext"/> is enough if the command reads only
    /// its keys. Returns false if a key has expired by <paramref name="nowMs"/> but not by <paramref name="agreedMs"/>,
    /// the time of the log. A node with a slower clock would still return that key, so the reply must be discarded and
    /// the read repeated in a log entry.</summary>
    public static bool Read(Invocation read, ReadContext context, long nowMs, long agreedMs)
    {
        (context.Reply, context.Failure, context.Level) = (read.Reply, null, CommandLevel.Current);
        context.Keys.BeginRead(read, nowMs, agreedMs);
        context.IsRead = true;
        try
        {
            CallGuarded(read.Spec, context, read.Arguments.List);
        }
        finally
        {
            context.IsRead = false;
        }
        read.Failure = context.Failure;
        context.Keys.Record.Release();
        return context.Keys.EndRead(read);
    }

    /// <summary>The message stays in the log, because it may name files or other clients' keys.</summary>
    public static string ErrorFor(Exception failure) =>
        $"ERR internal error ({failure.GetType().Name}) while executing the command; see the node's log";

    /// <summary>A read has changed nothing, so an exception in it only fails that command.</summary>
    private static void CallGuarded(CommandSpec spec, ReadContext context, ArgumentList arguments)
    {
        var start = context.Reply.Length;
        try
        {
            Call(spec, context, arguments);
        }
        // The replica repairs corruption, and a fatal storage error must stop the node.
        catch (Exception failure) when (failure is not
            (StorageCorruptException or FatalStorageException or BudgetExceededException))
        {
            context.Reply.Truncate(start);
            context.Reply.WriteError(ErrorFor(failure));
            context.Failure = failure;
        }
    }

    private static void Call(CommandSpec spec, ReadContext context, ArgumentList arguments)
    {
        var start = context.Reply.Length;
        context.IsWriting = spec.IsWrite;
        try
        {
            if (spec.OnKeys is { } read)
                read(context, arguments);
            else
                spec.OnShard!((ShardContext)context, arguments);
            context.CheckReply();
        }
        catch (CommandException error)
        {
            context.Reply.Truncate(start);
            context.Reply.WriteError(error.Message);
            context.Restriction = error.IsRestriction ? error.Message : null;
        }
        catch (BudgetExceededException)
        {
            context.Reply.Truncate(start);
            throw;
        }
        finally
        {
            context.EndCommand();
        }
    }
}
