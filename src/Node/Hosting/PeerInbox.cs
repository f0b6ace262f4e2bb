using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Hosting;

/// <summary>Carries what peers send from the transport's threads to the loop that it is for, and their utilization to
/// the telemetry.</summary>
public sealed class PeerInbox(IReadOnlyList<Mailbox> mailboxes, ClusterTelemetry telemetry, ClusterClock clock)
    : IPeerReceiver
{
    private NodeCore? _core;

    /// <summary>Receives what other nodes publish; null in a node without clients.</summary>
    public PublishRelay? Relay { get; set; }

    /// <inheritdoc cref="UtilizationFeed.SampleClock"/>
    public IClock SampleClock { get; init; } = clock;

    /// <summary>Null: this node's cluster needs none.</summary>
    public PeerStreams? Streams { get; init; }

    /// <summary>The transport exists before the node's core; nothing arrives until it is started.</summary>
    public void Attach(NodeCore core) => _core = core;

    public void OnMessages(int fromNode, ReadOnlySpan<GroupMessage> messages)
    {
        foreach (var item in messages)
            MailboxOf(item.Group).Post(new PeerMessage(fromNode, item.Group, item.Message));
    }

    public void OnUtilization(int fromNode, ReadOnlySpan<byte> block)
    {
        var nowMs = SampleClock.MonotonicMicros / 1000;
        while (UtilizationBlock.TryDecode(block, out var decoded, out var consumed, out _))
        {
            telemetry.Accept(decoded!, direct: decoded!.Node.Node == fromNode, nowMs);
            block = block[consumed..];
        }
        if (ClockBlock.TryRead(block, out var reading))
            clock.Hear(fromNode, reading);
    }

    public void OnBulk(int fromNode, ulong channel, ReadOnlySpan<byte> bytes)
    {
        if (channel == PeerMessenger.Channel)
        {
            _core!.Messenger.OnBulk(fromNode, bytes);
            return;
        }
        if (channel == SnapshotMessages.Channel)
        {
            var message = new PooledBytes(bytes);
            if (SnapshotMessages.TryReadHead(message.Memory, out _, out var key, out _))
                MailboxOf(key.Group).Post(() => _core!.Hosts.Of(key.Group).Snapshots.OnBulk(fromNode, message));
            return;
        }
        if (channel == PublishedCodec.BulkChannel)
        {
            Relay?.OnBulk(fromNode, bytes);
            return;
        }
        if (channel == PeerStreams.Channel)
        {
            Streams?.OnBytes(fromNode, bytes);
            return;
        }
        var copy = bytes.ToArray();
        mailboxes[0].Post(() => _core!.Questions.OnBulk(fromNode, channel, copy));
    }

    /// <summary>For leases, elections and transfers that is no event: they have their own deadlines, and a connection
    /// that comes back within them changes nothing. Followers notice it at a tick, which any work item brings forward.
    /// </summary>
    public void OnPeerDown(int node)
    {
        Streams?.OnPeerDown(node);
        Relay?.OnPeerDown(node);
        _core?.Messenger.OnPeerDown(node);
        foreach (var mailbox in mailboxes)
            mailbox.Post(static () => { });
    }

    private Mailbox MailboxOf(ulong group) => mailboxes[_core!.Hosts.Spread.LoopOf(group)];
}
