using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Reads a shard's keys from disk into the read cache, many at a time, so that the commands that need them do
/// not block the loop or each other. It affects only when a command runs, never its result. Owned by the loop.
/// </summary>
internal sealed class KeyPrefetch(ReplicaHost host, ReplicaGroup group)
{
    public const int PrefetchedBucketsMax = 16;

    /// <summary>Keys that are examined for one fetch. The others are read when they are needed.</summary>
    private const int KeysMax = 4096;
    private const int JobsMax = 32;

    /// <summary>A job asks the disk for all its keys at once. A switch between threads for each key would cost more
    /// than the read.</summary>
    private const int KeysPerJobMax = 16;
    private const int IdleReadersMax = 2;

    private readonly List<(KeySpace Space, byte[] Key)> _found = [];
    private readonly Queue<(KeySpace Space, byte[] Key, Countdown Fetch)> _queue = new();
    private readonly Stack<IStoreReader> _readers = new();
    private IKeyValueStore? _store;
    private int[] _ends = [];
    private int _jobs;
    private int _examined;
    private bool _isStartPosted;

    public bool IsNeeded => !group.Stopped && !group.Machine.Store.IsInMemory;

    /// <summary>Starts to load the index buckets of a queue's requests, so that their cache misses overlap.</summary>
    public void PrefetchIndex(ClientRequest first)
    {
        var reader = TakeReader();
        var request = first;
        for (var i = 0; i < PrefetchedBucketsMax && request is { Queued.IsExamined: false }; i++)
        {
            if (request.Arguments.Count > 1)
                reader.PrefetchIndex(Databases.KeysOf(request.Database), request.Arguments[1]);
            request = request.Queued.Behind;
        }
        _readers.Push(reader);
    }

    /// <summary>Notes which keys of a request are on disk.</summary>
    public void Examine(ClientRequest request) => Examine(request.Database, request.Spec, request.Arguments.List);

    /// <summary>The same for a log entry.</summary>
    public void Examine(ulong index, ReadOnlySpan<byte> payload)
    {
        if (_examined >= KeysMax
            || EntryCodec.KindOf(payload) is not (ShardEntryKind.Commands or ShardEntryKind.Expiry))
            return;
        var entry = new EntryReader(index, payload);
        for (var i = 0; i < entry.Count && _examined < KeysMax; i++)
        {
            if (entry.Kind == ShardEntryKind.Expiry)
            {
                var key = entry.ReadKey(out var space);
                Examine(space, key);
                continue;
            }
            var arguments = entry.ReadCommand(ref _ends, out _);
            Examine(entry.Database, ShardCommands.Table.Resolve(arguments), arguments);
        }
    }

    /// <summary>Ends the examination. True if it found keys on disk, in which case <see cref="Fetch"/> must follow.
    /// </summary>
    public bool FoundAny()
    {
        _examined = 0;
        return _found.Count > 0;
    }

    /// <summary>Reads the keys that were found, and then calls back in a later turn of the loop.</summary>
    public void Fetch(Action done)
    {
        group.Shard?.Meter.AddDiskReads(_found.Count);
        var fetch = new Countdown(_found.Count, done);
        foreach (var (space, key) in _found)
            _queue.Enqueue((space, key, fetch));
        _found.Clear();
        // The other requests of this turn join the job.
        if (!_isStartPosted)
            host.Post(StartJobs);
        _isStartPosted = true;
    }

    private void Examine(int database, CommandSpec? spec, ArgumentList arguments)
    {
        if (spec?.TakesCount(arguments.Count) != true
            || ShardCommands.Table.Unwrap(spec, ref arguments) is not { } inner)
            return;
        for (var keys = inner.KeysOf(arguments); _examined < KeysMax && keys.MoveNext();)
            Examine(Databases.KeysOf(database), arguments[keys.Current.Index]);
    }

    private void Examine(KeySpace space, ReadOnlySpan<byte> key)
    {
        _examined++;
        var reader = TakeReader();
        if (reader.IsOnDisk(space, key))
            _found.Add((space, key.ToArray()));
        _readers.Push(reader);
    }

    private void StartJobs()
    {
        _isStartPosted = false;
        while (_queue.Count > 0 && _jobs < JobsMax && !group.Stopped)
        {
            var keys = new (KeySpace, byte[], Countdown)[Math.Min(_queue.Count, KeysPerJobMax)];
            for (var i = 0; i < keys.Length; i++)
                keys[i] = _queue.Dequeue();
            StartJob(keys);
        }
    }

    private void StartJob((KeySpace Space, byte[] Key, Countdown Fetch)[] keys)
    {
        _jobs++;
        var reader = TakeReader();
        var store = _store;
        host.Background.RunDiskRead(() => Read(reader, keys), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            _jobs--;
            if (store == _store)
                _readers.Push(reader);
            StartJobs();
            while (_jobs == 0 && _readers.Count > IdleReadersMax && !group.Stopped && _store == group.Machine.Store)
                _readers.Pop().Dispose();
            foreach (var each in keys)
                each.Fetch.Signal();
        });
    }

    private static void Read(IStoreReader reader, (KeySpace Space, byte[] Key, Countdown Fetch)[] keys)
    {
        foreach (var (space, key, _) in keys.Length > 1 ? keys : [])
            reader.PrefetchIndex(space, key);
        foreach (var (space, key, _) in keys.Length > 1 ? keys : [])
            reader.BeginPrefetch(space, key);
        foreach (var (space, key, _) in keys)
            reader.Prefetch(space, key);
    }

    /// <summary>A store closes its readers itself when it is cleared or disposed.</summary>
    private IStoreReader TakeReader()
    {
        if (_store != group.Machine.Store)
            _readers.Clear();
        _store = group.Machine.Store;
        while (_readers.TryPop(out var reader))
        {
            if (!reader.IsClosed)
                return reader;
        }
        return _store.OpenReader();
    }

    private sealed class Countdown(int count, Action done)
    {
        public void Signal()
        {
            if (--count == 0)
                done();
        }
    }
}
