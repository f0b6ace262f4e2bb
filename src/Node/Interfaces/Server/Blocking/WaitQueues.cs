using System.Collections.Concurrent;
using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Server.Blocking;

/// <summary>The clients that wait for the same thing at one key, oldest first.</summary>
internal sealed class WaitQueue(int database, byte[] key, KeyType type, byte[]? group)
{
    public int Database => database;
    public byte[] Key => key;
    public KeyType Type => type;

    /// <summary>The consumer group of XREADGROUP, and otherwise null.</summary>
    public byte[]? Group => group;

    public bool IsBroadcast => type == KeyType.Stream && group is null;

    public LinkedList<BlockedCall> Calls { get; } = new();

    /// <summary>Oldest first.</summary>
    public Queue<ServiceBarrier> Barriers { get; } = new();

    /// <summary>How many of the oldest clients may find an element. Each write to the key adds one, so a push wakes one
    /// client, and their number doubles with each round of pops that leaves elements behind.</summary>
    public int Window { get; set; }

    /// <summary>The last change deleted the key or gave it another type.</summary>
    public bool IsKeyGone { get; set; }
}

/// <summary>The wait queues of a node by key. <see cref="Contains"/> is thread-safe, and everything else needs the lock
/// of <see cref="BlockedClients"/>.</summary>
internal sealed class WaitQueues
{
    private readonly ConcurrentDictionary<byte[], List<WaitQueue>>.AlternateLookup<ReadOnlySpan<byte>> _byKey =
        new ConcurrentDictionary<byte[], List<WaitQueue>>(new KeyComparer()).GetAlternateLookup<ReadOnlySpan<byte>>();

    private volatile int _keyCount;

    public IEnumerable<WaitQueue> All => _byKey.Dictionary.SelectMany(pair => pair.Value);

    public bool Contains(ReadOnlySpan<byte> key) => _keyCount > 0 && _byKey.ContainsKey(key);

    public List<WaitQueue> Of(ReadOnlySpan<byte> key) => _byKey.TryGetValue(key, out var queues) ? queues : [];

    public void Add(BlockedCall call, ReadOnlySpan<byte> key, KeyType type, byte[]? group)
    {
        var queues = Of(key);
        var queue = queues.Find(each => each.Database == call.Database && each.Type == type
            && each.Group is null == group is null && each.Group.AsSpan().SequenceEqual(group));
        if (queue is null)
        {
            queues.Add(queue = new WaitQueue(call.Database, key.ToArray(), type, group));
            if (_byKey.Dictionary.TryAdd(queue.Key, queues))
                _keyCount++;
        }
        // A call may name a key twice.
        if (queue.Calls.Last?.Value != call)
            call.Places.Add((queue, queue.Calls.AddLast(call)));
    }

    public void Remove(WaitQueue queue, LinkedListNode<BlockedCall> place)
    {
        queue.Calls.Remove(place);
        if (queue.Calls.Count > 0)
            return;
        var queues = Of(queue.Key);
        queues.Remove(queue);
        if (queues.Count == 0 && _byKey.TryRemove(queue.Key, out _))
            _keyCount--;
    }
}
