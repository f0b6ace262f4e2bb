using System.Buffers;
using System.Net.Sockets;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Transport;

/// <summary>One greeted connection, served by the loop of its socket: reads frames, and writes what the queue has
/// flushed, consensus before bulk.</summary>
internal sealed class PeerConnection(
    LoopSocket socket, PeerQueue queue, PeerMeter meter, PeerFrameReader reader, PeerFrameWriter writer)
    : ISocketHandler, ILoopItem
{
    /// <summary>After so many received bytes the loop's other sockets have their turn.</summary>
    private const int VisitBytesMax = 4 * 1024 * 1024;

    private readonly List<MessageBlock> _messages = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<ReadOnlyMemory<byte>> _pieces = new();
    private ReadOnlyMemory<byte> _unsent;
    // Large frames are read and built beside the loop; until then nothing else is.
    private Task<PeerFrameHead>? _reading;
    private Task? _building;
    private CancellationToken _cancel;
    private long _peerSentAt;
    private long _peerSentAtReceived;
    private long _bulkBytesAcknowledged;
    private long _bulkBytesSent;
    private long _bulkBytesTold;
    private int _isPosted;
    private bool _isReadable;

    /// <summary>Runs until either side fails or <paramref name="cancel"/>. Throws what ended it.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        _cancel = cancel;
        queue.LastFrameMicros = SystemClock.NowMicros;
        queue.Flushed = Post;
        await using (cancel.UnsafeRegister(static state => ((PeerConnection)state!).Post(), this))
        {
            socket.HandOver(this);
            await _ended.Task;
        }
    }

    void ISocketHandler.OnEvents(SocketEvents events)
    {
        _isReadable |= events.HasFlag(SocketEvents.Readable);
        Visit();
    }

    void ILoopItem.Run()
    {
        Interlocked.Exchange(ref _isPosted, 0);
        Visit();
    }

    // Any thread: there is something to write, or an end to be noticed.
    private void Post()
    {
        if (Interlocked.Exchange(ref _isPosted, 1) != 0)
            return;
        if (socket.Loop.IsCurrent)
            socket.Loop.AtEnd(this);
        else
            socket.Loop.Post(this);
    }

    private void Visit()
    {
        if (_ended.Task.IsCompleted)
            return;
        try
        {
            _cancel.ThrowIfCancellationRequested();
            if (!Read())
                _ended.TrySetResult();
            else
                Write();
        }
        catch (Exception error)
        {
            // Told by who runs the connection; to the loop it is over.
            _ended.TrySetException(error);
        }
    }

    /// <summary>False at the end.</summary>
    private bool Read()
    {
        if (_reading is { } reading)
        {
            if (!reading.IsCompleted)
                return true;
            _reading = null;
            // It has ended: this waits for nothing, and throws the failure itself instead of one around it.
            OnFrame(reading.GetAwaiter().GetResult());
            if (!TryReadFrames())
                return true;
        }
        for (var bytes = 0; _isReadable;)
        {
            var room = reader.Room();
            var count = socket.Receive(room, out var error);
            if (error == SocketError.WouldBlock)
            {
                _isReadable = false;
                break;
            }
            if (error != SocketError.Success)
                throw new SocketException((int)error);
            if (count == 0)
                return false;
            _isReadable = !socket.IsEmptied(count, room.Length);
            reader.Received(count);
            if (!TryReadFrames())
                return true;
            bytes += count;
            if (bytes <= VisitBytesMax)
                continue;
            Post();
            break;
        }
        return true;
    }

    /// <summary>False when a large one is read beside the loop.</summary>
    private bool TryReadFrames()
    {
        while (!reader.IsNextLarge)
        {
            if (!reader.TryReadFrame(out var head))
                return true;
            OnFrame(head);
        }
        _reading = Task.Run(() => reader.TryReadFrame(out var head) ? head : default);
        PostAfter(_reading);
        return false;
    }

    private void PostAfter(Task work) =>
        work.ContinueWith(_ => Post(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);

    private void OnFrame(in PeerFrameHead head)
    {
        if (head.BulkBytesTaken < _bulkBytesAcknowledged || head.BulkBytesTaken > _bulkBytesSent)
            throw new PeerProtocolException($"{head.BulkBytesTaken} bulk bytes were acknowledged; expected "
                + $"{_bulkBytesAcknowledged} to {_bulkBytesSent}");
        (_peerSentAt, _peerSentAtReceived) = (head.SentAt, SystemClock.NowMicros);
        _bulkBytesAcknowledged = head.BulkBytesTaken;
        meter.OnFrame(head, _peerSentAtReceived);
    }

    private void Write()
    {
        if (_building is { } building)
        {
            if (!building.IsCompleted)
                return;
            _building = null;
            // As above.
            building.GetAwaiter().GetResult();
            writer.CopyTo(_pieces);
        }
        while (!_unsent.IsEmpty || TryTakePiece())
        {
            var count = socket.Send(_unsent, out var error);
            if (error == SocketError.WouldBlock)
                return;
            if (error != SocketError.Success)
                throw new SocketException((int)error);
            _unsent = _unsent[count..];
        }
    }

    private bool TryTakePiece() =>
        _pieces.TryDequeue(out _unsent) || (TryBuildFrame() && _pieces.TryDequeue(out _unsent));

    private bool TryBuildFrame()
    {
        var now = SystemClock.NowMicros;
        var head = new PeerFrameHead(
            now, _peerSentAt, _peerSentAt == 0 ? 0 : now - _peerSentAtReceived, reader.BulkBytesTaken);
        var credit = meter.CreditBytes - (_bulkBytesSent - _bulkBytesAcknowledged);
        _messages.Clear();
        if (queue.TryTakeStream(out var chunk))
        {
            BuildBulk(chunk, head);
        }
        else if (queue.TryTakeMessages(_messages))
        {
            if (_messages.Exists(static block => block.IsLarge))
            {
                queue.LastFrameMicros = now;
                BuildBeside(head);
                return false;
            }
            BuildMessages(head);
        }
        else if (queue.TryTakeBulk(credit, out chunk))
        {
            BuildBulk(chunk, head);
        }
        else if (head.BulkBytesTaken != _bulkBytesTold || queue.IsFrameDue(now))
        {
            writer.BuildEmpty(head);
        }
        else
        {
            return false;
        }
        writer.CopyTo(_pieces);
        _bulkBytesTold = head.BulkBytesTaken;
        queue.LastFrameMicros = now;
        return true;
    }

    private void BuildBeside(PeerFrameHead head)
    {
        _building = Task.Run(() => BuildMessages(head));
        PostAfter(_building);
    }

    private void BuildMessages(in PeerFrameHead head)
    {
        writer.BuildMessages(_messages, head);
        foreach (var block in _messages)
            block.Return();
    }

    private void BuildBulk(in BulkChunk chunk, in PeerFrameHead head)
    {
        if (chunk.NeedsCredit)
            meter.OnBulkSent(head.SentAt, _bulkBytesSent, chunk.Length);
        writer.BuildBulk(chunk, head);
        _bulkBytesSent += chunk.NeedsCredit ? chunk.Length : 0;
        ArrayPool<byte>.Shared.Return(chunk.Bytes);
    }
}
