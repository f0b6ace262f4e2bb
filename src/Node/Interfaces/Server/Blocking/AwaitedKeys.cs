using System.Collections.Concurrent;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Standalone;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Server.Blocking;

/// <summary>Clients of one node wait for a key.</summary>
internal sealed class KeyWait(int node, byte[] key, byte[] destination)
{
    public int Node => node;
    public byte[] Key => key;

    /// <summary>Where they move the element. It is the key itself unless the command is a move.</summary>
    public byte[] Destination => destination;

    /// <summary>Only this node's calls are counted.</summary>
    public int Calls { get; set; }
}

/// <summary>The keys for which clients of any node may be waiting. An entry outlives its last call by up to a second,
/// so that a worker does not cause messages for every job. Thread-safe.
/// <code>is-complete (is-added key destination)*</code></summary>
internal sealed class AwaitedKeys
{
    /// <summary>Each of thousands of workers may have its own destination, and a push cannot follow them all.</summary>
    public const int DestinationsMax = 64;

    private const long SweepMs = 1_000;

    private readonly Lock _gate = new();
    private readonly IClusterView _cluster;
    private readonly PeerAnnouncer? _announcer;
    private readonly HashSet<KeyWait> _idle = [];
    private readonly WaitIndex _byKey = new();
    private readonly WaitIndex _byDestination = new();
    private volatile int _count;
    private long _nextSweepMs;

    public AwaitedKeys(IClusterView cluster, PeerMessenger? messenger)
    {
        _cluster = cluster;
        if (messenger is null)
            return;
        _announcer = new(cluster, messenger, MessageTopic.AwaitedKeys,
            message => Write(message, isAdded: true, OfNode(cluster.SelfNode)));
        messenger.Handle(MessageTopic.AwaitedKeys, OnMessage);
        messenger.Disconnected += Forget;
    }

    public bool IsEmpty => _count == 0;

    public KeyWait[] Of(ReadOnlySpan<byte> key) => _byKey[key];

    public KeyWait[] MovesTo(ReadOnlySpan<byte> destination) => _byDestination[destination];

    public KeyWait Enter(ReadOnlySpan<byte> key, ReadOnlySpan<byte> destination)
    {
        lock (_gate)
        {
            var wait = Find(_cluster.SelfNode, key, destination);
            if (wait is null && Of(key).Length >= DestinationsMax)
                wait = Find(_cluster.SelfNode, key, destination = key);
            if (wait is null)
                Announce(isAdded: true, wait = Add(_cluster.SelfNode, key, destination));
            wait.Calls++;
            _idle.Remove(wait);
            return wait;
        }
    }

    public void Leave(KeyWait wait)
    {
        lock (_gate)
        {
            if (--wait.Calls == 0)
                _idle.Add(wait);
        }
    }

    public void Tick(long nowMs)
    {
        lock (_gate)
        {
            _announcer?.Announce(writeChange: null);
            if (nowMs < _nextSweepMs || _idle.Count == 0)
                return;
            _nextSweepMs = nowMs + SweepMs;
            foreach (var wait in _idle)
                Remove(wait);
            Announce(isAdded: false, _idle);
            _idle.Clear();
        }
    }

    private static void Write(FrameBuffer message, bool isAdded, IEnumerable<KeyWait> waits)
    {
        foreach (var wait in waits)
        {
            message.WriteNumber(isAdded ? 1 : 0);
            message.WriteBytes(wait.Key);
            message.WriteBytes(wait.Destination);
        }
    }

    private void Announce(bool isAdded, params IEnumerable<KeyWait> waits) =>
        _announcer?.Announce(message => Write(message, isAdded, waits));

    private void OnMessage(int node, ReadOnlySpan<byte> bytes)
    {
        var message = new MessageReader(bytes);
        lock (_gate)
        {
            if (message.ReadInt(1) == 1)
                Forget(node);
            while (message.HasMore)
            {
                if (message.ReadInt(1) == 1)
                    Add(node, message.ReadBytes(), message.ReadBytes());
                else if (Find(node, message.ReadBytes(), message.ReadBytes()) is { } wait)
                    Remove(wait);
            }
        }
    }

    private void Forget(int node)
    {
        lock (_gate)
            OfNode(node).ForEach(Remove);
    }

    private List<KeyWait> OfNode(int node) => [.. _byKey.All.Where(wait => wait.Node == node)];

    private KeyWait? Find(int node, ReadOnlySpan<byte> key, ReadOnlySpan<byte> destination)
    {
        foreach (var wait in Of(key))
        {
            if (wait.Node == node && destination.SequenceEqual(wait.Destination))
                return wait;
        }
        return null;
    }

    private KeyWait Add(int node, ReadOnlySpan<byte> key, ReadOnlySpan<byte> destination)
    {
        var wait = new KeyWait(node, key.ToArray(), destination.ToArray());
        _byKey.Add(wait.Key, wait);
        if (!key.SequenceEqual(destination))
            _byDestination.Add(wait.Destination, wait);
        _count++;
        return wait;
    }

    private void Remove(KeyWait wait)
    {
        _byKey.Remove(wait.Key, wait);
        _byDestination.Remove(wait.Destination, wait);
        _count--;
    }

    /// <summary>Readers need no lock, because each change replaces an array.</summary>
    private sealed class WaitIndex
    {
        private readonly ConcurrentDictionary<byte[], KeyWait[]>.AlternateLookup<ReadOnlySpan<byte>> _waits =
            new ConcurrentDictionary<byte[], KeyWait[]>(new KeyComparer()).GetAlternateLookup<ReadOnlySpan<byte>>();

        public IEnumerable<KeyWait> All => _waits.Dictionary.SelectMany(static pair => pair.Value);

        public KeyWait[] this[ReadOnlySpan<byte> key] => _waits.TryGetValue(key, out var waits) ? waits : [];

        public void Add(byte[] key, KeyWait wait) => _waits.Dictionary[key] = [.. this[key], wait];

        public void Remove(byte[] key, KeyWait wait)
        {
            if (Array.FindAll(this[key], other => other != wait) is [_, ..] others)
                _waits.Dictionary[key] = others;
            else
                _waits.TryRemove(key, out _);
        }
    }
}
