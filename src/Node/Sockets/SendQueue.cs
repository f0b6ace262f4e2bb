using System.Net.Sockets;
using ShardStore.Resp;

namespace ShardStore.Node.Sockets;

/// <summary>What a client is yet to be sent, in order. Small replies share one buffer, which is kept; a large one goes
/// out from its own. Loop of the connection only.</summary>
internal sealed class SendQueue(ReplyBudget budget)
{
    private const int SharedBytesMax = 16 * 1024;
    private const int SealBytes = 64 * 1024;

    private readonly Queue<(ReadOnlyMemory<byte> Bytes, long Charged)> _full = new();
    private long _fullBytes;
    // Of the first buffer: of the queue, or of the writer when the queue is empty.
    private int _sent;

    /// <summary>Where the next small replies are written.</summary>
    public RespWriter Writer { get; } = new(1024);

    /// <summary>Bytes that are not sent yet.</summary>
    public long Length => _fullBytes + Writer.Length - _sent;

    public void Add(RespWriter reply)
    {
        if (reply.Length <= SharedBytesMax)
        {
            Writer.WriteRaw(reply.Written);
            return;
        }
        Seal();
        Enqueue(reply.Detach(out var charged), charged);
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
        Enqueue(message, charged: 0);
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
    }

    private void DropFirst()
    {
        if (_full.TryDequeue(out var sent))
        {
            _fullBytes -= sent.Bytes.Length;
            budget.Return(sent.Charged);
        }
        else
        {
            Writer.Clear();
        }
        _sent = 0;
    }

    private void Seal()
    {
        if (Writer.Length > 0)
            Enqueue(Writer.Detach(out var charged), charged);
    }

    private void Enqueue(ReadOnlyMemory<byte> bytes, long charged)
    {
        _full.Enqueue((bytes, charged));
        _fullBytes += bytes.Length;
    }
}
