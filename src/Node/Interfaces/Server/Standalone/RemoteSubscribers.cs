using System.Collections.Concurrent;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Server.Standalone;

/// <summary>Counts the subscribers of other nodes for the standalone port. A null kind stands for patterns.
/// Thread-safe.
/// <code>is-complete (kind name count)*</code></summary>
internal sealed class RemoteSubscribers
{
    private static readonly ChannelKind?[] s_kinds = [null, ChannelKind.Plain, ChannelKind.Sharded];

    private readonly Lock _gate = new();
    private readonly ChannelBoard _own;
    private readonly PeerAnnouncer _announcer;
    private readonly ConcurrentDictionary<int, ConcurrentDictionary<string, int>[]> _countsByNode = new();

    public RemoteSubscribers(ChannelBoard own, IClusterView cluster, PeerMessenger messenger)
    {
        _own = own;
        _announcer = new(cluster, messenger, MessageTopic.Subscribers,
            message => Write(message, s_kinds.SelectMany(OwnNames, (kind, name) => (kind, name))));
        own.Changed += OnChanged;
        messenger.Handle(MessageTopic.Subscribers, OnMessage);
        messenger.Disconnected += node => _countsByNode.TryRemove(node, out _);
    }

    public IEnumerable<string> Names(ChannelKind? kind) => CountsOf(kind).SelectMany(static counts => counts.Keys);

    public int CountOf(ChannelKind kind, string name) => CountsOf(kind).Sum(counts => counts.GetValueOrDefault(name));

    /// <summary>How many times the other nodes would deliver a message.</summary>
    public int Reach(ChannelKind kind, ReadOnlySpan<byte> channel)
    {
        var reach = CountOf(kind, Encoding.Latin1.GetString(channel));
        foreach (var (pattern, count) in kind == ChannelKind.Plain ? CountsOf(null).SelectMany(each => each) : [])
            reach += Glob.IsMatch(Encoding.Latin1.GetBytes(pattern), channel) ? count : 0;
        return reach;
    }

    public void Tick()
    {
        lock (_gate)
            _announcer.Announce(writeChange: null);
    }

    private IEnumerable<ConcurrentDictionary<string, int>> CountsOf(ChannelKind? kind) =>
        _countsByNode.Select(node => node.Value[(int)(kind ?? 0)]);

    /// <summary>The counts are read under the lock, so the last message has the latest ones.</summary>
    private void OnChanged(ChannelKind? kind, string name)
    {
        lock (_gate)
            _announcer.Announce(message => Write(message, [(kind, name)]));
    }

    private IEnumerable<string> OwnNames(ChannelKind? kind) => kind is null ? _own.Patterns : _own.Names(kind.Value);

    private void Write(FrameBuffer message, IEnumerable<(ChannelKind? Kind, string Name)> names)
    {
        foreach (var (kind, name) in names)
        {
            message.WriteNumber((int)(kind ?? 0));
            message.WriteBytes(Encoding.Latin1.GetBytes(name));
            message.WriteNumber(kind is null ? _own.CountOfPattern(name) : _own.CountOf(kind.Value, name));
        }
    }

    private void OnMessage(int node, ReadOnlySpan<byte> bytes)
    {
        var message = new MessageReader(bytes);
        if (message.ReadInt(1) == 1 || !_countsByNode.TryGetValue(node, out var counts))
            counts = Array.ConvertAll(s_kinds, static _ => new ConcurrentDictionary<string, int>());
        while (message.HasMore)
        {
            var (kind, name) = (message.ReadInt(s_kinds.Length - 1), Encoding.Latin1.GetString(message.ReadBytes()));
            if (message.ReadInt() is > 0 and var count)
                counts[kind][name] = count;
            else
                counts[kind].TryRemove(name, out _);
        }
        _countsByNode[node] = counts;
    }
}
