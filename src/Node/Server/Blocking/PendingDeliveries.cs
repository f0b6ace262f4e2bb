using ShardStore.Engine;
using ShardStore.Node.Forwarding;
using ShardStore.Node.Requests;

namespace ShardStore.Node.Server.Blocking;

/// <summary>The elements that one blocking pop has removed from a key. See <see cref="Deliveries"/>.</summary>
internal sealed record Delivery(byte[] Key, long Id);

/// <summary>Confirms the blocking pops of one connection. RESP has no acknowledgment, so a reply counts as delivered if
/// it has been sent and the client then sends something, disconnects, or stays connected for a second. Owned by the
/// connection's loop.</summary>
/// <param name="server">The node's server.</param>
/// <param name="forwarding">Takes confirmations to the shard even if its leader has changed since the pop.</param>
internal sealed class PendingDeliveries(ServerState server, ForwardedClient? forwarding) : IRequestOwner
{
    private readonly Queue<(Delivery Delivery, long EndOffset)> _pending = new();
    private long _sentBytes;
    private long _sentBytesLastSecond;

    public bool IsGone => false;

    /// <param name="delivery">What the reply that was queued last carries.</param>
    /// <param name="unsentBytes">The length of the connection's output buffer.</param>
    public void Add(Delivery delivery, long unsentBytes) => _pending.Enqueue((delivery, _sentBytes + unsentBytes));

    public void OnSent(long bytes) => _sentBytes += bytes;

    public void OnReceived() => ConfirmUpTo(_sentBytes);

    public void OnSecond()
    {
        ConfirmUpTo(_sentBytesLastSecond);
        _sentBytesLastSecond = _sentBytes;
    }

    public void OnClosed()
    {
        ConfirmUpTo(_sentBytes);
        foreach (var (delivery, _) in _pending.Reverse())
            Requeue(delivery);
    }

    /// <summary>Any thread.</summary>
    public void Requeue(Delivery delivery) => Settle(Deliveries.RequeueName, delivery);

    /// <summary>A failure needs no handling, because the elements are then put back after their timeout.</summary>
    public void OnCompleted(ClientRequest request, int replyBytes) => server.Connections.EndFollowUp();

    private void ConfirmUpTo(long offset)
    {
        while (_pending.TryPeek(out var next) && next.EndOffset <= offset)
            Settle(Deliveries.ConfirmName, _pending.Dequeue().Delivery);
    }

    private void Settle(ReadOnlySpan<byte> command, Delivery delivery)
    {
        var request = new ClientRequest(this);
        request.Prepare(protocol: 2);
        request.Arguments.Add(command);
        request.Arguments.Add(delivery.Key);
        request.Arguments.Add(delivery.Id);
        (request.Spec, request.IsWrite) = (ShardCommands.Table.Find(command)!, true);
        request.SubmittedMicros = ServerState.NowMicros();
        server.Connections.BeginFollowUp();
        server.Route(request, forwarding);
    }
}
