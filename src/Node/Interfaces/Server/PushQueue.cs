using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The messages that a client receives between its replies. Subscribers and monitors are held to
/// client-output-buffer-limit. Any thread may add, and everything else belongs to the connection's loop.</summary>
internal sealed class PushQueue(ConnectionSession session)
{
    private const int SlotBytes = 16;

    /// <summary>A list up to this capacity is reused, and a longer one is charged whenever it grows.</summary>
    private const int KeptSlotsMax = 256;

    private readonly Lock _gate = new();
    private readonly ClientCharge _charge = new(session.Server.Memory.Buffers, session);
    private List<(byte[] Head, byte[] Tail)> _messages = [];
    private List<(byte[] Head, byte[] Tail)> _spare = [];
    private volatile bool _hasMessages;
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
            if (value == 0 && Commands.SyncCommands.TransferOf(session) is { } transfer && !_hasMessages)
                transfer.Continue();
        }
    }

    public long SpareBytes => SlotBytes * (_spare.Capacity + Math.Min(_messages.Capacity, KeptSlotsMax));

    /// <summary>Returns false if the client has exceeded the hard limit, or the node has no room.</summary>
    public bool TryAdd(byte[] head, byte[] tail)
    {
        var limit = session.IsObserver ? session.Server.Live.Subscribers.HardBytes : 0;
        lock (_gate)
        {
            if ((_bytes += head.Length + tail.Length) + UnsentBytes > limit && limit > 0)
                return false;
            var count = _messages.Count;
            if (count >= KeptSlotsMax && count == _messages.Capacity && !_charge.TrySet(2L * SlotBytes * count))
                return false;
            _messages.Add((head, tail));
            return _hasMessages = true;
        }
    }

    public void MoveTo(SendQueue replies)
    {
        if (!_hasMessages)
            return;
        lock (_gate)
        {
            (_messages, _spare, _bytes, _hasMessages) = (_spare, _messages, 0, false);
            _charge.TrySet(0);
        }
        // A RESP2 client that has unsubscribed would mistake them for replies.
        if (session.Protocol >= 3 || session.IsObserver || Commands.SyncCommands.TransferOf(session) is not null)
        {
            foreach (var (head, tail) in _spare)
            {
                replies.Add(head);
                replies.Add(tail);
            }
        }
        _spare.Clear();
        if (_spare.Capacity > KeptSlotsMax)
            _spare.Capacity = 0;
    }

    public void Trim()
    {
        _spare.Capacity = 0;
        lock (_gate)
        {
            if (!_hasMessages)
                _messages.Capacity = 0;
        }
    }

    public void Settle()
    {
        lock (_gate)
            _charge.Settle((long)SlotBytes * _messages.Capacity);
    }

    public void Close()
    {
        lock (_gate)
        {
            (_messages, _hasMessages) = ([], false);
            _charge.Close();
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
