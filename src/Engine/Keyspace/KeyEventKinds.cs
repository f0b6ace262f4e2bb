namespace ShardStore.Engine;

/// <summary>The event classes of notify-keyspace-events, with Redis's letters.</summary>
[Flags]
public enum KeyEventKinds
{
    None = 0,
    /// <summary>g: DEL, EXPIRE, RENAME and so on.</summary>
    Generic = 1 << 0,
    /// <summary>$</summary>
    String = 1 << 1,
    /// <summary>l, s, h, z, t, d</summary>
    List = 1 << 2,
    Set = 1 << 3,
    Hash = 1 << 4,
    SortedSet = 1 << 5,
    Stream = 1 << 6,
    Module = 1 << 7,
    /// <summary>x</summary>
    Expired = 1 << 8,
    /// <summary>e</summary>
    Evicted = 1 << 9,
    /// <summary>A</summary>
    All = (1 << 10) - 1,
    /// <summary>K: told on a channel of the key.</summary>
    ByKey = 1 << 10,
    /// <summary>E: told on a channel of the event.</summary>
    ByEvent = 1 << 11,
    /// <summary>m: a key that is read does not exist.</summary>
    Missed = 1 << 12,
    /// <summary>n: a key that is written did not exist.</summary>
    New = 1 << 13,
}

/// <summary>Receives keyspace notifications.</summary>
public interface IKeyEvents
{
    /// <summary>Unlike the notifications, it also hears of the entries that other replicas proposed.</summary>
    IKeyWatcher? Watcher => null;

    IKeyUsage? Usage => null;

    /// <summary>Whether any of these kinds would be delivered.</summary>
    bool Wants(KeyEventKinds kinds);

    void Notify(int database, KeyEventKinds kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key);

    /// <summary>A key was deleted because it had expired.</summary>
    void NotifyExpired(int database, ReadOnlySpan<byte> key);
}
