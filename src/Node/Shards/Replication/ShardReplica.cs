using System.Diagnostics;
using ShardStore.Engine;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>The machine behind a shard's group: client commands over the shard's store, metered, plus the hash
/// markers by which replicas prove that they are equal.</summary>
public sealed class ShardReplica : IGroupMachine
{
    private const int MarkersMax = 16;
    private readonly SortedDictionary<ulong, ulong> _hashes = [];
    private readonly KeyEvents? _events;
    private readonly bool _startsClosed;

    /// <param name="shardId">Its shard.</param>
    /// <param name="store">The replica's records.</param>
    /// <param name="clockMs">Of the checkpoint the store was opened from; 0 for a new one.</param>
    /// <param name="events">Hears of what is done for this node; null: nobody does.</param>
    /// <param name="startsClosed">This is one of the first replicas of a shard that a split or merge created.</param>
    public ShardReplica(int shardId, IKeyValueStore store, long clockMs, KeyEvents? events, bool startsClosed)
    {
        _startsClosed = startsClosed;
        ShardId = shardId;
        _events = events;
        Meter = new ShardMeter(shardId);
        Store = store;
        Commands = NewMachine(store, clockMs);
    }

    public int ShardId { get; }
    public IKeyValueStore Store { get; private set; }

    public ShardStateMachine Commands { get; private set; }

    /// <summary>Null unless clients can read the replica.</summary>
    public IKeyHolds? Holds { get; init => Commands.Holds = field = value; }

    /// <inheritdoc cref="ShardStateMachine.Pages"/>
    public PageCache? Pages { get; init => Commands.Pages = field = value; }

    /// <inheritdoc cref="ShardStateMachine.MonotonicMs"/>
    public Func<long>? MonotonicMs { get; init => Commands.MonotonicMs = field = value; }

    public ShardMeter Meter { get; }
    public long ClockMs => Commands.ClockMs;
    public long AheadMs => Commands.AheadMs;

    public bool MayRunInBackground => true;

    public bool Apply(ulong index, ReadOnlySpan<byte> payload, IProposal? waiting, Func<bool>? isOutOfTime = null)
    {
        if (EntryCodec.KindOf(payload) == ShardEntryKind.Marker)
        {
            Remember(index);
            (waiting as HashProposal)?.OnApplied(index, Store.ContentHash);
            return true;
        }
        var started = Stopwatch.GetTimestamp();
        var batch = waiting as ClientBatch;
        var isWhole = Commands.Apply(index, payload, batch?.Requests, isOutOfTime);
        var ticks = Stopwatch.GetTimestamp() - started;
        Meter.AddCpuTicks(ticks);
        if (batch is null)
            return isWhole;
        // The commands of an entry are not timed one by one.
        foreach (var request in batch.Requests)
            request.CpuTicks += ticks / batch.Requests.Count;
        if (!isWhole)
            return false;
        foreach (var request in batch.Requests)
            Count(request);
        return true;
    }

    /// <summary>Executes a read into the request's reply; completing it is the caller's. False, with no reply, when
    /// only an entry of the leader's may answer it: see <see cref="ShardStateMachine.Read"/>.</summary>
    public bool TryRead(ClientRequest request, long nowMs, bool isOnLoop = false)
    {
        var started = Stopwatch.GetTimestamp();
        var stands = Commands.Read(request, nowMs, isOnLoop);
        request.CpuTicks = Stopwatch.GetTimestamp() - started;
        Meter.AddCpuTicks(request.CpuTicks);
        if (stands)
            Count(request);
        else
            request.Reply.Clear();
        return stands;
    }

    private void Count(ClientRequest request)
    {
        if (request.Script?.HasWrites ?? request.IsWrite)
            Meter.AddWrite(request.PayloadBytes, request.Reply.Length);
        else
            Meter.AddRead(request.PayloadBytes, request.Reply.Length);
    }

    public IGroupMachine Beside(IKeyValueStore store, long clockMs) =>
        new ShardReplica(ShardId, store, clockMs, _events, _startsClosed);

    public void OnStoreReplaced(IKeyValueStore store, long clockMs)
    {
        Store = store;
        Commands = NewMachine(store, clockMs);
        _events?.Watcher?.OnCleared();
    }

    /// <summary>The content hash as it was right after the marker at <paramref name="index"/> was applied.</summary>
    public bool TryGetHash(ulong index, out ulong hash) => _hashes.TryGetValue(index, out hash);

    private ShardStateMachine NewMachine(IKeyValueStore store, long clockMs) =>
        new(store, clockMs, seed: Random.Shared.Next(), _startsClosed)
        {
            Events = _events,
            Holds = Holds,
            Pages = Pages,
            MonotonicMs = MonotonicMs,
        };

    private void Remember(ulong index)
    {
        _hashes[index] = Store.ContentHash;
        if (_hashes.Count > MarkersMax)
            _hashes.Remove(_hashes.Keys.First());
    }
}

/// <summary>Waits for a hash marker: the leader's content hash at the marker's index, or null when it was not
/// applied.</summary>
public sealed class HashProposal(Action<(ulong Index, ulong Hash)?> done) : IProposal
{
    public void OnApplied(ulong index, ulong hash) => done((index, hash));

    public void OnLost() => done(null);

    public void OnAbandoned() => done(null);
}
