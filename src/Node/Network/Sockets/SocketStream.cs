using System.Buffers;
using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace ShardStore.Node.Network.Sockets;

/// <summary>What SslStream takes for its network: a socket that does not block. A read that finds nothing ends when
/// <see cref="OnReadable"/> finds something, on the caller's thread, or at once if it is cancelled already. A write
/// always ends at once: what the socket does not take is kept, and <see cref="SendUnsent"/> sends it.</summary>
internal sealed class SocketStream(Socket socket) : Stream, IValueTaskSource<int>
{
    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte> _into;
    private bool _isReading;
    private bool _isReadable = true;
    private byte[] _unsent = [];
    private int _unsentFrom;
    private int _unsentTo;

    public override bool CanRead => true;
    public override bool CanWrite => true;
    public override bool CanSeek => false;
    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>The last read left room, and so nothing behind it.</summary>
    public bool IsEmptied { get; private set; }

    /// <summary>There may be something to read.</summary>
    public void OnReadable()
    {
        _isReadable = true;
        if (!_isReading)
            return;
        try
        {
            if (!TryRead(_into.Span, out var count))
                return;
            _isReading = false;
            _read.SetResult(count);
        }
        catch (SocketException broken)
        {
            _isReading = false;
            _read.SetException(broken);
        }
    }

    /// <summary>Sends what is left; WouldBlock when the socket does not take all of it.</summary>
    public SocketError SendUnsent()
    {
        while (_unsentFrom < _unsentTo)
        {
            var count = socket.Send(_unsent.AsSpan(_unsentFrom.._unsentTo), SocketFlags.None, out var error);
            if (error != SocketError.Success)
                return error;
            _unsentFrom += count;
        }
        GiveBack();
        return SocketError.Success;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (TryRead(buffer.Span, out var count))
            return ValueTask.FromResult(count);
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<int>(cancellationToken);
        _into = buffer;
        _read.Reset();
        _isReading = true;
        return new ValueTask<int>(this, _read.Version);
    }

    public override ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var rest = buffer.Span;
        while (_unsentTo == 0 && !rest.IsEmpty)
        {
            var count = socket.Send(rest, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
                break;
            if (error != SocketError.Success)
                return ValueTask.FromException(new SocketException((int)error));
            rest = rest[count..];
        }
        Keep(rest);
        return ValueTask.CompletedTask;
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
        // Whoever has the session sends, when the socket has room.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();

    int IValueTaskSource<int>.GetResult(short token) => _read.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _read.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _read.OnCompleted(continuation, state, token, flags);

    protected override void Dispose(bool disposing)
    {
        GiveBack();
        base.Dispose(disposing);
    }

    /// <summary>False: nothing there. An empty read only asks whether there is something.</summary>
    private bool TryRead(Span<byte> into, out int count)
    {
        count = 0;
        if (!_isReadable || into.IsEmpty)
            return _isReadable;
        count = socket.Receive(into, SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
            return _isReadable = false;
        IsEmptied = count < into.Length;
        return error == SocketError.Success ? true : throw new SocketException((int)error);
    }

    private void Keep(ReadOnlySpan<byte> rest)
    {
        if (rest.IsEmpty)
            return;
        if (_unsent.Length - _unsentTo < rest.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(_unsentTo - _unsentFrom + rest.Length);
            _unsent.AsSpan(_unsentFrom.._unsentTo).CopyTo(larger);
            var kept = _unsentTo - _unsentFrom;
            GiveBack();
            (_unsent, _unsentTo) = (larger, kept);
        }
        rest.CopyTo(_unsent.AsSpan(_unsentTo));
        _unsentTo += rest.Length;
    }

    private void GiveBack()
    {
        if (_unsent.Length > 0)
            ArrayPool<byte>.Shared.Return(_unsent);
        _unsent = [];
        _unsentFrom = _unsentTo = 0;
    }
}
