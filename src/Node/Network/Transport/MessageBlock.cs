using System.Collections.Concurrent;
using ShardStore.Raft;

namespace ShardStore.Node.Network.Transport;

/// <summary>Consensus messages as bytes, in the order they were sent. Rented and given back, since there is one a turn
/// and peer.</summary>
internal sealed class MessageBlock
{
    private const int FreeMax = 64;

    private static readonly ConcurrentBag<MessageBlock> s_free = [];

    /// <summary>Reading the bag's own count would lock it for all threads.</summary>
    private static int s_freeCount;

    private readonly FrameBuffer _bytes = new();
    private GroupMessage? _large;

    public int Count { get; private set; }
    public int Length { get; private set; }

    /// <summary>One message, of which copying the entries would hold up a loop: <see cref="WriteTo"/> does.</summary>
    public bool IsLarge => _large is not null;

    public void Add(ulong group, in Message message)
    {
        RaftMessageCodec.Write(_bytes, group, message);
        Length = _bytes.Length;
        Count++;
    }

    public static MessageBlock OfLarge(ulong group, in Message message) => new()
    {
        _large = new GroupMessage(group, message),
        Length = (int)RaftMessageCodec.BytesMax(message),
        Count = 1,
    };

    public void WriteTo(FrameBuffer frame)
    {
        if (_large is { } large)
            RaftMessageCodec.Write(frame, large.Group, large.Message);
        else
            _bytes.Written.CopyTo(frame.Take(Length));
    }

    public static MessageBlock Rent()
    {
        if (!s_free.TryTake(out var block))
            return new MessageBlock();
        Interlocked.Decrement(ref s_freeCount);
        return block;
    }

    public void Return()
    {
        _bytes.Reset();
        (_large, Length, Count) = (null, 0, 0);
        if (Volatile.Read(ref s_freeCount) >= FreeMax)
            return;
        Interlocked.Increment(ref s_freeCount);
        s_free.Add(this);
    }
}
