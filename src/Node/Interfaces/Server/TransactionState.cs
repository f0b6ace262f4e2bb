using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>A command kept between MULTI and EXEC.</summary>
public sealed class QueuedCommand(CommandSpec spec, RespArguments arguments)
{
    public CommandSpec Spec { get; internal set; } = spec;

    public RespArguments Arguments => arguments;

    /// <summary>Replaces the handler of a command that had to ask the shards when it was queued.</summary>
    public Action<RespWriter>? WriteReply { get; set; }
}

/// <summary>MULTI and WATCH of one connection. The list of watched keys is replaced when the watches end, so that
/// versions which arrive late have no effect. Owned by the connection's loop.</summary>
public sealed class TransactionState
{
    // These bound what an idle connection keeps for its next transaction.
    private const int SpareCommandsMax = 16;
    private const int SpareCommandBytesMax = 1024;

    /// <summary>A <see cref="QueuedCommand"/>, and its slot in a list that has just doubled.</summary>
    private const int CommandBytes = 56;

    private WatchedKeys? _watched;
    private List<QueuedCommand> _queue = [];
    private List<QueuedCommand>? _spareQueue;
    private Stack<QueuedCommand>? _spareCommands;

    public bool IsOpen { get; private set; }

    /// <summary>A command was refused while queuing: EXEC will be, too.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>The database of the last SELECT in the queue, in which the next command would run.</summary>
    public int? SelectedDatabase { get; set; }

    public IReadOnlyList<QueuedCommand> Queue => _queue;

    /// <summary>Of the arguments in the queue.</summary>
    public long QueuedBytes { get; private set; }

    public long QueueMemoryBytes { get; private set; }

    public long MemoryBytes => QueueMemoryBytes + (_watched?.MemoryBytes ?? 0);

    /// <summary>The memory that is kept for the next transaction.</summary>
    public long SpareBytes { get; private set; }

    public IReadOnlyList<WatchedKey> Watched => _watched?.All ?? [];

    /// <summary>WATCH was sent; its versions may not be here yet.</summary>
    public bool HasWatches => _watched is not null;

    public void Open() => IsOpen = true;

    /// <summary>The queue of a broken transaction will never run, so it is freed at once.</summary>
    public void Break()
    {
        if (IsOpen && !IsBroken)
            (IsBroken, _queue, QueuedBytes, QueueMemoryBytes) = (true, [], 0, 0);
    }

    public void Trim() => (_spareQueue, _spareCommands, SpareBytes) = (null, null, 0);

    /// <summary>Queues a copy of the arguments.</summary>
    public QueuedCommand Add(CommandSpec spec, ArgumentList arguments)
    {
        if (arguments.Bytes.Length <= SpareCommandBytesMax && _spareCommands is { } spare
            && spare.TryPop(out var command))
        {
            SpareBytes -= CommandBytes + command.Arguments.MemoryBytes;
            command.Spec = spec;
            command.Arguments.AddAll(arguments);
        }
        else
        {
            command = new(spec, new RespArguments(arguments));
        }
        QueueMemoryBytes += CommandBytes + command.Arguments.MemoryBytes;
        _queue.Add(command);
        QueuedBytes += command.Arguments.ByteCount;
        return command;
    }

    /// <summary>
    /// Keeps the memory of a taken queue, once its commands have been copied into the request for the shard.
    /// </summary>
    public void Recycle(List<QueuedCommand> queue)
    {
        if (queue.Count > SpareCommandsMax)
            return;
        foreach (var command in queue)
        {
            // The connection's own commands may still be in use: PUBLISH sends its message after the reply.
            if (command.Spec.Scope != CommandScope.Shard || _spareCommands?.Count >= SpareCommandsMax
                || command.Arguments.MemoryBytes > 2 * SpareCommandBytesMax)
                continue;
            command.Arguments.Clear();
            (_spareCommands ??= new()).Push(command);
            SpareBytes += CommandBytes + command.Arguments.MemoryBytes;
        }
        queue.Clear();
        _spareQueue = queue;
    }

    /// <summary>The list that versions are to be added to.</summary>
    public WatchedKeys BeginWatch() => _watched ??= new();

    public void Unwatch() => _watched = null;

    /// <summary>Ends the transaction and hands out what it was.</summary>
    public (IReadOnlyList<WatchedKey> Watched, List<QueuedCommand> Queue) Take()
    {
        var taken = (Watched, _queue);
        Discard();
        return taken;
    }

    public void Discard()
    {
        IsOpen = false;
        IsBroken = false;
        SelectedDatabase = null;
        (_queue, _spareQueue) = (_spareQueue ?? [], null);
        QueuedBytes = QueueMemoryBytes = 0;
        Unwatch();
    }
}
