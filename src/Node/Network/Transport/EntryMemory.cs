using ShardStore.Raft;

namespace ShardStore.Node.Network.Transport;

/// <summary>Memory of log entries on the way through a node. Payloads live about as long as their neighbours, so small
/// ones share blocks: the garbage collector sees few objects. Each thread has blocks and arrays of its own.</summary>
internal static class EntryMemory
{
    private const int BlockBytes = 8 * 1024;
    private const int SharedBytesMax = 1024;
    private const int ArraysKept = 64;

    [ThreadStatic]
    private static Memory<byte> t_block;

    // Of one entry each, which is what most messages hold where commits are quick.
    [ThreadStatic]
    private static Stack<LogEntry[]>? t_singles;

    /// <summary>Room for a payload, or for all of a message.</summary>
    public static Memory<byte> Take(int bytes)
    {
        if (bytes > SharedBytesMax)
            return GC.AllocateUninitializedArray<byte>(bytes);
        if (t_block.Length < bytes)
            t_block = GC.AllocateUninitializedArray<byte>(BlockBytes);
        var taken = t_block[..bytes];
        t_block = t_block[bytes..];
        return taken;
    }

    public static ReadOnlyMemory<byte> Copy(ReadOnlySpan<byte> payload)
    {
        var copy = Take(payload.Length);
        payload.CopyTo(copy.Span);
        return copy;
    }

    public static LogEntry[] TakeArray(int entries) =>
        entries == 1 && t_singles is { Count: > 0 } singles ? singles.Pop() : new LogEntry[entries];

    /// <summary>Nobody refers to the array of a received message any more.</summary>
    public static void Return(LogEntry[]? entries)
    {
        if (entries is not { Length: 1 } || (t_singles ??= new Stack<LogEntry[]>(ArraysKept)).Count >= ArraysKept)
            return;
        entries[0] = default;
        t_singles.Push(entries);
    }
}
