using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Control.Standby;

/// <summary>Loads shards for a time. It prefers the store that is on the disk, then the parents that the node has
/// replayed before a split or merge, and last a snapshot. Used by one task.</summary>
internal sealed class ShardLoader(ArchiveView view, ReplayStores stores, long timeMs, IEnumerable<ReplayedShard> former)
{
    private readonly ArchiveReplay _replay = new(view, stores, timeMs);
    private readonly Dictionary<(int, int), ReplayedShard> _parents =
        former.DistinctBy(each => each.Source).ToDictionary(each => each.Source);

    private readonly List<string> _temporary = [];

    public Dictionary<int, ReplayedShard> Loaded { get; } = [];

    public Dictionary<int, string> Problems { get; } = [];

    /// <summary>Leaves out the shards that do not exist at the time, whose placement is about to change.</summary>
    public async Task RunAsync(IEnumerable<StandbyShard> wanted, CancellationToken stop)
    {
        try
        {
            await LoadAsync(wanted, stop);
        }
        finally
        {
            _temporary.ForEach(stores.Delete);
        }
        await _replay.RunAsync(Loaded.Values, stop);
    }

    private async Task LoadAsync(IEnumerable<StandbyShard> wanted, CancellationToken stop)
    {
        var recipes = ShardRecipe.For(view.Catalog, timeMs).ToDictionary(each => (each.Shard.Timeline, each.Id));
        foreach (var shard in wanted)
        {
            var directory = ReplicaIdentity.SeedDirectoryOf(shard.Id);
            try
            {
                if (!recipes.TryGetValue((shard.Timeline, shard.Source.Id), out var recipe))
                    continue;
                Loaded[shard.Id] = await FinishSplitAsync(shard.Id, recipe, directory, stop)
                    ?? Reopen(directory) ?? await BuildAsync(recipe, directory, stop);
            }
            catch (Exception failure) when (ReplayStores.IsLocal(failure))
            {
                Problems[shard.Id] = failure.Message;
                stores.Delete(directory);
            }
        }
    }

    /// <summary>Returns null unless an <see cref="EarlySplit"/> has filled the shard.</summary>
    private async Task<ReplayedShard?> FinishSplitAsync(
        int id, ShardRecipe recipe, string directory, CancellationToken stop)
    {
        if (_parents.Values.FirstOrDefault(each => each.Split?.Ids.Contains(id) == true) is not { } parent)
            return null;
        var isUsable = StartsFromParents(recipe);
        if (isUsable)
            await _replay.RunAsync([parent], stop);
        if (!isUsable || parent is not { IsBroken: false, Replay.Shard.Lifecycle.IsSealed: true }
            || parent.Split!.Finish(id, stop) is not { } store)
        {
            parent.Split = null;
            return null;
        }
        var position = new ReplayPosition(recipe.Shard.Timeline, recipe.Id, Manifest: 0) { IsClosed = true };
        var shard = new ReplayedShard(stores, directory, store, new(0, 0, [], 0), position);
        shard.Replay.RememberDecisions(parent.Replay.Decisions, recipe.Shard.Bases[0].FromMs);
        shard.Checkpoint();
        return shard;
    }

    /// <summary>Whether this node has a parent of the shard, and the shard's log leads from there to the time.
    /// </summary>
    private bool StartsFromParents(ShardRecipe recipe) => recipe.Shard is { Bases: [var first, ..] } archived
        && first.Parents.Any(id => _parents.ContainsKey((archived.Timeline, id)))
        && archived.LastIndex(first) == archived.LastIndex(recipe.Base);

    private ReplayedShard? Reopen(string directory)
    {
        stores.Close(directory);
        try
        {
            return stores.Engine.Exists(directory) && ReplayedShard.Open(stores, directory) is { } shard
                && _replay.CanContinue(shard) ? shard : null;
        }
        catch (StorageCorruptException)
        {
            return null;
        }
    }

    private async Task<ReplayedShard> BuildAsync(ShardRecipe recipe, string directory, CancellationToken stop)
    {
        stores.Delete(directory);
        var (archived, from) = (recipe.Shard, StartsFromParents(recipe) ? recipe.Shard.Bases[0] : recipe.Base);
        var position = new ReplayPosition(archived.Timeline, recipe.Id, Manifest: 0);
        var shard = from.Snapshot is null
            ? await InheritAsync(archived, from, directory, position with { IsClosed = true }, stop)
            : await DownloadAsync(from, directory, position, stop);
        shard.Checkpoint();
        return shard;
    }

    private async Task<ReplayedShard> DownloadAsync(
        ShardBase from, string directory, ReplayPosition position, CancellationToken stop)
    {
        stores.RequireRoom(from.Snapshot!.Bytes, DiskUse.Copy);
        using (var receiver = stores.Engine.Receive(directory))
        {
            for (var reader = new BlobReader(view.Repository, from.Snapshot, stop); !reader.IsAtEnd;)
            {
                var chunk = await stores.ReadAsync(reader);
                stores.RequireRoom(receiver.DiskBytesOf(chunk.Payload.Span), DiskUse.Copy);
                receiver.WriteChunk((int)chunk.Number, chunk.Payload.Span);
            }
            receiver.Complete();
        }
        var store = stores.Open(directory, out var state);
        var shard = new ReplayedShard(stores, directory, store, state!, position);
        shard.Compare(from, store.ComputeContentHash());
        return shard;
    }

    /// <summary>The shard's Open entry later compares the content with that of the primary.</summary>
    private async Task<ReplayedShard> InheritAsync(
        ArchivedShard archived, ShardBase from, string directory, ReplayPosition position, CancellationToken stop)
    {
        var parents = new List<ReplayedShard>();
        foreach (var id in from.Parents)
            parents.Add(await SealAsync(_replay.Find((archived.Timeline, id))!, stop));
        stores.RequireRoom(parents.Sum(parent => parent.Store.LiveBytes), DiskUse.Copy);
        var shard = new ReplayedShard(stores, directory, stores.Create(directory), new(0, 0, [], 0), position);
        shard.Replay.Inherit(archived.Range, parents.ConvertAll(parent => parent.Replay.Shard));
        foreach (var parent in parents)
            shard.Replay.RememberDecisions(parent.Replay.Decisions, from.FromMs);
        return shard;
    }

    private async Task<ReplayedShard> SealAsync(ArchivedShard archived, CancellationToken stop)
    {
        var source = (archived.Timeline, archived.Range.Id);
        if (!_parents.TryGetValue(source, out var parent) || !_replay.CanContinue(parent))
        {
            var directory = $"parent-{archived.Range.Id}";
            _temporary.Add(directory);
            var recipe = new ShardRecipe(archived, archived.FinalBase(), long.MaxValue, []);
            parent = _parents[source] = await BuildAsync(recipe, directory, stop);
        }
        await _replay.RunAsync([parent], stop);
        return parent.Replay.Shard.Lifecycle.IsSealed && !parent.IsBroken ? parent
            : throw new IOException($"its parent {archived.Range.Id} cannot be completed: {parent.Problem}");
    }
}
