using System.Text;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>What one connection listens to. Changed on its loop only; others read the counts and check
/// the permissions.</summary>
public sealed class Subscriptions(ChannelBoard board, ISubscriber subscriber)
{
    /// <summary>The string's header, and the nodes and arrays in this set and in the node's table.</summary>
    private const int EntryBytes = 176;

    private readonly SortedSet<string>[] _names =
        [new(StringComparer.Ordinal), new(StringComparer.Ordinal), new(StringComparer.Ordinal)];

    /// <summary>Held to change the names, and to read them from another thread.</summary>
    private readonly Lock _gate = new();

    /// <summary>By which it was last seen that the sharded ones belong here.</summary>
    public ShardMap? CheckedBy { get; set; }

    /// <summary>Of all kinds.</summary>
    public int Count { get; private set; }

    public long MemoryBytes { get; private set; }

    /// <summary>A pattern has a second copy, in a larger entry.</summary>
    public static long MemoryBytesOf(SubscriptionKind kind, int nameLength) =>
        kind == SubscriptionKind.Pattern ? (2 * EntryBytes) + (3L * nameLength) : EntryBytes + (2L * nameLength);

    public bool Contains(SubscriptionKind kind, string name) => _names[(int)kind].Contains(name);

    public int CountOf(SubscriptionKind kind) => _names[(int)kind].Count;

    public string[] Names(SubscriptionKind kind) => [.. _names[(int)kind]];

    /// <summary>Whether these permissions cover every subscription. Any thread.</summary>
    public bool AreAllowedBy(UserRights rights)
    {
        lock (_gate)
        {
            return rights.HasAll || Enum.GetValues<SubscriptionKind>().All(kind => _names[(int)kind].All(
                name => rights.MayListen(Encoding.Latin1.GetBytes(name), kind == SubscriptionKind.Pattern)));
        }
    }

    /// <summary>Nothing happens when it is there already.</summary>
    public void Add(SubscriptionKind kind, string name)
    {
        lock (_gate)
        {
            if (!_names[(int)kind].Add(name))
                return;
        }
        Count++;
        MemoryBytes += MemoryBytesOf(kind, name.Length);
        if (kind == SubscriptionKind.Pattern)
            board.SubscribePattern(name, subscriber);
        else
            board.Subscribe(KindOf(kind), name, subscriber);
    }

    public void Remove(SubscriptionKind kind, string name)
    {
        lock (_gate)
        {
            if (!_names[(int)kind].Remove(name))
                return;
        }
        Count--;
        MemoryBytes -= MemoryBytesOf(kind, name.Length);
        if (kind == SubscriptionKind.Pattern)
            board.UnsubscribePattern(name, subscriber);
        else
            board.Unsubscribe(KindOf(kind), name, subscriber);
    }

    public void Clear()
    {
        foreach (var kind in Enum.GetValues<SubscriptionKind>())
        {
            foreach (var name in Names(kind))
                Remove(kind, name);
        }
    }

    private static ChannelKind KindOf(SubscriptionKind kind) =>
        kind == SubscriptionKind.Sharded ? ChannelKind.Sharded : ChannelKind.Plain;
}

/// <summary>By which command a client listens.</summary>
public enum SubscriptionKind
{
    Channel,
    Pattern,
    Sharded,
}
