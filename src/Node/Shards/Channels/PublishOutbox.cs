using System.Buffers;
using System.Text;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Shards.Channels;

/// <summary>The published records that one node has not acknowledged yet, numbered consecutively. Guarded by the
/// relay's lock.</summary>
internal sealed class PublishOutbox(int node, IPeerTransport transport)
{
    /// <summary>Above this, publishers are paused, or messages are dropped if the node does not respond.</summary>
    public const int BytesTarget = 8 << 20;

    /// <summary>Paused publishers add one message each, and new connections keep coming. Above this, large messages
    /// are refused, and others cause a loss only at twice as much.</summary>
    public const int BytesMax = 96 << 20;

    /// <summary>How long a silent node may pause publishers; below the usual timeouts of client libraries.</summary>
    public const long PauseMsMax = 2_000;

    /// <summary>How long messages are kept for a silent node.</summary>
    public const long RetentionMs = 10_000;

    /// <summary>If the lost channels' names need more than this, all channels are reported as lost.</summary>
    private const int LossRecordBytesMax = 256 << 10;

    /// <summary>Lets the receiver tell a restarted sender from one that sends records again.</summary>
    private readonly long _stream = Random.Shared.NextInt64(1, long.MaxValue);
    private readonly Queue<byte[]> _sent = new();
    private Queue<byte[]> _unsent = new();

    // The sequence number of the oldest record in either queue.
    private long _firstSequence;
    private long _bytes;
    private long _progressMs;
    private long _droppedMs;
    private bool _isPositionSent;

    // How much of the first unsent record has been sent in fragments.
    private int _fragmentOffset;

    public bool IsEmpty => _sent.Count + _unsent.Count == 0;

    public bool PausesPublishers(long nowMs) => _bytes > BytesTarget && nowMs - _progressMs < PauseMsMax;

    public bool HasRoomFor(int bytes, long nowMs) => _bytes + bytes <= BytesMax || !PausesPublishers(nowMs);

    public bool HasExpired(long nowMs) => !IsEmpty && nowMs - _progressMs >= RetentionMs;

    /// <summary>Returns the number of messages dropped to make room.</summary>
    public int Add(byte[] record, long nowMs)
    {
        if (IsEmpty)
            _progressMs = nowMs;
        var isFull = _bytes > 2 * BytesMax || (_bytes > BytesTarget && !PausesPublishers(nowMs));
        var dropped = isFull ? DropAll(nowMs) : 0;
        Enqueue(record);
        return dropped;
    }

    /// <summary>Returns the number of messages dropped because the node has been silent for too long.</summary>
    public int Expire(long nowMs) => HasExpired(nowMs) && nowMs - _droppedMs >= RetentionMs ? DropAll(nowMs) : 0;

    public void Send()
    {
        if (_unsent.Count == 0 || transport.Link(node) is not { Connected: true })
            return;
        if (!_isPositionSent)
        {
            var marker = PublishedCodec.WriteMarker(PublishMarker.Position, _stream, _firstSequence + _sent.Count);
            if (!(_isPositionSent = transport.SendBulk(node, PublishedCodec.BulkChannel, marker)))
                return;
        }
        for (var isSent = true; isSent && _unsent.Count > 0;)
            isSent = _unsent.Peek().Length > TransportLimits.BulkChunkBytesMax ? TrySendFragment() : TrySendChunk();
    }

    /// <summary>The node has every record before <paramref name="sequence"/>.</summary>
    public void OnAcknowledged(long stream, long sequence, long nowMs)
    {
        if (stream != _stream)
            return;
        _progressMs = nowMs;
        for (; _firstSequence < sequence && _sent.TryDequeue(out var record); _firstSequence++)
            _bytes -= record.Length;
    }

    /// <summary>After a lost connection: whatever was not acknowledged is sent again.</summary>
    public void Rewind()
    {
        _unsent = new Queue<byte[]>(_sent.Concat(_unsent));
        _sent.Clear();
        (_isPositionSent, _fragmentOffset) = (false, 0);
    }

    private void Enqueue(byte[] record)
    {
        _unsent.Enqueue(record);
        _bytes += record.Length;
    }

    private bool TrySendFragment()
    {
        var chunk = ArrayPool<byte>.Shared.Rent(TransportLimits.BulkChunkBytesMax);
        var (record, end) = (_unsent.Peek(), _fragmentOffset);
        var length = PublishedCodec.WriteFragment(record, ref end, chunk.AsSpan(0, TransportLimits.BulkChunkBytesMax));
        var isSent = transport.SendBulk(node, PublishedCodec.BulkChannel, chunk.AsMemory(0, length));
        ArrayPool<byte>.Shared.Return(chunk);
        if (!isSent)
            return false;
        _fragmentOffset = end < record.Length ? end : 0;
        if (end == record.Length)
            _sent.Enqueue(_unsent.Dequeue());
        return true;
    }

    private bool TrySendChunk()
    {
        var chunk = ArrayPool<byte>.Shared.Rent(TransportLimits.BulkChunkBytesMax);
        var (count, length) = (0, 0);
        foreach (var record in _unsent)
        {
            if (length + record.Length > TransportLimits.BulkChunkBytesMax)
                break;
            count++;
            record.CopyTo(chunk, length);
            length += record.Length;
        }
        var isSent = transport.SendBulk(node, PublishedCodec.BulkChannel, chunk.AsMemory(0, length));
        ArrayPool<byte>.Shared.Return(chunk);
        for (; isSent && count > 0; count--)
            _sent.Enqueue(_unsent.Dequeue());
        return isSent;
    }

    /// <summary>Replaces all records by one loss record for each of their channels.</summary>
    private int DropAll(long nowMs)
    {
        byte[][] records = [.. _sent, .. _unsent];
        _firstSequence += records.Length;
        (_bytes, _droppedMs, _isPositionSent, _fragmentOffset) = (0, nowMs, false, 0);
        _sent.Clear();
        _unsent = new Queue<byte[]>();
        foreach (var loss in records.Select(PublishedCodec.LossOf).DistinctBy(loss => Encoding.Latin1.GetString(loss)))
        {
            Enqueue(loss);
            if (_bytes <= LossRecordBytesMax)
                continue;
            _unsent.Clear();
            _bytes = 0;
            Enqueue(PublishedCodec.LossOfAll());
            break;
        }
        return records.Count(record => !PublishedCodec.IsLoss(record));
    }
}
