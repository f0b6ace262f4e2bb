using ShardStore.Engine;
using ShardStore.Node.Control.Archive;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup.Continuous;

/// <summary>Rebuilds shards as checkpoints on the local disk, with only one shard and its parents open at a
/// time.</summary>
internal sealed class ShardRebuild(Repository repository, LogDownload log, string directory, WorkProgress progress)
{
    private readonly HashSet<long> _committed = [];

    public IStoreEngine Stores { get; init; } = UnpackedShard.Engine;

    /// <summary>The time that is restored.</summary>
    public long TimeMs { get; init; } = long.MaxValue;

    /// <summary>Receives the version of entry 0 for each snapshot that is opened.</summary>
    public Dictionary<Blob, ulong> VersionBases { get; init; } = [];

    /// <summary>The parents must have been built. Returns the size of the shard.</summary>
    public async Task<long> BuildAsync(ShardRecipe recipe, CancellationToken stop)
    {
        if (recipe.Base.Snapshot is { } snapshot)
            await DownloadAsync(snapshot, PathOf(recipe.Id), stop);
        CheckpointState? state = null;
        using var store = recipe.Base.Snapshot is null
            ? Stores.Create(PathOf(recipe.Id)) : Stores.Open(PathOf(recipe.Id), out state);
        var shard = new ShardStateMachine(store, state?.ClockMs ?? 0, startsClosed: state is null);
        var replay = new LogReplay(shard, recipe.Base.Index) { DecisionsSinceMs = TimeMs - ShardRecipe.SkewMsMax };
        var hashes = recipe.Shard.Bases.Where(each => each.Snapshot is not null).ToLookup(each => each.Index);
        if (state is null)
            Inherit(recipe, replay);
        else
            Check(recipe.Base, store.ComputeContentHash());
        if (recipe.Base.Snapshot is { } opened)
            VersionBases[opened] = shard.VersionAt(0);
        foreach (var entry in log.EntriesOf(recipe.Id))
        {
            stop.ThrowIfCancellationRequested();
            if (!replay.TryApply(entry, recipe.UntilMs))
                break;
            progress.Add(entry.Length);
            foreach (var passed in hashes[replay.Index])
                Check(passed, store.ContentHash);
        }
        _committed.UnionWith(replay.Decisions);
        if (replay.Index != state?.AppliedIndex)
            store.WriteCheckpoint(new CheckpointState(replay.Index, AppliedTerm: 0, [], shard.ClockMs));
        return store.LiveBytes;

        void Check(ShardBase expected, ulong hash)
        {
            if (hash != expected.ContentHash)
            {
                throw HistoryCheck.Failure(repository, recipe.Id, $"has the content hash {hash:x16} at entry "
                    + $"{expected.Index}, but the cluster had {expected.ContentHash:x16}");
            }
        }
    }

    /// <summary>All shards must have been built. The logs up to any time contain the causes of each step of a
    /// transaction, so a prepared one is committed exactly if its home shard has decided so.</summary>
    public void CommitDecided(IKeyValueStore store, CheckpointState state)
    {
        var shard = new ShardStateMachine(store, state.ClockMs);
        var replay = new LogReplay(shard, state.AppliedIndex);
        foreach (var intent in shard.Intents.All.Where(each => !each.IsDecision && _committed.Contains(each.Id)))
            replay.Commit(intent);
    }

    public UnpackedShard Open(int id)
    {
        var unpacked = UnpackedShard.Open(PathOf(id));
        CommitDecided(unpacked.Store, unpacked.State);
        return unpacked;
    }

    public string PathOf(int shard) => Path.Combine(directory, $"{shard}");

    private void Inherit(ShardRecipe recipe, LogReplay replay)
    {
        var parents = new List<ShardStateMachine>();
        try
        {
            foreach (var parent in recipe.Parents)
                parents.Add(new(Stores.Open(PathOf(parent.Id), out var state), state!.ClockMs));
            replay.Inherit(recipe.Shard.Range, parents);
        }
        finally
        {
            parents.ForEach(parent => parent.Store.Dispose());
        }
    }

    private async Task DownloadAsync(Blob snapshot, string path, CancellationToken stop)
    {
        using var receiver = Stores.Receive(path);
        for (var reader = new BlobReader(repository, snapshot, stop); !reader.IsAtEnd;)
        {
            var chunk = await ArchiveRecord.ReadAsync(reader);
            receiver.WriteChunk((int)chunk.Number, chunk.Payload.Span);
            progress.Add(chunk.Payload.Length);
        }
        receiver.Complete();
    }
}
