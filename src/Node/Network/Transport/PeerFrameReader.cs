namespace ShardStore.Node.Network.Transport;

/// <summary>Cuts received bytes into frames and hands their parts to the receiver. Used by one read loop only; no
/// I/O. Its buffer grows with the bytes that really arrive, and to what a length announces only when a part of that is
/// here.</summary>
internal sealed class PeerFrameReader(int fromNode, IPeerReceiver receiver)
{
    private const int BytesMin = 64 * 1024;
    private const int BytesKept = 4 * 1024 * 1024;

    // Fixed: a frame may announce far more messages than its bytes would let us hold at once.
    private readonly GroupMessage[] _messages = new GroupMessage[256];
    private byte[] _bytes = new byte[BytesMin];
    private int _start;
    private int _end;

    /// <summary>Bulk bytes handed to the receiver so far.</summary>
    public long BulkBytesTaken { get; private set; }

    /// <summary>Where the next received bytes go; never empty.</summary>
    public Memory<byte> Room()
    {
        if (_start == _end)
        {
            (_start, _end) = (0, 0);
            if (_bytes.Length > BytesKept)
                _bytes = new byte[BytesMin];
        }
        if (_end == _bytes.Length)
            MakeRoom();
        return _bytes.AsMemory(_end);
    }

    /// <summary>Counts what it received, if told where.</summary>
    public TransportCounters? Counters { get; init; }

    public void Received(int count)
    {
        _end += count;
        Counters?.CountReceived(count);
    }

    /// <summary>A whole frame is there that takes long to check and copy.</summary>
    public bool IsNextLarge
    {
        get
        {
            var length = PeerFrameCodec.LengthOf(_bytes.AsSpan(_start, _end - _start));
            return length > 2 * TransportLimits.FrameBytesTarget && length <= _end - _start;
        }
    }

    /// <summary>Handles one whole frame; false when there is none yet.</summary>
    public bool TryReadFrame(out PeerFrameHead head)
    {
        head = default;
        var length = PeerFrameCodec.LengthOf(_bytes.AsSpan(_start, _end - _start));
        if (length == 0 || length > _end - _start)
            return false;
        var frame = _bytes.AsMemory(_start, length);
        _start += length;
        var isGivenAway = length > BytesKept;
        if (isGivenAway)
        {
            // What follows it is little: a buffer for a large frame is made for that frame.
            GoOnIn(new byte[Math.Max(BytesMin, _end - _start)]);
            (_start, _end) = (0, _end - _start);
        }
        ReadFrame(frame.Span, isGivenAway ? frame : default, out head);
        return true;
    }

    private void ReadFrame(ReadOnlySpan<byte> frame, ReadOnlyMemory<byte> kept, out PeerFrameHead head)
    {
        var flags = PeerFrameCodec.ReadHead(frame, kept, out head, out var parts);
        Counters?.CountFrameReceived();
        if (flags.HasFlag(PeerFrameFlags.Utilization))
            receiver.OnUtilization(fromNode, parts.TakeUtilization());
        if (flags.HasFlag(PeerFrameFlags.Messages))
            ReadMessages(ref parts);
        if (flags.HasFlag(PeerFrameFlags.Bulk))
        {
            var bytes = parts.TakeBulk(out var channel);
            receiver.OnBulk(fromNode, channel, bytes);
            BulkBytesTaken += PeerMessenger.IsChannel(channel) ? 0 : bytes.Length;
        }
        parts.RequireEnd();
    }

    private void ReadMessages(ref FrameParts parts)
    {
        var count = parts.TakeMessageCount();
        while (count > 0)
        {
            var messages = _messages.AsSpan(0, Math.Min(count, _messages.Length));
            foreach (ref var message in messages)
                message = parts.TakeMessage();
            receiver.OnMessages(fromNode, messages);
            messages.Clear();
            count -= messages.Length;
        }
    }

    private long RoomWanted()
    {
        var frame = _end - _start < BytesKept ? 0 : PeerFrameCodec.LengthOf(_bytes.AsSpan(_start, _end - _start));
        return frame > _bytes.Length ? frame + BytesMin : _bytes.Length * 2L;
    }

    private void MakeRoom()
    {
        if (_start > _bytes.Length / 2)
        {
            _bytes.AsSpan(_start, _end - _start).CopyTo(_bytes);
        }
        else
        {
            GoOnIn(GC.AllocateUninitializedArray<byte>((int)RoomWanted()));
        }
        (_start, _end) = (0, _end - _start);
    }

    private void GoOnIn(byte[] bytes)
    {
        _bytes.AsSpan(_start, _end - _start).CopyTo(bytes);
        _bytes = bytes;
    }
}
