using System.Buffers.Text;
using System.Text;
using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Channels;

/// <summary>Publishes the keyspace notifications of the shards that this node leads to its own subscribers, as Redis
/// does, and to those on the standalone ports of other nodes. It also counts expired keys. Thread-safe.</summary>
public sealed class KeyEvents : IKeyEvents
{
    private long _expiredCount;
    private int _kinds;

    /// <summary>Of the node: who listens to them, and to all else.</summary>
    public ChannelBoard Channels { get; } = new();

    /// <summary>The other nodes that have subscribers on their standalone port.</summary>
    public int[] SubscribedNodes { get; set; } = [];

    public PublishRelay? Relay { get; set; }

    public IKeyWatcher? Watcher { get; set; }

    public IKeyUsage? Usage { get; set; }

    internal IEventGate? Gate { get; set; }

    /// <summary>notify-keyspace-events.</summary>
    public KeyEventKinds Kinds
    {
        get => (KeyEventKinds)Volatile.Read(ref _kinds);
        set => Volatile.Write(ref _kinds, (int)value);
    }

    /// <summary>Keys deleted because their time was over.</summary>
    public long ExpiredCount => Interlocked.Read(ref _expiredCount);

    public bool Wants(KeyEventKinds kinds) =>
        (Kinds & kinds) != 0 && (Kinds & (KeyEventKinds.ByKey | KeyEventKinds.ByEvent)) != 0
        && (!Channels.IsEmpty || SubscribedNodes.Length > 0);

    public void Notify(int database, KeyEventKinds kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if (!Wants(kind))
            return;
        if (Gate?.Delays(key) == true)
            PublishLater(database, name.ToArray(), key.ToArray());
        else
            Publish(database, name, key);
    }

    public void NotifyExpired(int database, ReadOnlySpan<byte> key)
    {
        Interlocked.Increment(ref _expiredCount);
        Notify(database, KeyEventKinds.Expired, "expired"u8, key);
    }

    /// <summary>The database whose notifications a channel carries, or null for any other channel.</summary>
    internal static int? DatabaseOf(ReadOnlySpan<byte> channel) =>
        (channel.StartsWith("__keyspace@"u8) || channel.StartsWith("__keyevent@"u8))
        && Utf8Parser.TryParse(channel["__keyspace@"u8.Length..], out int database, out _)
        && database is >= 0 and < Databases.CountMax ? database : null;

    internal void Reset() => Interlocked.Exchange(ref _expiredCount, 0);

    private void PublishLater(int database, byte[] name, byte[] key) =>
        Gate!.SendLater(key, () => Publish(database, name, key));

    private void Publish(int database, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if (Kinds.HasFlag(KeyEventKinds.ByKey))
            Publish([.. Encoding.ASCII.GetBytes($"__keyspace@{database}__:"), .. key], name);
        if (Kinds.HasFlag(KeyEventKinds.ByEvent))
            Publish([.. Encoding.ASCII.GetBytes($"__keyevent@{database}__:"), .. name], key);
    }

    private void Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        Channels.Publish(ChannelKind.Plain, channel, message);
        if (SubscribedNodes is { Length: > 0 } nodes)
            Relay?.Publish(nodes, ChannelKind.RemoteEvent, channel, message);
    }
}

/// <summary>Delays the notifications of changes that clients must not see yet.</summary>
internal interface IEventGate
{
    bool Delays(ReadOnlySpan<byte> key);

    void SendLater(ReadOnlySpan<byte> key, Action send);
}
