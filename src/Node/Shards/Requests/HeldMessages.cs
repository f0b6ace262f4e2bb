using ShardStore.Node.Shards.Channels;

namespace ShardStore.Node.Shards.Requests;

/// <summary>Delays the messages that a shard's leader publishes, as <see cref="KeyHolds"/> delays its replies: keyspace
/// notifications, and the messages of forwarded scripts. They leave in the order in which they were published. One for
/// each node, thread-safe.</summary>
internal sealed class HeldMessages(KeyHolds holds, Action<Action> post) : IEventGate
{
    /// <summary>Beyond this, the oldest messages leave early, as they do after a timeout.</summary>
    private const int BytesMax = 32 << 20;
    private const int OverheadBytes = 384;
    private const int MessagesPerTurnMax = 1024;

    private readonly Lock _gate = new();
    private readonly Queue<Message> _queue = new();
    private volatile int _bytes;
    private int _isPosted;

    public bool Delays(ReadOnlySpan<byte> key) => _bytes > 0 || holds.IsHeld(key);

    public void SendLater(ReadOnlySpan<byte> key, Action send)
    {
        var waiter = Enqueue(send, key.Length);
        holds.Await(key, waiter);
        waiter.Leave();
    }

    public void Send(ClientRequest script, Action send, int bytes)
    {
        if (_bytes == 0 && !holds.Delays(script))
        {
            send();
            return;
        }
        var waiter = Enqueue(send, bytes);
        holds.Await(script, waiter);
        waiter.Leave();
    }

    private HoldWaiter Enqueue(Action send, int bytes)
    {
        var waiter = new HoldWaiter(SendSoon);
        lock (_gate)
        {
            while (_bytes > BytesMax)
                SendOldest();
            _queue.Enqueue(new Message(send, bytes + OverheadBytes, waiter));
            _bytes += bytes + OverheadBytes;
        }
        return waiter;
    }

    private void SendSoon()
    {
        if (Interlocked.Exchange(ref _isPosted, 1) == 0)
            post(SendReleased);
    }

    private void SendReleased()
    {
        Interlocked.Exchange(ref _isPosted, 0);
        var left = MessagesPerTurnMax;
        lock (_gate)
        {
            for (; left > 0 && _queue.TryPeek(out var oldest) && oldest.Waiter.IsDone; left--)
                SendOldest();
        }
        if (left == 0)
            SendSoon();
    }

    /// <summary>The message counts until it is sent, so that another thread's message cannot overtake it.</summary>
    private void SendOldest()
    {
        var oldest = _queue.Dequeue();
        oldest.Send();
        _bytes -= oldest.Bytes;
    }

    private readonly record struct Message(Action Send, int Bytes, HoldWaiter Waiter);
}
