using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The row of a command that can wait for elements. Its handler makes one attempt and replies with null if
/// there are none, which is all that happens in a transaction. Otherwise the server repeats the attempt when
/// one of the keys changes.</summary>
public sealed record BlockingCommand : CommandSpec
{
    internal BlockingCommand(CommandSpec row, Func<ArgumentList, WaitPlan?> plan) : base(row) =>
        (Flags, Categories, Plan) = (row.Flags | CommandFlags.Blocking, CommandCategories.Blocking, plan);

    /// <summary>Returns null if the call does not wait. Throws a <see cref="CommandException"/> if it is invalid.
    /// </summary>
    public Func<ArgumentList, WaitPlan?> Plan { get; }

    /// <summary>Whether the reply is that of an attempt which found nothing.</summary>
    public static bool IsEmpty(ReadOnlySpan<byte> reply) =>
        reply.StartsWith("*-1"u8) || reply.StartsWith("$-1"u8) || reply.StartsWith("_"u8);
}

/// <summary>What a call waits for.</summary>
/// <param name="Type">The type that a key must have.</param>
/// <param name="FirstKey">The index of the first of the keys among the arguments.</param>
/// <param name="KeyCount">The number of keys. For streams, as many IDs follow them.</param>
/// <param name="TimeoutMs">0 means no limit.</param>
public readonly record struct WaitPlan(KeyType Type, int FirstKey, int KeyCount, long TimeoutMs)
{
    /// <summary>The index of the consumer group's name, or 0.</summary>
    public int GroupAt { get; init; }

    /// <summary>The interval between attempts if time alone can end the wait, as it does with CLAIM.</summary>
    public long? RetryMs { get; init; }

    /// <summary>The end from which elements are removed, or null if they remain stored somewhere.</summary>
    public bool? PopsFromBack { get; init; }

    /// <summary>Every waiting client receives each element, as with XREAD.</summary>
    public bool IsBroadcast => Type == KeyType.Stream && GroupAt == 0;
}

/// <summary>Hears of every change to a client's key, on the thread that applies the log.</summary>
public interface IKeyWatcher
{
    void OnWritten(int database, ReadOnlySpan<byte> key, KeyType type);

    void OnDeleted(int database, ReadOnlySpan<byte> key);

    /// <summary>Any key of a shard may have changed, because of a flush, a swap or a checkpoint.</summary>
    void OnCleared();

    /// <summary>A hint that the key is about to be written.</summary>
    void Prefetch(int database, ReadOnlySpan<byte> key)
    {
    }

    void OnSwapped(int one, int other)
    {
    }

    /// <summary>Returns the watcher for the changes of one <see cref="Invocation.Writer"/>.</summary>
    IKeyWatcher OnBehalfOf(long writer) => this;
}
