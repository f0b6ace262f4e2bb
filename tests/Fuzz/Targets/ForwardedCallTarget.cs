using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Fuzz.Targets;

/// <summary>A request that another node has forwarded, followed by a reply.</summary>
internal sealed class ForwardedCallTarget : IFuzzTarget
{
    private readonly ClientRequest _request = new(DetachedOwner.Instance);

    public string Name => "forwarded-call";

    public IReadOnlyList<byte[]> Corpus { get; } = [Encode(isWrite: false), Encode(isWrite: true)];

    public void Seal(byte[] input)
    {
        // The frame around it has the checksum.
    }

    public bool Read(byte[] input)
    {
        var message = new MessageReader(input);
        CallCodec.ReadRequest(ref message, _request, new RespArguments());
        CallCodec.ReadReply(ref message, _request, ShardMap.Empty);
        return !message.HasMore;
    }

    public bool IsRefusal(Exception error) => error is PeerProtocolException;

    private static byte[] Encode(bool isWrite)
    {
        var request = new ClientRequest(DetachedOwner.Instance) { IsWrite = isWrite, Ticket = new(~0UL, 1, 2, 1) };
        request.Arguments.Add(isWrite ? "incr"u8 : "get"u8);
        request.Arguments.Add("key"u8);
        request.Reply.WriteOk();
        var message = new FrameBuffer();
        CallCodec.WriteRequest(message, request, isWrite ? request.Arguments.List : default);
        CallCodec.WriteReply(message, request);
        return message.Written.ToArray();
    }
}
