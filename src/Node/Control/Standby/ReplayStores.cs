using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Control.Standby;

/// <summary>The stores that a standby has open outside of Raft groups. They share the node's memory and disk budgets
/// with its replicas. Thread-safe.</summary>
internal sealed partial class ReplayStores(ReplicaHost host, BackupSeams seams)
{
    private readonly ConcurrentDictionary<string, IKeyValueStore> _open = [];
    private long _bytesRead;
    private string? _splitProblem;

    public IStoreEngine Engine => host.Stores;

    public IDiskSpace Space => host.Space;

    public long RoundMs => seams.RoundMs;

    public long CheckpointBytes => host.Options.CheckpointBytes;

    public long MonotonicMs => host.Clock.MonotonicMicros / 1000;

    public long WallMs => host.Clock.WallMs;

    /// <summary>What this process has read from the repository's snapshots and log.</summary>
    public long BytesRead => Interlocked.Read(ref _bytesRead);

    /// <summary>Such a failure concerns one shard or object, and the other shards continue.</summary>
    public static bool IsLocal(Exception failure) =>
        failure is IOException or StorageCorruptException or InvalidDataException;

    public async ValueTask<ArchiveRecord> ReadAsync(BlobReader reader)
    {
        var record = await ArchiveRecord.ReadAsync(reader);
        Interlocked.Add(ref _bytesRead, record.Payload.Length);
        return record;
    }

    /// <summary>Works on several stores at once. That often waits for the disk, so it has threads of its own.</summary>
    public Task ForEachAsync<T>(T[] shards, Action<T> work)
    {
        var next = -1;
        if (seams.ReplayThreads > 0)
        {
            return Task.WhenAll(Enumerable.Range(0, Math.Min(shards.Length, seams.ReplayThreads)).Select(_ =>
                Task.Factory.StartNew(Work, default, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        }
        Work();
        return Task.CompletedTask;

        void Work()
        {
            while (Interlocked.Increment(ref next) is var at && at < shards.Length)
                work(shards[at]);
        }
    }

    public IKeyValueStore Open(string directory, out CheckpointState? state) =>
        Add(directory, Engine.Open(directory, out state));

    public IKeyValueStore Create(string directory) => Add(directory, Engine.Create(directory));

    public void Close(string directory) => Release(directory)?.Dispose();

    public void Delete(string directory)
    {
        Close(directory);
        Engine.Delete(directory);
    }

    /// <summary>Somebody else closes the store from now on.</summary>
    public IKeyValueStore? Release(string directory) => _open.TryRemove(directory, out var store) ? store : null;

    /// <summary>No task may use the stores any more.</summary>
    public void CloseAll()
    {
        foreach (var directory in _open.Keys)
            Close(directory);
    }

    public void RequireRoom(long bytes, DiskUse use)
    {
        if ((use != DiskUse.Checkpoint && Space.IsLow) || !Space.HasRoomFor(bytes, use))
            throw new IOException("the disk is nearly full; free space or enlarge it");
    }

    /// <summary>Each round begins an <see cref="EarlySplit"/> again, so a repeated failure is logged once.</summary>
    public void NoteFailedSplit(Exception failure)
    {
        if (Interlocked.Exchange(ref _splitProblem, failure.Message) != failure.Message)
            LogFailedSplit(seams.Logger, failure.Message);
    }

    [LoggerMessage(
        123, LogLevel.Warning, "The standby cannot prepare a split, which will increase its lag: {Problem}")]
    private static partial void LogFailedSplit(ILogger logger, string problem);

    private IKeyValueStore Add(string directory, IKeyValueStore store)
    {
        store.Maintenance?.UseAccount(Space);
        return _open[directory] = store;
    }
}
