using System.Text;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Channels;
using ShardStore.Raft;

namespace ShardStore.Node.Tests.Server;

/// <summary>Two relays on a link whose delivery, failures and time the test controls.</summary>
public sealed class PublishRelayTests
{
    private const int MessageBytes = 512 << 10;

    private readonly Side _sender = new(peer: 2);
    private readonly Side _receiver = new(peer: 1);
    private readonly Listener _news = new();
    private long _nowMs;

    public PublishRelayTests() => _receiver.Board.Subscribe(ChannelKind.Plain, "news", _news);

    [Theory]
    [InlineData("restarts", true)]
    [InlineData("stays away", true)]
    [InlineData("reconnects", false)]
    [InlineData("stops", false)]
    public async Task Subscribers_are_disconnected_if_a_node_may_have_lost_messages(string fate, bool isClosed)
    {
        (_sender.IsWatching, _receiver.IsWatching) = (true, true);
        Advance(100);
        if (fate == "stops")
            await _sender.Relay.StopAsync();
        Exchange();
        SetConnected(false);
        var later = new Listener();
        _receiver.Board.Subscribe(ChannelKind.Plain, "news", later);

        if (fate is "restarts" or "reconnects")
        {
            SetConnected(true);
            var sender = fate == "restarts" ? new Side(peer: 2) { IsWatching = true } : _sender;
            sender.Relay.Tick(1000 * (_nowMs + 100));
            sender.DeliverTo(_receiver);
            Assert.Equal(isClosed, _news.IsClosed);
        }
        Advance(PublishOutbox.RetentionMs + 100);

        Assert.Equal((isClosed, false), (_news.IsClosed, later.IsClosed));
    }

    [Fact]
    public void A_publisher_is_paused_until_the_other_node_catches_up_and_nothing_is_lost()
    {
        var count = PublishUntilPaused();
        Assert.Equal(PublishOutbox.BytesTarget / MessageBytes, count);
        var isResumed = false;
        _sender.Relay.WhenReady(() => isResumed = true);
        Advance(PublishOutbox.PauseMsMax - 100);
        Assert.False(isResumed);
        Exchange();
        Assert.True(isResumed);
        Assert.Equal(Enumerable.Range(0, count), _news.Numbers);
        Assert.Equal(0, _sender.Relay.DroppedCount);
    }

    [Fact]
    public void After_a_broken_connection_every_message_arrives_once_and_in_order()
    {
        Publish("news", 0);
        Advance(10);
        _sender.DeliverTo(_receiver);
        Publish("news", 1);
        Advance(10);
        SetConnected(false);
        Publish("news", 2);
        Advance(1_000);
        SetConnected(true);
        Exchange();
        Assert.Equal([0, 1, 2], _news.Numbers);
        Advance(2 * PublishOutbox.RetentionMs);
        Assert.Equal((0, false), (_sender.Relay.DroppedCount, _news.IsClosed));
    }

    [Fact]
    public void A_silent_node_releases_publishers_and_later_disconnects_only_the_affected_subscribers()
    {
        var (pattern, other) = (new Listener(), new Listener());
        _receiver.Board.SubscribePattern("n*", pattern);
        _receiver.Board.Subscribe(ChannelKind.Plain, "other", other);
        SetConnected(false);
        var count = PublishUntilPaused();
        var isResumed = false;
        _sender.Relay.WhenReady(() => isResumed = true);
        Advance(PublishOutbox.PauseMsMax);
        Assert.True(isResumed);
        Assert.True(Publish("other", 7));
        Assert.Equal(count, _sender.Relay.DroppedCount);
        Assert.StartsWith($"Dropped {count} published messages because node-2", Assert.Single(_sender.Log.Lines));

        SetConnected(true);
        Exchange();
        Assert.Equal((true, true, false), (_news.IsClosed, pattern.IsClosed, other.IsClosed));
        Assert.Equal([7], other.Numbers);
        Assert.Equal(2, _receiver.Relay.ClosedCount);
    }

    [Fact]
    public void Messages_expire_and_a_loss_on_very_many_channels_disconnects_everybody()
    {
        SetConnected(false);
        for (var channel = 0; channel < 20_000; channel++)
            Publish($"channel-{channel}", channel);
        Advance(PublishOutbox.RetentionMs);
        Advance(PublishOutbox.RetentionMs);
        Assert.Equal(20_000, _sender.Relay.DroppedCount);
        SetConnected(true);
        Exchange();
        Assert.True(_news.IsClosed);
    }

    [Fact]
    public void A_message_larger_than_a_chunk_arrives_once_and_in_order_although_the_connection_breaks_within_it()
    {
        Publish("news", 0);
        Publish("news", 1, bytes: 5 << 20);
        Publish("news", 2);
        Advance(10);
        Assert.All(_sender.InFlight, chunk => Assert.InRange(chunk.Length, 1, TransportLimits.BulkChunkBytesMax));
        for (var i = 0; i < 4; i++)
            _receiver.Relay.OnBulk(1, _sender.InFlight.Dequeue());
        Assert.Equal([0], _news.Numbers);
        SetConnected(false);
        SetConnected(true);
        Exchange();
        Assert.Equal([0, 1, 2], _news.Numbers);
        Assert.Equal((0, false), (_sender.Relay.DroppedCount, _news.IsClosed));
    }

    [Fact]
    public void There_is_no_room_for_more_large_messages_until_the_other_node_has_received_the_earlier_ones()
    {
        const int bytes = 30 << 20;
        for (var i = 0; i < 3; i++)
        {
            Assert.True(_sender.Relay.HasRoomFor(bytes));
            _sender.Relay.Publish([2], ChannelKind.Plain, "other"u8, new byte[bytes]);
        }
        Assert.False(_sender.Relay.HasRoomFor(bytes));
        Publish("news", 7);
        Exchange();
        Assert.True(_sender.Relay.HasRoomFor(bytes));
        Assert.Equal([7], _news.Numbers);
        Assert.Equal(0, _sender.Relay.DroppedCount);
    }

    private bool Publish(string channel, int number, int bytes = 0) => _sender.Relay.Publish(
        [2], ChannelKind.Plain, Encoding.ASCII.GetBytes(channel), Encoding.ASCII.GetBytes($"{number}".PadLeft(bytes)));

    private int PublishUntilPaused()
    {
        var count = 0;
        while (Publish("news", count++, MessageBytes))
            Assert.InRange(count, 0, 1_000);
        return count;
    }

    private void Advance(long ms)
    {
        _nowMs += ms;
        _sender.Relay.Tick(_nowMs * 1000);
        _receiver.Relay.Tick(_nowMs * 1000);
    }

    private void Exchange()
    {
        Advance(10);
        _sender.DeliverTo(_receiver);
        Advance(10);
        _receiver.DeliverTo(_sender);
        Advance(10);
    }

    private void SetConnected(bool isConnected)
    {
        _sender.SetConnected(isConnected);
        _receiver.SetConnected(isConnected);
    }

    private sealed class Side : IPeerTransport
    {
        private readonly int _peer;
        private bool _isConnected = true;

        public Side(int peer)
        {
            _peer = peer;
            Relay = new PublishRelay(this, Board, run => run())
            {
                WatchedNodes = () => IsWatching ? [peer] : [],
                Logger = Log,
            };
        }

        public ChannelBoard Board { get; } = new();
        public RecordingLogger Log { get; } = new();
        public PublishRelay Relay { get; }
        public Queue<byte[]> InFlight { get; } = new();
        public bool IsWatching { get; set; }

        public void SetConnected(bool isConnected)
        {
            _isConnected = isConnected;
            InFlight.Clear();
            if (!isConnected)
                Relay.OnPeerDown(_peer);
        }

        public void DeliverTo(Side other)
        {
            while (InFlight.TryDequeue(out var chunk))
                other.Relay.OnBulk(other._peer, chunk);
        }

        public bool SendBulk(int toNode, ulong channel, ReadOnlyMemory<byte> bytes)
        {
            if (_isConnected)
                InFlight.Enqueue(bytes.ToArray());
            return _isConnected;
        }

        public PeerLink? Link(int node) => default(PeerLink) with { Connected = _isConnected };

        public void Send(int toNode, ulong group, in Message message) => throw new NotSupportedException();

        public void Flush() => throw new NotSupportedException();
    }

    private sealed class Listener : ISubscriber
    {
        public List<int> Numbers { get; } = [];
        public bool IsClosed { get; private set; }
        public int Protocol => 2;

        public void Push(byte[] message) => Numbers.Add(int.Parse(
            Encoding.ASCII.GetString(message).Split("\r\n")[^2], System.Globalization.CultureInfo.InvariantCulture));

        public bool TryDisconnect() => !IsClosed && (IsClosed = true);
    }
}
