using System.Buffers;
using ShardStore.Node.Network.Clocks;
using ShardStore.Raft;

namespace ShardStore.Node.Network.Transport;

/// <summary>What waits to be written to one peer: consensus messages, of which the oldest are dropped when there are
/// too many, and bulk chunks, which are refused then. Thread-safe.</summary>
internal sealed class PeerQueue(TransportCounters counters)
{
    private readonly Lock _gate = new();
    private readonly Queue<MessageBlock> _messages = new();
    private readonly ChunkQueue _bulk = new();
    private readonly ChunkQueue _streams = new();
    private readonly ChunkQueue _messenger = new();
    private long _messageBytes;
    private bool _isOpen;
    private long _lastFrameMicros;
    private long _watchedUntilMicros;

    /// <summary>Called when something may be written, on the thread that has queued it.</summary>
    public Action Flushed { get; set; } = () => { };

    public void Open()
    {
        lock (_gate)
            _isOpen = true;
        // The first frames measure the round trip.
        Watch(SystemClock.NowMicros);
    }

    /// <summary>The connection is gone: what waited for it is dropped, for it may be out of date when the next one
    /// stands.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isOpen = false;
            counters.CountDropped(_messages.Sum(block => block.Count));
            _messages.Clear();
            _messageBytes = 0;
            while (_bulk.TryTake(out var chunk) || _streams.TryTake(out chunk) || _messenger.TryTake(out chunk))
                ArrayPool<byte>.Shared.Return(chunk.Bytes);
        }
    }

    /// <summary>Takes messages over; the oldest are dropped where there are too many.</summary>
    public void Add(MessageBlock block)
    {
        lock (_gate)
        {
            if (!_isOpen)
            {
                counters.CountDropped(block.Count);
                return;
            }
            _messages.Enqueue(block);
            _messageBytes += block.Length;
            while (_messageBytes > TransportLimits.ConsensusQueueBytesMax)
            {
                var oldest = _messages.Dequeue();
                _messageBytes -= oldest.Length;
                counters.CountDropped(oldest.Count);
            }
        }
    }

    /// <summary>When a frame was last built. Unit: microseconds.</summary>
    public long LastFrameMicros
    {
        get => Volatile.Read(ref _lastFrameMicros);
        set => Volatile.Write(ref _lastFrameMicros, value);
    }

    /// <summary>Writes rarely, because all loops share the field.</summary>
    public void Watch(long nowMicros)
    {
        var untilMicros = nowMicros + TransportLimits.WatchMicros;
        if (untilMicros - Volatile.Read(ref _watchedUntilMicros) > TransportLimits.QuietMicrosMax)
            Volatile.Write(ref _watchedUntilMicros, untilMicros);
    }

    /// <summary>The peer is watched, and nothing was sent for a while. Only what was sent can stay unacknowledged, and
    /// so show that the other machine is gone: a follower alone would listen to its silence.</summary>
    public bool IsFrameDue(long nowMicros) =>
        nowMicros < Volatile.Read(ref _watchedUntilMicros)
        && nowMicros - LastFrameMicros > TransportLimits.QuietMicrosMax;

    public bool TryAddBulk(ulong channel, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > TransportLimits.BulkChunkBytesMax)
            throw new ArgumentException($"a bulk chunk has {bytes.Length} bytes; the limit is "
                + $"{TransportLimits.BulkChunkBytesMax}", nameof(bytes));
        if (!PeerMessenger.IsChannel(channel))
            return TryAdd(_bulk, channel, bytes);
        // A forwarded request is sent elsewhere when its connection breaks.
        Watch(SystemClock.NowMicros);
        return TryAdd(_messenger, channel, bytes);
    }

    /// <summary>For <see cref="PeerStreams"/>: goes ahead of everything else and without credit, since the streams have
    /// windows of their own. False when the peer is away or takes nothing.</summary>
    public bool TryAddStream(ulong channel, ReadOnlySpan<byte> bytes) => TryAdd(_streams, channel, bytes);

    public bool TryTakeStream(out BulkChunk chunk)
    {
        lock (_gate)
            return _streams.TryTake(out chunk);
    }

    /// <summary>Moves blocks to <paramref name="into"/> until they exceed
    /// <see cref="TransportLimits.FrameBytesTarget"/>, at least one. False when there is none.</summary>
    public bool TryTakeMessages(List<MessageBlock> into)
    {
        lock (_gate)
        {
            for (var bytes = 0; bytes < TransportLimits.FrameBytesTarget && _messages.TryDequeue(out var block);)
            {
                into.Add(block);
                bytes += block.Length;
                _messageBytes -= block.Length;
            }
            return into.Count > 0;
        }
    }

    /// <summary>Takes the oldest chunk if it is at most <paramref name="bytesMax"/> long. Its array goes back to the
    /// shared pool.</summary>
    public bool TryTakeBulk(long bytesMax, out BulkChunk chunk)
    {
        lock (_gate)
            return _messenger.TryTake(out chunk) || _bulk.TryTake(out chunk, bytesMax);
    }

    private bool TryAdd(ChunkQueue queue, ulong channel, ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (!_isOpen || !queue.TryAdd(channel, bytes))
                return false;
        }
        Flushed();
        return true;
    }

    private sealed class ChunkQueue
    {
        private readonly Queue<BulkChunk> _chunks = new();
        private long _bytes;

        public bool TryAdd(ulong channel, ReadOnlySpan<byte> bytes)
        {
            if (_bytes + bytes.Length > TransportLimits.BulkQueueBytesMax)
                return false;
            _chunks.Enqueue(BulkChunk.Copy(channel, bytes));
            _bytes += bytes.Length;
            return true;
        }

        public bool TryTake(out BulkChunk chunk, long bytesMax = long.MaxValue)
        {
            if (!_chunks.TryPeek(out chunk) || chunk.Length > bytesMax)
                return false;
            _bytes -= _chunks.Dequeue().Length;
            return true;
        }
    }
}

/// <summary>A bulk chunk in a pooled array.</summary>
internal readonly record struct BulkChunk(ulong Channel, byte[] Bytes, int Length)
{
    /// <summary>Forwarded requests are bounded by their senders. Acknowledging them would cost a frame each, and would
    /// distort the measured bandwidth.</summary>
    public bool NeedsCredit => !PeerMessenger.IsChannel(Channel);

    public static BulkChunk Copy(ulong channel, ReadOnlySpan<byte> bytes)
    {
        var copy = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(copy);
        return new BulkChunk(channel, copy, bytes.Length);
    }
}
