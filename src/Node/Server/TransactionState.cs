using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Server;

/// <summary>A command kept between MULTI and EXEC.</summary>
public sealed record QueuedCommand(CommandSpec Spec, RespArguments Arguments)
{
    /// <summary>Replaces the handler of a command that had to ask the shards when it was queued.</summary>
    public Action<RespWriter>? WriteReply { get; set; }
}

/// <summary>A key and the version it had when WATCH saw it; 0 = it did not exist.</summary>
public sealed record WatchedKey(byte[] Key, KeyVersion Version);

/// <summary>MULTI and WATCH of one connection. The list of watched keys is replaced when the watches end, so that
/// versions which arrive late have no effect. Owned by the connection's loop.</summary>
public sealed class TransactionState
{
    private List<WatchedKey> _watched = [];
    private List<QueuedCommand> _queue = [];

    public bool IsOpen { get; private set; }

    /// <summary>A command was refused while queuing: EXEC will be, too.</summary>
    public bool IsBroken { get; private set; }

    public IReadOnlyList<QueuedCommand> Queue => _queue;

    /// <summary>Of the arguments in the queue.</summary>
    public long QueuedBytes { get; private set; }

    public IReadOnlyList<WatchedKey> Watched => _watched;

    /// <summary>WATCH was sent; its versions may not be here yet.</summary>
    public bool HasWatches { get; set; }

    public void Open() => IsOpen = true;

    public void Break() => IsBroken |= IsOpen;

    public void Add(QueuedCommand command)
    {
        _queue.Add(command);
        QueuedBytes += command.Arguments.ByteCount;
    }

    /// <summary>The list that versions are to be added to.</summary>
    public List<WatchedKey> BeginWatch() => _watched;

    public void Unwatch()
    {
        _watched = [];
        HasWatches = false;
    }

    /// <summary>Ends the transaction and hands out what it was.</summary>
    public (List<WatchedKey> Watched, List<QueuedCommand> Queue) Take()
    {
        var taken = (_watched, _queue);
        Discard();
        return taken;
    }

    public void Discard()
    {
        IsOpen = false;
        IsBroken = false;
        _queue = [];
        QueuedBytes = 0;
        Unwatch();
    }
}
