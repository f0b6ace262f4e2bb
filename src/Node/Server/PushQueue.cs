using System.Collections.Concurrent;
using ShardStore.Node.Sockets;

namespace ShardStore.Node.Server;

/// <summary>The messages that a client receives between its replies. Subscribers and monitors are held to
/// client-output-buffer-limit. Any thread may add, and everything else belongs to the connection's loop.</summary>
internal sealed class PushQueue(ConnectionSession session)
{
    private readonly ConcurrentQueue<(byte[] Head, byte[] Tail)> _messages = new();
    private long _bytes;

    // Since when the client has been above the soft limit, or 0.
    private long _behindSinceMs;

    /// <summary>What the connection had not yet sent at the end of its last visit.</summary>
    public long UnsentBytes
    {
        get => Volatile.Read(ref field);
        set
        {
            Volatile.Write(ref field, value);
            if (value == 0 && Commands.SyncCommands.TransferOf(session) is { } transfer && _messages.IsEmpty)
                transfer.Continue();
        }
    }

    /// <summary>Returns false if the client has exceeded the hard limit.</summary>
    public bool TryAdd(byte[] head, byte[] tail)
    {
        var waiting = Interlocked.Add(ref _bytes, head.Length + tail.Length) + UnsentBytes;
        if (session.IsObserver && session.Server.Live.Subscribers.HardBytes is > 0 and var limit && waiting > limit)
            return false;
        _messages.Enqueue((head, tail));
        return true;
    }

    public void MoveTo(SendQueue replies)
    {
        while (_messages.TryDequeue(out var message))
        {
            Interlocked.Add(ref _bytes, -(message.Head.Length + message.Tail.Length));
            // A RESP2 client that has unsubscribed would mistake it for a reply.
            if (session.Protocol < 3 && !session.IsObserver && Commands.SyncCommands.TransferOf(session) is null)
                continue;
            replies.Add(message.Head);
            replies.Add(message.Tail);
        }
    }

    /// <summary>Whether the client has been above the soft limit for too long.</summary>
    public bool IsBehind(long nowMs)
    {
        var limit = session.Server.Live.Subscribers;
        if (!session.IsObserver || limit.SoftBytes == 0 || UnsentBytes <= limit.SoftBytes)
            _behindSinceMs = 0;
        else if (_behindSinceMs == 0)
            _behindSinceMs = nowMs;
        return _behindSinceMs != 0 && nowMs - _behindSinceMs > limit.SoftSeconds * 1000L;
    }
}
