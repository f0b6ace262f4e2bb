using System.Buffers.Binary;
using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;

namespace ShardStore.Node.Network.Transport;

/// <summary>Streams of bytes in both directions between two nodes, over the one connection that they have, in frames
/// that count as consensus. They end with it. Thread-safe.
/// <code>kind:1 opener:1 number:8 [what a kind says]</code>
/// The opener byte is 1 where the sender has opened the stream.</summary>
public sealed class PeerStreams(PeerStreams.Sender send)
{
    /// <summary>Sends to a node, in order, or returns false when it is away.</summary>
    public delegate bool Sender(int toNode, ReadOnlySpan<byte> bytes);

    /// <summary>Bulk channel of the streams.</summary>
    public const ulong Channel = 16;
    internal const int HeadBytes = 10;

    /// <summary>Far more than all nodes of a cluster need at a time.</summary>
    private const int StreamsMax = 4_096;
    private readonly ConcurrentDictionary<Key, PeerStream> _streams = new();
    private readonly ConcurrentDictionary<PeerService, Action<PeerStream>> _services = new();

    // A peer may still send for a stream of this node's last process.
    private long _lastNumber = Random.Shared.NextInt64(1L << 62);

    internal enum Kind : byte
    {
        /// <summary>Followed by the <see cref="PeerService"/>.</summary>
        Open = 1,
        Bytes = 2,
        /// <summary>Followed by how many bytes the receiver has room for again.</summary>
        Taken = 3,
        End = 4,
    }

    /// <summary>Who takes the streams that peers open for a service. Without anyone they end at once.</summary>
    public void Serve(PeerService service, Action<PeerStream> accept) => _services[service] = accept;

    public void StopServing(PeerService service) => _services.TryRemove(service, out _);

    /// <exception cref="ConnectionAbortedException">The node cannot be reached now.</exception>
    public PeerStream Open(int node, PeerService service)
    {
        var key = new Key(node, IsOpener: true, Interlocked.Increment(ref _lastNumber));
        var stream = new PeerStream(this, key);
        _streams[key] = stream;
        if (!Send(key, Kind.Open, [(byte)service]))
        {
            stream.Abort();
            throw new ConnectionAbortedException($"node {node} cannot be reached");
        }
        stream.Start();
        return stream;
    }

    /// <summary>What came from a peer: by one thread at a time for each.</summary>
    public void OnBytes(int fromNode, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeadBytes)
            throw new PeerProtocolException($"a stream part has {bytes.Length} bytes; the minimum is {HeadBytes}");
        var kind = (Kind)bytes[0];
        var body = bytes[HeadBytes..];
        var key = new Key(fromNode, IsOpener: bytes[1] == 0, BinaryPrimitives.ReadInt64LittleEndian(bytes[2..]));
        if (kind == Kind.Open && body.Length == 1 && !key.IsOpener)
            Accept(key, (PeerService)body[0]);
        else if (_streams.TryGetValue(key, out var stream))
            stream.OnPart(kind, body);
        else if (kind == Kind.Bytes)
            Send(key, Kind.End, []);
    }

    public void OnPeerDown(int node)
    {
        foreach (var (key, stream) in _streams)
        {
            if (key.Node == node)
                stream.Abort();
        }
    }

    internal bool Send(Key key, Kind kind, ReadOnlySpan<byte> body)
    {
        var part = new byte[HeadBytes + body.Length].AsSpan();
        (part[0], part[1]) = ((byte)kind, key.IsOpener ? (byte)1 : (byte)0);
        BinaryPrimitives.WriteInt64LittleEndian(part[2..], key.Number);
        body.CopyTo(part[HeadBytes..]);
        return send(key.Node, part);
    }

    internal void Forget(Key key) => _streams.TryRemove(key, out _);

    private void Accept(Key key, PeerService service)
    {
        if (!_services.TryGetValue(service, out var accept) || _streams.Count >= StreamsMax)
        {
            Send(key, Kind.End, []);
            return;
        }
        var stream = new PeerStream(this, key);
        _streams[key] = stream;
        stream.Start();
        accept(stream);
    }

    internal readonly record struct Key(int Node, bool IsOpener, long Number);
}

/// <summary>What a stream between nodes is for. On the wire: never renumber.</summary>
public enum PeerService : byte
{
    /// <summary>The votes and the log of those who decide on the cluster's own state.</summary>
    Order = 1,
    /// <summary>What was decided, for those who have no vote or were away.</summary>
    Decisions = 2,
}
