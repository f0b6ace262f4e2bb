using ShardStore.Storage;
using ShardStore.Storage.Encryption;

namespace ShardStore.Cli.Backup;

/// <summary>One shard of a backup as an open store in a temporary directory, which is gone afterwards.</summary>
internal sealed class UnpackedShard : IDisposable
{
    public static readonly FasterStoreEngine Engine = new(new StoreOptions { IsTemporary = true });

    /// <summary>For the shards of an encrypted backup. Its key ends with this process.</summary>
    private static readonly Lazy<FasterStoreEngine> s_encryptingEngine =
        new(() => new(new StoreOptions { IsTemporary = true, Key = EncryptionKey.Generate() }));

    private readonly string _directory;

    private UnpackedShard(string directory, IKeyValueStore store, CheckpointState state)
    {
        _directory = directory;
        Store = store;
        State = state;
    }

    public IKeyValueStore Store { get; }

    public CheckpointState State { get; }

    /// <summary>The directory cannot be unpacked from a file again.</summary>
    private bool IsOnlyCopy { get; init; }

    private FasterStoreEngine Owner { get; init; } = Engine;

    /// <summary>Opens a checkpoint that is already in the directory.</summary>
    public static UnpackedShard Open(string directory) =>
        new(directory, Engine.Open(directory, out var state), state!) { IsOnlyCopy = true };

    /// <summary>Receives the file's chunks like a replica that is being seeded, and proves the content by its hash.
    /// </summary>
    public static Task<UnpackedShard> OpenAsync(
        string file, BackedShard shard, string directory, CancellationToken stop) =>
        OpenAsync((file, null), shard, directory, store => store.ComputeContentHash(), stop);

    /// <summary>The same, but the caller obtains the content hash.</summary>
    public static async Task<UnpackedShard> OpenAsync(
        (string File, EncryptionKey? Key) from, BackedShard shard, string directory,
        Func<IKeyValueStore, ulong> hashOf, CancellationToken stop)
    {
        var (file, engine) = (from.File, from.Key is null ? Engine : s_encryptingEngine.Value);
        var isOpen = false;
        IKeyValueStore? store = null;
        try
        {
            await ReceiveAsync(from, engine, directory, stop);
            store = engine.Open(directory, out var state);
            var hash = hashOf(store).ToString("x16");
            if (hash != shard.ContentHash || state?.AppliedIndex != shard.Index)
            {
                throw new StorageCorruptException(file, 0, $"content hash {shard.ContentHash} at index {shard.Index}, "
                    + $"found {hash} at {state?.AppliedIndex}");
            }
            isOpen = true;
            return new UnpackedShard(directory, store, state) { Owner = engine };
        }
        finally
        {
            if (!isOpen)
            {
                store?.Dispose();
                engine.Delete(directory);
            }
        }
    }

    /// <summary>Replaces <see cref="Dispose"/> for a shard that will be opened again.</summary>
    public void Close()
    {
        Store.Dispose();
        if (!IsOnlyCopy)
            Owner.Delete(_directory);
    }

    public void Dispose()
    {
        Store.Dispose();
        Owner.Delete(_directory);
    }

    private static async Task ReceiveAsync(
        (string File, EncryptionKey? Key) from, FasterStoreEngine engine, string directory, CancellationToken stop)
    {
        await using var file = StoredBackup.Open(from.File, from.Key);
        using var reader = new BackupReader(file, from.File);
        await reader.ReadHeadAsync(stop);
        using var receiver = engine.Receive(directory);
        for (var chunk = await reader.ReadChunkAsync(stop); !chunk.IsEmpty; chunk = await reader.ReadChunkAsync(stop))
            receiver.WriteChunk(receiver.NextChunk, chunk.Span);
        receiver.Complete();
    }
}
