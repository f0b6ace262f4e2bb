using ShardStore.Node.Coordination.Forwarding;

namespace ShardStore.Node.Interfaces.Server.Blocking;

/// <summary>Confirms the blocking pops of one connection. RESP has no acknowledgment, so a reply counts as delivered if
/// it has been sent and the client then sends something, disconnects, or stays connected for a second. Owned by the
/// connection's loop.</summary>
/// <param name="server">The node's server.</param>
/// <param name="loop">The connection's loop.</param>
internal sealed class PendingDeliveries(ServerState server, int loop)
{
    private readonly Queue<(Delivery Delivery, long EndOffset)> _pending = new();
    private long _sentBytes;
    private long _sentBytesLastSecond;

    /// <param name="delivery">What the reply that was queued last carries.</param>
    /// <param name="unsentBytes">The length of the connection's output buffer.</param>
    public void Add(Delivery delivery, long unsentBytes) => _pending.Enqueue((delivery, _sentBytes + unsentBytes));

    public void OnSent(long bytes) => _sentBytes += bytes;

    public void OnReceived() => ConfirmUpTo(_sentBytes);

    public void OnSecond()
    {
        ConfirmUpTo(_sentBytesLastSecond);
        _sentBytesLastSecond = _sentBytes;
        if (_pending.Count == 0)
            _pending.TrimExcess();
    }

    public void OnClosed()
    {
        ConfirmUpTo(_sentBytes);
        foreach (var (delivery, _) in _pending.Reverse())
            Requeue(delivery);
    }

    /// <summary>Any thread.</summary>
    public void Requeue(Delivery delivery) => Settle(delivery, isDelivered: false);

    private void ConfirmUpTo(long offset)
    {
        while (_pending.TryPeek(out var next) && next.EndOffset <= offset)
            Settle(_pending.Dequeue().Delivery, isDelivered: true);
    }

    private void Settle(Delivery delivery, bool isDelivered)
    {
        var settlement = new Settlement(delivery, isDelivered, server.Connections.EndFollowUp);
        server.Connections.BeginFollowUp();
        if (server.Options.Gateway is { } gateway)
            gateway.Settle(loop, settlement);
        else
            server.Route(settlement.NewAttempt(server.NowMicros), forwarding: null);
    }
}
