using ShardStore.Engine;

namespace ShardStore.Node.Channels;

/// <summary>Publishes the keyspace notifications of the shards that this node leads to its own subscribers, as Redis
/// does, and counts expired keys. Thread-safe.</summary>
public sealed class KeyEvents : IKeyEvents
{
    private long _expiredCount;
    private int _kinds;

    /// <summary>Of the node: who listens to them, and to all else.</summary>
    public ChannelBoard Channels { get; } = new();

    /// <summary>Wakes the node's blocked clients.</summary>
    public IKeyWatcher? Watcher { get; set; }

    /// <summary>notify-keyspace-events.</summary>
    public KeyEventKinds Kinds
    {
        get => (KeyEventKinds)Volatile.Read(ref _kinds);
        set => Volatile.Write(ref _kinds, (int)value);
    }

    /// <summary>Keys deleted because their time was over.</summary>
    public long ExpiredCount => Interlocked.Read(ref _expiredCount);

    public bool Wants(KeyEventKinds kinds) =>
        (Kinds & kinds) != 0 && (Kinds & (KeyEventKinds.ByKey | KeyEventKinds.ByEvent)) != 0 && !Channels.IsEmpty;

    public void Notify(KeyEventKinds kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if (!Wants(kind))
            return;
        if (Kinds.HasFlag(KeyEventKinds.ByKey))
            Channels.Publish(ChannelKind.Plain, [.. "__keyspace@0__:"u8, .. key], name);
        if (Kinds.HasFlag(KeyEventKinds.ByEvent))
            Channels.Publish(ChannelKind.Plain, [.. "__keyevent@0__:"u8, .. name], key);
    }

    public void NotifyExpired(ReadOnlySpan<byte> key)
    {
        Interlocked.Increment(ref _expiredCount);
        Notify(KeyEventKinds.Expired, "expired"u8, key);
    }

    internal void Reset() => Interlocked.Exchange(ref _expiredCount, 0);
}
