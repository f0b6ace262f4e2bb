using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace ShardStore.Node.Network.Transport;

/// <summary>One stream of <see cref="PeerStreams"/>. What is on the way is bounded by a window in each direction.
/// </summary>
public sealed class PeerStream : ConnectionContext
{
    private const int WindowBytes = 512 * 1024;
    private const int PartBytesMax = 64 * 1024;

    /// <summary>DotNext writes in pieces as large as the first piece of memory that it is given.</summary>
    private const int SegmentBytes = 32 * 1024;

    /// <summary>Readers continue on the writer's thread, which is never an event loop. Waking another thread would cost
    /// more than a heartbeat does.</summary>
    private static readonly PipeOptions s_pipes = new(
        readerScheduler: PipeScheduler.Inline,
        pauseWriterThreshold: 2 * SegmentBytes, resumeWriterThreshold: SegmentBytes, minimumSegmentSize: SegmentBytes,
        useSynchronizationContext: false);

    private readonly PeerStreams _streams;
    private readonly PeerStreams.Key _key;
    private readonly Pipe _received = new(s_pipes);
    private readonly Pipe _sending = new(s_pipes);
    private readonly Channel<byte[]> _arrived = Channel.CreateUnbounded<byte[]>(
        new UnboundedChannelOptions { SingleReader = true });
    private readonly SemaphoreSlim _hasRoom = new(0);
    private readonly CancellationTokenSource _closed = new();
    private long _room = WindowBytes;
    private long _unread;
    private long _askedAtMs;
    private int _isOver;

    internal PeerStream(PeerStreams streams, PeerStreams.Key key)
    {
        (_streams, _key) = (streams, key);
        ConnectionId = $"{key.Node}/{key.Number:x}";
        Transport = new Ends(_received.Reader, _sending.Writer);
        ConnectionClosed = _closed.Token;
    }

    public int Node => _key.Node;

    /// <summary>For how long nothing has come back for what was sent; null: the other node spoke last.</summary>
    public long? UnansweredMs =>
        Volatile.Read(ref _askedAtMs) is not 0 and var atMs ? Environment.TickCount64 - atMs : null;

    /// <summary>For a side that only listens. Its acknowledgments may be the only frames that carry its load samples to
    /// the other node, which considers it down without them.</summary>
    public bool AcknowledgesEveryPart { get; set; }

    /// <summary>Bytes have arrived. On the thread that reads the connection.</summary>
    public event Action? Heard;

    public override string ConnectionId { get; set; }
    public override IFeatureCollection Features { get; } = new FeatureCollection();
    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();
    public override IDuplexPipe Transport { get; set; }

    public override void Abort(ConnectionAbortedException abortReason) => End(tellPeer: true);

    public override void Abort() => End(tellPeer: true);

    public override ValueTask DisposeAsync()
    {
        Abort();
        return base.DisposeAsync();
    }

    internal void Start()
    {
        _ = SendAsync();
        _ = ReceiveAsync();
    }

    internal void OnPart(PeerStreams.Kind kind, ReadOnlySpan<byte> body)
    {
        switch (kind)
        {
            case PeerStreams.Kind.Bytes:
                if (Interlocked.Add(ref _unread, body.Length) > WindowBytes)
                    throw new PeerProtocolException($"more than {WindowBytes} bytes of a stream are in flight");
                Volatile.Write(ref _askedAtMs, 0);
                Heard?.Invoke();
                _arrived.Writer.TryWrite(body.ToArray());
                break;
            case PeerStreams.Kind.Taken when body.Length == sizeof(int):
                var taken = BinaryPrimitives.ReadInt32LittleEndian(body);
                if (taken < 0 || taken > WindowBytes - Interlocked.Read(ref _room))
                    throw new PeerProtocolException($"{taken} stream bytes were acknowledged, more than were sent");
                Interlocked.Add(ref _room, taken);
                _hasRoom.Release();
                break;
            case PeerStreams.Kind.End:
                End(tellPeer: false);
                break;
            default:
                throw new PeerProtocolException($"unknown stream part {(byte)kind} with {body.Length} bytes");
        }
    }

    private async Task SendAsync()
    {
        try
        {
            while (true)
            {
                var read = await ReadUnsentAsync().ConfigureAwait(false);
                var rest = read.Buffer;
                while (!rest.IsEmpty)
                {
                    while (Interlocked.Read(ref _room) <= 0)
                        await _hasRoom.WaitAsync(_closed.Token).ConfigureAwait(false);
                    rest = SendPart(rest);
                }
                _sending.Reader.AdvanceTo(read.Buffer.End);
                if (read.IsCompleted)
                    break;
            }
            Abort();
        }
        catch (Exception ended) when (ended is OperationCanceledException or ConnectionAbortedException)
        {
            Abort();
        }
        await _sending.Reader.CompleteAsync(new ConnectionAbortedException($"the stream with node {Node} ended"))
            .ConfigureAwait(false);
    }

    private async Task ReceiveAsync()
    {
        var taken = new byte[sizeof(int)];
        var unacknowledged = 0;
        try
        {
            await foreach (var bytes in _arrived.Reader.ReadAllAsync(_closed.Token).ConfigureAwait(false))
            {
                var flushed = await DeliverAsync(bytes).ConfigureAwait(false);
                if (flushed.IsCompleted)
                    break;
                Interlocked.Add(ref _unread, -bytes.Length);
                // Acknowledging each heartbeat would double an idle cluster's traffic.
                unacknowledged += bytes.Length;
                if (unacknowledged < PartBytesMax && !AcknowledgesEveryPart)
                    continue;
                BinaryPrimitives.WriteInt32LittleEndian(taken, unacknowledged);
                _streams.Send(_key, PeerStreams.Kind.Taken, taken);
                unacknowledged = 0;
            }
        }
        catch (OperationCanceledException)
        {
            Abort();
        }
        await _received.Writer.CompleteAsync(new ConnectionResetException($"the stream with node {Node} ended"))
            .ConfigureAwait(false);
    }

    // With these three inlined, optimizing the loops above takes a small container's quota for a third of a second.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ValueTask<ReadResult> ReadUnsentAsync() => _sending.Reader.ReadAsync(_closed.Token);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ValueTask<FlushResult> DeliverAsync(byte[] bytes) => _received.Writer.WriteAsync(bytes, _closed.Token);

    /// <summary>Returns what is left.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ReadOnlySequence<byte> SendPart(ReadOnlySequence<byte> unsent)
    {
        var part = unsent.Slice(0, Math.Min(Math.Min(Interlocked.Read(ref _room), PartBytesMax), unsent.Length));
        Interlocked.Add(ref _room, -part.Length);
        Interlocked.CompareExchange(ref _askedAtMs, Environment.TickCount64, 0);
        return _streams.Send(_key, PeerStreams.Kind.Bytes, part.ToArray()) ? unsent.Slice(part.End)
            : throw new ConnectionAbortedException($"node {Node} cannot be reached");
    }

    private void End(bool tellPeer)
    {
        if (Interlocked.Exchange(ref _isOver, 1) != 0)
            return;
        _streams.Forget(_key);
        if (tellPeer)
            _streams.Send(_key, PeerStreams.Kind.End, []);
        _arrived.Writer.TryComplete();
        // Not on this thread, which may be that of a loop.
        _ = _closed.CancelAsync();
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
