using System.Buffers;
using System.Collections.Concurrent;

namespace ShardStore.Node.Network.Transport;

/// <summary>What a message of the <see cref="PeerMessenger"/> is about. The values are sent to other nodes.</summary>
public enum MessageTopic : byte
{
    Tunnel = 0,
    ForwardedCalls = 1,
    ForwardedReplies = 2,
    KeyChanged = 3,
    AllKeysChanged = 4,
    Interest = 5,
    Eviction = 6,
    Monitor = 7,
    KeysRead = 8,
    Subscribers = 9,
    AwaitedKeys = 10,
    KeyChangedBy = 11,
    ReadIndexRequests = 12,
    ReadIndexes = 13,
    GroupCommitted = 14,
    RepliesReleased = 15,
    ContendedSlots = 16,
    KeyUsage = 17,
    TermRequests = 20,
    Terms = 21,
}

/// <summary>Exchanges messages of any size with other nodes. They arrive in order, and are lost only together with the
/// connection. A message to this node itself is delivered during the call.
/// Thread-safe. A chunk consists of parts of messages: <code>(topic:varint left:varint length:varint bytes)*</code>
/// where "left" is the number of bytes of the message in later parts.</summary>
/// <param name="self">This node.</param>
/// <param name="transport">Must allow SendBulk from any thread.</param>
/// <param name="post">Runs an action soon on a loop.</param>
/// <param name="channel">The bulk channel of the chunks.</param>
public sealed class PeerMessenger(
    int self, IPeerTransport transport, Action<Action> post, ulong channel = PeerMessenger.Channel)
{
    /// <summary>The transport sends this channel after Raft's messages, but ahead of other bulk data.</summary>
    public const ulong Channel = 17;

    /// <summary>The same for the messenger of the <see cref="PeerRouter"/>.</summary>
    public const ulong TunnelChannel = 18;

    private const int PartBytesMax = 256 << 10;
    private const int BacklogBytesMax = 32 << 20;

    private readonly ConcurrentDictionary<int, Link> _links = new();
    private readonly Action<int, ReadOnlySpan<byte>>?[] _handlers = new Action<int, ReadOnlySpan<byte>>?[32];

    /// <summary>Messages to or from the node may have been lost.</summary>
    public event Action<int>? Disconnected;

    public int Self => self;

    internal static bool IsChannel(ulong number) => number is Channel or TunnelChannel;

    /// <summary>The handler receives the sender and the message, on the thread of that sender's connection.</summary>
    public void Handle(MessageTopic topic, Action<int, ReadOnlySpan<byte>> handler) => _handlers[(int)topic] = handler;

    public bool IsConnected(int node) => node == self || transport.Link(node) is { Connected: true };

    /// <summary>The network's own delay to the node, or 0 if it is not known.</summary>
    public long RoundTripMicros(int node) => transport.Link(node)?.MinRttMicros ?? 0;

    /// <summary>Callers bound the backlog: they must not start new work for a node while this is true.</summary>
    public bool IsBackedUp(int node) => Volatile.Read(ref LinkTo(node).BacklogBytes) > BacklogBytesMax;

    /// <summary>Changes whenever messages to or from the node may have been lost.</summary>
    public int EpochOf(int node) => Volatile.Read(ref LinkTo(node).Epoch);

    /// <summary>Copies the message, or drops it if the node is not connected. Unless it is urgent, it waits for the end
    /// of a loop's turn, so that it can share a chunk.</summary>
    public void Send(int node, MessageTopic topic, ReadOnlySpan<byte> message, bool isUrgent = true)
    {
        if (node == self)
        {
            _handlers[(int)topic]?.Invoke(self, message);
            return;
        }
        var link = LinkTo(node);
        lock (link.Gate)
        {
            if (!IsConnected(node))
            {
                link.Epoch++;
                return;
            }
            if (!isUrgent && link.Open.Length == 0)
                post(Flush);
            Append(link, topic, message);
            if (isUrgent)
                Flush(link);
        }
    }

    /// <summary>Must also be called regularly, to retry what the transport has refused.</summary>
    public void Flush()
    {
        foreach (var (_, link) in _links)
        {
            lock (link.Gate)
                Flush(link);
        }
    }

    /// <summary>Receives a chunk. One thread at a time for each node.</summary>
    public void OnBulk(int fromNode, ReadOnlySpan<byte> chunk)
    {
        var link = LinkTo(fromNode);
        for (var reader = new MessageReader(chunk); reader.HasMore;)
        {
            var (topic, left) = (reader.ReadInt(), reader.ReadInt());
            var message = reader.ReadBytes();
            if (left > 0 || link.Arriving is not null)
            {
                (link.Arriving ??= new ArrayBufferWriter<byte>(message.Length + left)).Write(message);
                if (left > 0)
                    continue;
                message = link.Arriving.WrittenSpan;
                link.Arriving = null;
            }
            if (topic < _handlers.Length)
                _handlers[topic]?.Invoke(fromNode, message);
        }
    }

    /// <summary>Must be called before the next connection to that node carries anything.</summary>
    public void OnPeerDown(int node)
    {
        var link = LinkTo(node);
        lock (link.Gate)
        {
            link.Epoch++;
            link.Open.Reset();
            link.Backlog.Clear();
            (link.BacklogBytes, link.Arriving) = (0, null);
        }
        Disconnected?.Invoke(node);
    }

    private void Append(Link link, MessageTopic topic, ReadOnlySpan<byte> message)
    {
        do
        {
            var part = message[..Math.Min(message.Length, PartBytesMax)];
            message = message[part.Length..];
            link.Open.WriteNumber((int)topic);
            link.Open.WriteNumber(message.Length);
            link.Open.WriteBytes(part);
            if (link.Open.Length >= PartBytesMax)
                Flush(link);
        }
        while (!message.IsEmpty);
    }

    private void Flush(Link link)
    {
        while (link.Backlog.TryPeek(out var chunk) && transport.SendBulk(link.Node, channel, chunk))
            link.BacklogBytes -= link.Backlog.Dequeue().Length;
        if (link.Open.Length == 0)
            return;
        if (link.Backlog.Count > 0 || !transport.SendBulk(link.Node, channel, link.Open.Memory))
        {
            link.Backlog.Enqueue(link.Open.Memory.ToArray());
            link.BacklogBytes += link.Open.Length;
        }
        link.Open.Reset();
    }

    private Link LinkTo(int node) => _links.GetOrAdd(node, static node => new Link(node));

    private sealed class Link(int node)
    {
        public int Epoch;
        public long BacklogBytes;

        public int Node => node;
        public Lock Gate { get; } = new();
        public FrameBuffer Open { get; } = new();
        public Queue<byte[]> Backlog { get; } = new();
        public ArrayBufferWriter<byte>? Arriving { get; set; }
    }
}
