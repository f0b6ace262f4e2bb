using ShardStore.Node.Network.Transport;
using ShardStore.Raft;

namespace ShardStore.Node.Tests.Transport;

/// <summary>Nodes 1 and 3 are connected only to node 2. The test decides when frames arrive.</summary>
public sealed class PeerRouterTests
{
    private const ulong Channel = 4;

    private readonly Queue<(int From, int To, ulong Channel, byte[] Bytes)> _frames = new();
    private readonly Dictionary<int, End> _nodes;
    private PeerRecord _recordOfThird = new("disk-3", IsRemoved: false);
    private bool _isCut = true;
    private long _nowMicros;

    public PeerRouterTests() => _nodes = Enumerable.Range(1, 3).ToDictionary(node => node, node => new End(this, node));

    private RoutedTransport Sender => _nodes[1].Transport;

    private RecordingReceiver Receiver => _nodes[3].Receiver;

    [Fact]
    public void Messages_of_any_size_leave_at_the_flush_together_with_the_load_sample()
    {
        Pass(seconds: 4);
        LogEntry[] entries = [new(new LogIndex(1), new Term(1), EntryKind.Command, new byte[2 << 20])];
        Sender.Send(3, 7, TestMessages.Heartbeat(1) with { Entries = entries });
        Sender.Send(3, 7, TestMessages.Heartbeat(2));
        Assert.Empty(_frames);
        _nodes[1].Samples.Blocks.Enqueue([9]);
        Sender.Flush();
        Deliver();
        Assert.Equal([(1, 1UL), (1, 2UL)], Receiver.Messages.Select(each => (each.From, each.Message.Message.Context)));
        Assert.Equal(2 << 20, Receiver.Messages.First().Message.Message.Entries![0].Payload.Length);
        Assert.Equal(1, Assert.Single(Receiver.Blocks).From);
    }

    [Fact]
    public void A_lost_packet_ends_the_tunnel_at_both_ends_before_anything_later_arrives()
    {
        Pass(seconds: 4);
        Assert.True(Sender.SendBulk(3, Channel, new byte[1]) && Sender.SendBulk(3, Channel, new byte[2]));
        _frames.Dequeue();
        Deliver();
        Assert.Equal((1, 3), (Assert.Single(Receiver.Down), Assert.Single(_nodes[1].Receiver.Down)));
        Pass(seconds: 2);
        Assert.True(Sender.SendBulk(3, Channel, new byte[4]));
        Deliver();
        Assert.Equal(4, Receiver.BulkBytes);
    }

    [Fact]
    public void A_checkpoint_waits_for_acknowledgments_and_leaves_room_for_requests()
    {
        Pass(seconds: 4);
        var chunk = new byte[1 << 20];
        Assert.Equal(3, Enumerable.Range(0, 10).Count(_ => Sender.SendBulk(3, LinkTraffic.CopyChannel, chunk)));
        Assert.True(Sender.SendBulk(3, PeerMessenger.Channel, chunk));
        Deliver();
        Assert.True(Sender.SendBulk(3, LinkTraffic.CopyChannel, chunk));
    }

    [Theory]
    [InlineData("another disk", false)]
    [InlineData("disk-3", true)]
    public void A_node_that_the_handshake_would_reject_gets_no_tunnel(string diskId, bool isRemoved)
    {
        _recordOfThird = new PeerRecord(diskId, isRemoved);
        Pass(seconds: 10);
        Assert.False(Sender.SendBulk(3, Channel, new byte[1]));
        Assert.Null(_nodes[3].Router.TunnelTo(1));
    }

    [Fact]
    public void The_direct_connection_takes_over_only_when_it_has_stopped_breaking()
    {
        Pass(seconds: 4);
        _isCut = false;
        for (var breaks = 0; breaks < 4; breaks++)
        {
            Pass(seconds: 2);
            _nodes[1].Router.OnPeerDown(3);
            _nodes[3].Router.OnPeerDown(1);
        }
        Assert.Empty(Receiver.Down);
        Assert.Equal(3, Assert.Single(_nodes[1].Router.RelayedPeers));
        Pass(seconds: 4);
        Assert.Single(Receiver.Down);
        Assert.Empty(_nodes[1].Router.RelayedPeers);
    }

    private void Pass(int seconds)
    {
        for (var tick = 0; tick < 4 * seconds; tick++)
        {
            _nowMicros += 250_000;
            foreach (var node in _nodes.Values)
                node.Router.Tick(_nowMicros, () => [.. _nodes.Keys]);
            Deliver();
        }
    }

    private void Deliver()
    {
        while (_frames.TryDequeue(out var frame))
            _nodes[frame.To].Router.OnBulk(frame.From, frame.Channel, frame.Bytes);
    }

    private sealed class End : IPeerTransport
    {
        private readonly PeerRouterTests _test;
        private readonly int _self;

        public End(PeerRouterTests test, int self)
        {
            (_test, _self) = (test, self);
            var options = new RouterOptions(self, $"disk-{self}", ElectionMs: 1000, Seed: self)
            {
                RecordOf = node => (self, node) == (1, 3) ? test._recordOfThird : null,
            };
            Router = new PeerRouter(options, Receiver, Samples);
            Router.Attach(this);
            Transport = new RoutedTransport(Router, this);
        }

        public RecordingReceiver Receiver { get; } = new();
        public QueuedUtilization Samples { get; } = new();
        public PeerRouter Router { get; }
        public RoutedTransport Transport { get; }

        public void Send(int toNode, ulong group, in Message message) => Assert.Fail("the message was not relayed");

        public bool SendBulk(int toNode, ulong channel, ReadOnlyMemory<byte> bytes)
        {
            if (Reaches(toNode))
                _test._frames.Enqueue((_self, toNode, channel, bytes.ToArray()));
            return Reaches(toNode);
        }

        public void Flush()
        {
        }

        public PeerLink? Link(int node) => new PeerLink(Reaches(node), 0, 0, 0);

        private bool Reaches(int node) => !_test._isCut || _self == 2 || node == 2;
    }
}
