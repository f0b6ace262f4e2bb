using System.Net.Sockets;
using System.Text;

namespace ShardStore.Client.Tests;

/// <summary>The server's end of one connection.</summary>
internal sealed class FakeConnection(Socket socket)
{
    private readonly Lock _gate = new();
    private readonly Queue<byte[]> _owed = new();
    private bool _heldBack;

    /// <summary>An answer is owed until the next write: replies have the order of their commands.</summary>
    internal void HoldBack()
    {
        lock (_gate)
            _heldBack = true;
    }

    internal void Write(string resp)
    {
        Send(Encoding.UTF8.GetBytes(resp));
        OnWritten();
    }

    /// <summary>Writes a reply that must not overtake one that is held back.</summary>
    internal void WriteInOrder(string resp)
    {
        var bytes = Encoding.UTF8.GetBytes(resp);
        lock (_gate)
        {
            if (_heldBack)
                _owed.Enqueue(bytes);
            else
                Send(bytes);
        }
    }

    /// <summary>Each byte in a packet of its own, as far as loopback keeps them apart.</summary>
    internal void WriteBytewise(string resp)
    {
        socket.NoDelay = true;
        foreach (var b in Encoding.UTF8.GetBytes(resp))
            Send([b]);
        OnWritten();
    }

    internal void Close() => socket.Dispose();

    /// <summary>To a client that has gone, or once the node has ended, nothing.</summary>
    private void Send(ReadOnlySpan<byte> bytes)
    {
        try
        {
            socket.Send(bytes);
        }
        catch (Exception over) when (over is SocketException or ObjectDisposedException)
        {
            Close();
        }
    }

    /// <summary>0 when the connection is over, however it ended.</summary>
    internal async Task<int> ReceiveAsync(Memory<byte> into)
    {
        try
        {
            return await socket.ReceiveAsync(into);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            return 0;
        }
    }

    private void OnWritten()
    {
        lock (_gate)
        {
            _heldBack = false;
            while (_owed.TryDequeue(out var bytes))
                Send(bytes);
        }
    }
}
