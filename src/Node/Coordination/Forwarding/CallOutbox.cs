using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Collects the calls or replies of one loop's turn into one message for each destination.</summary>
internal sealed class CallOutbox(PeerMessenger messenger, MessageTopic topic)
{
    private const int MessageBytesTarget = 128 << 10;

    private readonly List<(int Node, int Loop, FrameBuffer Message)> _open = [];
    private readonly Stack<FrameBuffer> _spare = new();

    /// <summary>Starts a call or its reply. The loop is the one on which the call was made.</summary>
    public FrameBuffer Begin(int node, int loop, long callId, int count)
    {
        var message = MessageTo(node, loop);
        if (message.Length > MessageBytesTarget)
        {
            Flush();
            message = MessageTo(node, loop);
        }
        message.WriteNumber(callId);
        message.WriteNumber(count);
        return message;
    }

    public void Flush()
    {
        foreach (var (node, _, message) in _open)
        {
            messenger.Send(node, topic, message.Written);
            message.Reset();
            _spare.Push(message);
        }
        _open.Clear();
    }

    private FrameBuffer MessageTo(int node, int loop)
    {
        foreach (var open in _open)
        {
            if (open.Node == node && open.Loop == loop)
                return open.Message;
        }
        var message = _spare.TryPop(out var spare) ? spare : new FrameBuffer();
        message.WriteNumber(loop);
        _open.Add((node, loop, message));
        return message;
    }
}
