using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Measures what one connection holds, and charges it to the node's <see cref="ClientMemory"/>. Owned by the
/// connection's loop.</summary>
internal sealed class ConnectionMemory(
    ConnectionSession session, RequestPipeline requests, SendQueue replies, PushQueue pushes)
{
    private const int RestBytesMin = 256;

    private readonly ClientMemory _node = session.Server.Memory;
    private readonly ClientCharge _buffers = new(session.Server.Memory.Buffers, session);
    private byte[] _rest = [];
    private int _restStart;
    private int _restBytes;
    private long _claimedBytes;
    private long _claimedRequestBytes;

    /// <summary>The input that has been received but not parsed. A part of it is kept without a copy.</summary>
    public ReadOnlySpan<byte> Rest
    {
        get => _rest.AsSpan(_restStart, _restBytes);
        set
        {
            _restBytes = value.Length;
            if (_rest.AsSpan().Overlaps(value, out _restStart))
                return;
            if (_rest.Length < _restBytes)
                _rest = new byte[Math.Max(_restBytes, RestBytesMin)];
            value.CopyTo(_rest);
        }
    }

    /// <summary>What is in use, and not merely kept for reuse.</summary>
    public long HeldBytes => requests.HeldBytes + _restBytes + replies.Length + session.StateCharge.Bytes;

    private long BufferBytes => requests.BufferBytes + _rest.Length + replies.OwnBytes + pushes.SpareBytes
        + session.BufferBytes;

    /// <summary>Called after each visit. Returns false if the connection must be closed.</summary>
    public bool TryCharge()
    {
        var bytes = BufferBytes;
        if (!_buffers.Covers(bytes) && _node.Buffers.IsTight)
        {
            Trim();
            bytes = BufferBytes;
        }
        var fits = session.TryKeep() && _buffers.TrySet(bytes, replies.SharedBytes);
        Claim(HeldBytes, requests.StartedBytes);
        return fits;
    }

    /// <summary>Called each second. An idle connection keeps nothing for reuse.</summary>
    public void Settle(bool isIdle)
    {
        if (isIdle && BufferBytes > ClientCharge.FreeBytes)
            Trim();
        _buffers.Settle(BufferBytes, replies.SharedBytes);
        session.StateCharge.Settle(session.StateBytes);
        pushes.Settle();
        Claim(HeldBytes, requests.StartedBytes);
    }

    public void Close()
    {
        _buffers.Close();
        session.StateCharge.Close();
        pushes.Close();
        Rest = [];
        Trim();
    }

    /// <summary>The requests of a closed connection stay in memory until their shards have finished with them.
    /// </summary>
    public void ClaimAbandoned(long bytes) => Claim(bytes, bytes);

    private void Trim()
    {
        if (_rest.Length > Math.Max(2 * _restBytes, RestBytesMin))
            (_rest, _restStart) = (Rest.ToArray(), 0);
        requests.Trim();
        replies.Trim();
        pushes.Trim();
        session.Trim();
    }

    private void Claim(long bytes, long requestBytes)
    {
        if (bytes != _claimedBytes)
            _node.Add(bytes - _claimedBytes);
        requestBytes = requestBytes > ClientMemory.SmallRequestBytesMax ? requestBytes : 0;
        if (requestBytes != _claimedRequestBytes)
            _node.AddRequests(requestBytes - _claimedRequestBytes);
        (_claimedBytes, _claimedRequestBytes) = (bytes, requestBytes);
    }
}
