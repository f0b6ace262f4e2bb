using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Decides which commands count as a use of their keys, and records that in the <see cref="AccessTable"/>.
/// Only a leader evicts, so the reads that a follower serves are also sent to the leader, once per tick. Thread-safe.
/// <code>key-checksum*</code></summary>
public sealed class KeyUses : IKeyUsage
{
    /// <summary>For one thread, leader and tick. Further reads are not reported.</summary>
    private const int UnsentBytesMax = 256 << 10;

    /// <summary>The messages by leader. A thread locks one of these, so that the loops rarely share a lock.</summary>
    private readonly Dictionary<int, FrameBuffer>[] _unsent =
        [.. Enumerable.Range(0, Environment.ProcessorCount).Select(_ => new Dictionary<int, FrameBuffer>())];

    private readonly AccessTable _table;
    private readonly IClusterView _cluster;
    private readonly PeerMessenger _messenger;

    public KeyUses(AccessTable table, IClusterView cluster, PeerMessenger messenger)
    {
        (_table, _cluster, _messenger) = (table, cluster, messenger);
        messenger.Handle(MessageTopic.KeysRead, OnMessage);
    }

    public void OnWritten(int database, ReadOnlySpan<byte> key) => _table.Touch(database, key);

    public void OnDeleted(int database, ReadOnlySpan<byte> key) => _table.Forget(database, key);

    public void OnSwapped(int one, int other) => _table.NoteSwap(one, other);

    public void OnCleared() => _table.NoteUnseenKeys();

    public long? IdleSecondsOf(int database, ReadOnlySpan<byte> key) =>
        _table.IsByFrequency ? null : _table.IdleMsAtLeast(database, key) / 1000;

    public long? FrequencyOf(int database, ReadOnlySpan<byte> key) =>
        _table.IsByFrequency ? _table.Find(database, key)?.Counter ?? 0 : null;

    public void Prefetch(int database, ReadOnlySpan<byte> key) => _table.Prefetch(database, key);

    /// <summary>Lets the cache miss of <see cref="OnServed"/> overlap with the lookup of a read's key.</summary>
    public void Prefetch(ClientRequest request)
    {
        if (request is { IsWrite: false, Spec.HasSingleKey: true, Arguments.Count: > 1 })
            _table.Prefetch(request.Database, request.Arguments[1]);
    }

    /// <summary>Records a request that this node has executed.</summary>
    public void OnServed(ClientRequest request)
    {
        if (_table.RecordsReads && (request.Spec is TransactionStep { Kind: StepKind.Fetch }
            || (request.Slot >= 0 && (request.KeysFound > 0 || request.IsWrite))))
            Add(request, request.Database, request.Spec, request.Arguments.List);
    }

    /// <summary>Records a command that a script of the request calls, whether or not it has declared the keys.
    /// </summary>
    public void OnScriptCommand(ClientRequest request, int database, CommandSpec spec, ArgumentList arguments)
    {
        if (_table.RecordsReads)
            Add(request, database, spec, arguments);
    }

    internal void SendToLeaders()
    {
        foreach (var unsent in _unsent)
        {
            lock (unsent)
            {
                foreach (var (node, message) in unsent)
                {
                    if (message.Length > 0 && !_messenger.IsBackedUp(node))
                        _messenger.Send(node, MessageTopic.KeysRead, message.Written, isUrgent: false);
                    message.Reset();
                }
            }
        }
    }

    /// <summary>As in Redis, commands such as EXISTS and TTL do not count, and TOUCH counts even with NO-TOUCH.
    /// </summary>
    private static bool Counts(CommandSpec spec, bool isNoTouch) => spec.Name == "touch" || (!isNoTouch && spec switch
    {
        { IsScript: true } or { Name: "del" or "unlink" or "getdel" } => false,
        { Group: "generic", IsWrite: false } => spec.Name is "dump" or "sort_ro",
        _ => true,
    });

    private void Add(ClientRequest request, int database, CommandSpec spec, ArgumentList arguments)
    {
        if (spec.HasSingleKey)
        {
            AddKey(request, database, spec, arguments[1]);
            return;
        }
        // Reading restored keys back is no use of them, and writing them has just been recorded.
        var inner = arguments;
        if (ShardCommands.Table.Unwrap(spec, ref inner)?.Has(CommandFlags.Bulk) == true)
            return;
        DatabaseKeys.Visit(database, spec, arguments, (Uses: this, Request: request),
            static (state, selected, command, key) => state.Uses.AddKey(state.Request, selected, command, key));
    }

    private void AddKey(ClientRequest request, int database, CommandSpec spec, ReadOnlySpan<byte> key)
    {
        if (!Counts(spec, request.Options.IsNoTouch))
            return;
        // A write command may leave a key unchanged. If it has changed the key, that has just been recorded.
        var checksum = AccessTable.ChecksumOf(database, key);
        _table.Touch(checksum, key, oncePerTick: spec.IsWrite);
        if (request.IsWrite || request.Slot < 0)
            return;
        var map = _cluster.Map;
        if (map.ShardOfSlot(request.Slot)?.LeaderNode is not (> 0 and var leader) || leader == _cluster.SelfNode)
            return;
        var unsent = _unsent[Environment.CurrentManagedThreadId % _unsent.Length];
        lock (unsent)
        {
            if (!unsent.TryGetValue(leader, out var message))
                unsent[leader] = message = new FrameBuffer();
            if (message.Length < UnsentBytesMax)
                message.WriteNumber(checksum);
        }
    }

    private void OnMessage(int node, ReadOnlySpan<byte> bytes)
    {
        for (var message = new MessageReader(bytes); message.HasMore;)
            _table.Touch((uint)message.ReadNumber(), key: [], oncePerTick: false);
    }
}
