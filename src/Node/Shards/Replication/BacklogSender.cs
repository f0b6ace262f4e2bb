using ShardStore.Node.Network.Transport;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Compresses and paces Raft's appends for a learner that is far behind, because the log that follows a
/// checkpoint is part of the move. To Raft this is only a slow network, and its window bounds the queue.</summary>
internal sealed class BacklogSender(ReplicaHost host, ReplicaGroup group, CopyAllowance allowance)
{
    private readonly Queue<Append> _queue = new();
    private LogIndex _queuedThrough;

    public CopyLimit Limit => !_queue.TryPeek(out var next) ? CopyLimit.Destination
        : next.IsReady ? allowance.Limit : CopyLimit.Source;

    public void Add(in Message message)
    {
        // Raft has gone back after a lost message, so the learner would reject all that is queued.
        if (message.Index < _queuedThrough)
            _queue.Clear();
        if (message.Entries is null && _queue.Count > 0)
            return;
        _queuedThrough = message.Entries?[^1].Index ?? message.Index;
        var append = new Append { Message = message, IsReady = message.Entries is null };
        _queue.Enqueue(append);
        if (!append.IsReady)
            Compress(append);
        Pump();
    }

    public void Pump()
    {
        while (_queue.TryPeek(out var next) && next.IsReady && allowance.IsLeft)
            SendNext();
    }

    /// <summary>The learner has caught up, and later appends must not overtake the queued ones.</summary>
    public void Flush()
    {
        while (_queue.Count > 0)
            SendNext();
    }

    public void Close() => _queue.Clear();

    private void Compress(Append append)
    {
        var message = append.Message;
        allowance.RunInBackground(() => message = RaftMessageCodec.Compress(message), failure =>
        {
            host.NoteBackground(group, "compressing the log for a new replica", failure);
            (append.Message, append.IsReady) = (message, true);
            Pump();
        });
    }

    private void SendNext()
    {
        var message = _queue.Dequeue().Message;
        allowance.Spend((int)RaftMessageCodec.BytesMax(message));
        host.Transport.Send(ReplicaHost.NodeOf(message.To), group.Id, message);
    }

    private sealed class Append
    {
        public Message Message { get; set; }
        public bool IsReady { get; set; }
    }
}
