using System.Collections.Concurrent;
using ShardStore.Storage.Checkpoints;
using ShardStore.Storage.Faster;
using ShardStore.Storage.Files;

namespace ShardStore.Storage;

/// <summary>Stores on disk, one directory each.</summary>
public sealed class FasterStoreEngine(StoreOptions options) : IStoreEngine
{
    /// <summary>A directory on its way out has this behind its name; it is never opened again.</summary>
    private const string DeletedSuffix = ".deleted";
    private const ulong FirstGeneration = 1;
    private readonly StoreOptions _options = options.Checked();
    private readonly StoreBudget _budget = new(options);

    /// <summary>Logs that were compared and opened while they were received: who opens the store gets them.</summary>
    private readonly ConcurrentDictionary<string, ShardLog> _received = new();

    static FasterStoreEngine() => PageWriteQueue.StartThreads();

    public FasterStoreEngine() : this(new StoreOptions())
    {
    }

    public double IndexShare => _budget.IndexShare;

    /// <summary>The memory that counts against <see cref="StoreOptions.TotalMemoryBytes"/>.</summary>
    internal long UsedMemoryBytes => _budget.UsedBytes;

    /// <summary>Throws a <see cref="FileLoadException"/> if the wrong version of FASTER is installed.</summary>
    public static void CheckLibrary() => _ = FasterInternals.Instance;

    public IKeyValueStore Create(string directory) => Create(directory, isLazy: false);

    public IKeyValueStore CreateLazily(string directory) => Create(directory, isLazy: true);

    public IKeyValueStore Open(string directory, out CheckpointState? state)
    {
        if (!Exists(directory))
            throw new IOException($"{directory}: does not contain a complete store");
        CheckpointManifest? newest = StoreFiles.ReadNewest(directory, _options.Key);
        StoreFiles.DeleteOutdated(directory, newest, current: null);
        state = newest?.State;
        if (newest is null)
            return CreateEmpty(directory, FirstGeneration);
        try
        {
            return Open(directory, newest);
        }
        catch (StorageCorruptException corruption)
        {
            corruption.Checkpoint = state;
            throw;
        }
    }

    public bool Exists(string directory) =>
        Directory.Exists(directory) && !File.Exists(StoreFiles.Receiving(directory));

    public void Delete(string directory)
    {
        if (_received.TryRemove(directory, out ShardLog? received))
            received.Dispose();
        string doomed = directory.TrimEnd(Path.DirectorySeparatorChar) + DeletedSuffix;
        if (Directory.Exists(doomed))
            DiskFileSystem.UnlinkAll(doomed);
        if (!Directory.Exists(directory))
            return;
        Directory.Move(directory, doomed);
        LibC.SyncDirectory(DurableFile.ParentOf(directory));
        DiskFileSystem.UnlinkAll(doomed);
    }

    public ISnapshotReceiver Receive(string directory)
    {
        if (Exists(directory))
            throw new IOException($"{directory}: already contains a complete store");
        DurableFile.CreateDirectories(DurableFile.ParentOf(directory));
        DurableFile.CreateDirectory(directory);
        return new FasterSnapshotReceiver(directory, _options, _budget, log => _received[directory] = log);
    }

    private FasterKeyValueStore Open(string directory, CheckpointManifest newest)
    {
        string generation = StoreFiles.Generation(directory, newest.Generation);
        if (!Directory.Exists(generation))
            throw new StorageCorruptException(generation, 0, "the log of the newest checkpoint, but it is missing");
        DeletionHistory deletions = DeletionHistory.Read(directory, newest.Deletions);
        if (_received.TryRemove(directory, out ShardLog? received))
            return new FasterKeyValueStore(directory, _options, _budget, received, newest) { Deletions = deletions };
        ShardLog log = ShardLog.Recover(generation, newest, LogShape.Reopened(_options, newest), _budget);
        try
        {
            PageChecks.Trim(generation, newest, _options.Key);
        }
        catch
        {
            log.Dispose();
            throw;
        }
        return new FasterKeyValueStore(directory, _options, _budget, log, newest) { Deletions = deletions };
    }

    private IKeyValueStore Create(string directory, bool isLazy)
    {
        if (Directory.Exists(directory))
            throw new IOException($"{directory}: already contains a store or part of one");
        DurableFile.CreateDirectories(DurableFile.ParentOf(directory));
        return CreateEmpty(directory, FirstGeneration, isLazy);
    }

    private IKeyValueStore CreateEmpty(string directory, ulong generation, bool isLazy = false)
    {
        string path = StoreFiles.Generation(directory, generation);
        // The first checkpoint makes the directories durable. Until then they hold nothing that a restart needs.
        Directory.CreateDirectory(path);
        DeletionHistory deletions = new();
        return !isLazy && _budget.Logs < _options.EagerStoresMax ? Open() : new LazyStore(Open, deletions);

        FasterKeyValueStore Open()
        {
            ShardLog log = ShardLog.Create(path, generation, LogShape.New(_options), _budget);
            return new(directory, _options, _budget, log, newest: null) { Deletions = deletions };
        }
    }
}
