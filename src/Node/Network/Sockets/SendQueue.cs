using System.Net.Sockets;
using System.Runtime.InteropServices;
using ShardStore.Resp;

namespace ShardStore.Node.Network.Sockets;

/// <summary>What a client is yet to be sent, in order. Small replies share one buffer, which is kept; a large one goes
/// out from its own. Loop of the connection only.</summary>
/// <param name="budget">What large replies are charged to.</param>
/// <param name="countShared">Is called with 1 when a large message is queued, and with -1 when it has left.</param>
internal sealed class SendQueue(ReplyBudget budget, Action<byte[], int> countShared)
{
    private const int SharedBytesMax = 16 * 1024;
    private const int SealBytes = 64 * 1024;
    private const int FreshBytes = 512;
    private const int PieceBytes = 48;

    private readonly Queue<Piece> _full = new();
    private long _fullBytes;
    private long _ownBytes;
    // Of the first buffer: of the queue, or of the writer when the queue is empty.
    private int _sent;

    /// <summary>Where the next small replies are written.</summary>
    public RespWriter Writer { get; private set; } = new(FreshBytes);

    /// <summary>Bytes that are not sent yet.</summary>
    public long Length => _fullBytes + Writer.Length - _sent;

    /// <summary>The memory that is neither shared nor charged to the reply budget, including spare room.</summary>
    public long OwnBytes => _ownBytes + Writer.Capacity + ((long)PieceBytes * _full.Capacity);

    /// <summary>The size of the queued messages that other connections may have too.</summary>
    public long SharedBytes { get; private set; }

    /// <summary>The number of buffers and messages that wait before <see cref="Writer"/>.</summary>
    public int FullCount => _full.Count;

    /// <summary>Drops the memory that is kept for reuse.</summary>
    public void Trim()
    {
        if (Writer is { Length: 0, Capacity: > FreshBytes })
            Writer = new(FreshBytes);
        _full.TrimExcess();
    }

    public void Add(RespWriter reply)
    {
        if (reply.Length <= SharedBytesMax)
        {
            Writer.WriteRaw(reply.Written);
            return;
        }
        Seal();
        Detach(reply);
    }

    /// <summary>Takes bytes that never change and may be in the queues of many.</summary>
    public void Add(byte[] message)
    {
        if (message.Length <= SharedBytesMax)
        {
            Writer.WriteRaw(message);
            return;
        }
        Seal();
        Enqueue(new(message, Charged: 0, Own: 0, Shared: message));
        SharedBytes += message.Length;
        countShared(message, 1);
    }

    /// <summary>Sends until all is gone or the socket takes no more (WouldBlock); any other error is the connection's
    /// end. <paramref name="progress"/>: bytes that went out.</summary>
    public SocketError Send(IClientSocket socket, out long progress)
    {
        progress = 0;
        while (Length > 0)
        {
            var first = _full.TryPeek(out var full) ? full.Bytes : Writer.WrittenMemory;
            var count = socket.Send(first[_sent..], out var error);
            if (error != SocketError.Success)
            {
                // More replies must not make one buffer grow without end.
                if (Writer.Length > SealBytes)
                    Seal();
                return error;
            }
            progress += count;
            _sent += count;
            if (_sent == first.Length)
                DropFirst();
        }
        return SocketError.Success;
    }

    /// <summary>Frees what will never be sent.</summary>
    public void Discard()
    {
        while (_full.Count > 0)
            DropFirst();
        Writer.Clear();
        _sent = 0;
    }

    private void DropFirst()
    {
        if (_full.TryDequeue(out var sent))
        {
            _fullBytes -= sent.Bytes.Length;
            _ownBytes -= sent.Own;
            budget.Return(sent.Charged);
            if (sent.Charged > 0 && MemoryMarshal.TryGetArray(sent.Bytes, out var reply))
                budget.Recycle(reply.Array!);
            if (sent.Shared is { } message)
            {
                SharedBytes -= message.Length;
                countShared(message, -1);
            }
        }
        else
        {
            Writer.Clear();
        }
        _sent = 0;
    }

    /// <summary>A buffer with much spare room is copied, because it may stay in the queue for long.</summary>
    private void Seal()
    {
        if (Writer.Length > Writer.Capacity - (Writer.Capacity / 4))
        {
            Detach(Writer);
        }
        else if (Writer.Length > 0)
        {
            Enqueue(new(Writer.Written.ToArray(), Charged: 0, Own: Writer.Length, Shared: null));
            Writer.Clear();
        }
    }

    private void Detach(RespWriter writer)
    {
        var capacity = writer.Capacity;
        var bytes = writer.Detach(out var charged);
        Enqueue(new(bytes, charged, Own: Math.Max(0, capacity - charged), Shared: null));
    }

    private void Enqueue(Piece piece)
    {
        _full.Enqueue(piece);
        _fullBytes += piece.Bytes.Length;
        _ownBytes += piece.Own;
    }

    private readonly record struct Piece(ReadOnlyMemory<byte> Bytes, long Charged, long Own, byte[]? Shared);
}
