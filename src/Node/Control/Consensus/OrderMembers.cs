using System.Net;
using DotNext.Buffers;
using DotNext.Buffers.Binary;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Who votes, on disk: node numbers. DotNext names members by endpoints; where nodes really are is the
/// business of the transport.</summary>
internal sealed class OrderMembers(string file) : PersistentClusterConfigurationStorage<EndPoint>(file)
{
    private const string Host = "node";

    public static EndPoint EndPointOf(int node) => new DnsEndPoint(Host, node);

    public static int NodeOf(EndPoint endPoint) => ((DnsEndPoint)endPoint).Port;

    protected override void Encode(EndPoint address, ref BufferWriterSlim<byte> output) =>
        output.WriteLittleEndian(NodeOf(address));

    protected override EndPoint Decode(ref SequenceReader reader) => EndPointOf(reader.ReadLittleEndian<int>());
}
