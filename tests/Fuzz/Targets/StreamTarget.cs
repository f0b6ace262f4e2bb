using System.Buffers.Binary;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Fuzz.Targets;

/// <summary>Parts of the streams between nodes, of which one is open.</summary>
internal sealed class StreamTarget : IFuzzTarget
{
    private const int Peer = 2;
    private const long Number = 7;

    private static readonly byte[] s_open = Part(PeerStreams.Kind.Open, [(byte)PeerService.Order]);

    public string Name => "stream";

    public IReadOnlyList<byte[]> Corpus { get; } =
    [
        s_open, Part(PeerStreams.Kind.Bytes, new byte[100]), Part(PeerStreams.Kind.Taken, new byte[sizeof(int)]),
        Part(PeerStreams.Kind.End, []),
    ];

    public void Seal(byte[] input)
    {
    }

    public bool Read(byte[] input)
    {
        var streams = new PeerStreams(static (_, _) => true);
        streams.Serve(PeerService.Order, static _ => { });
        streams.OnBytes(Peer, s_open);
        try
        {
            streams.OnBytes(Peer, input);
            return true;
        }
        finally
        {
            streams.OnPeerDown(Peer);
        }
    }

    public bool IsRefusal(Exception error) => error is PeerProtocolException;

    private static byte[] Part(PeerStreams.Kind kind, byte[] body)
    {
        var part = new byte[PeerStreams.HeadBytes + body.Length];
        (part[0], part[1]) = ((byte)kind, 1);
        BinaryPrimitives.WriteInt64LittleEndian(part.AsSpan(2), Number);
        body.CopyTo(part, PeerStreams.HeadBytes);
        return part;
    }
}
