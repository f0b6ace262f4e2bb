namespace ShardStore.Node.Network.Transport;

/// <summary>Bytes of frames by their purpose, without the headers of TCP and TLS.</summary>
/// <param name="Replication">The Raft messages of the shards.</param>
/// <param name="Forwarding">Forwarded requests, their replies, and the read indexes that replace them.</param>
/// <param name="Copies">The checkpoints that moves and repairs send.</param>
/// <param name="Other">The cluster metadata, published messages, questions and acknowledgments.</param>
public readonly record struct LinkTraffic(long Replication = 0, long Forwarding = 0, long Copies = 0, long Other = 0)
{
    /// <summary>The bulk channel of checkpoints.</summary>
    public const ulong CopyChannel = 1;

    public static LinkTraffic OfChannel(ulong channel, int bytes) => channel switch
    {
        PeerMessenger.Channel => new(Forwarding: bytes),
        CopyChannel => new(Copies: bytes),
        _ => new(Other: bytes),
    };

    public static LinkTraffic Sum(IEnumerable<LinkTraffic> parts) =>
        parts.Aggregate(default(LinkTraffic), static (sum, part) => sum.Plus(part));

    public LinkTraffic Plus(in LinkTraffic more) =>
        new(Replication + more.Replication, Forwarding + more.Forwarding, Copies + more.Copies, Other + more.Other);

    /// <summary>Bytes per second since an earlier reading. The counters restart if the peer's address changes.
    /// </summary>
    public LinkTraffic RateSince(LinkTraffic before, long micros)
    {
        return new(
            Rate(Replication - before.Replication), Rate(Forwarding - before.Forwarding), Rate(Copies - before.Copies),
            Rate(Other - before.Other));

        long Rate(long bytes) => (long)(Math.Max(0, bytes) * 1e6 / Math.Max(1, micros));
    }

    /// <summary>With the names that the metrics use.</summary>
    public (string Purpose, long Bytes)[] ByPurpose() =>
        [("replication", Replication), ("forwarding", Forwarding), ("copies", Copies), ("other", Other)];
}
