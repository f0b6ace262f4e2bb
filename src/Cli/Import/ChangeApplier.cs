using System.Collections.Concurrent;
using ShardStore.Cli.Backup;
using ShardStore.Client;

namespace ShardStore.Cli.Import;

/// <summary>Applies a source's writes to the cluster, in order for each key. A command is replayed if that is safe.
/// Otherwise, or if it fails, its keys are copied from the source as they are now, and their commands up to that moment
/// are skipped. This covers commands that span shards, those of newer Redis releases, and those that come too late.
/// </summary>
/// <param name="run">The import.</param>
/// <param name="server">The source.</param>
/// <param name="database">The database of the source whose writes these are.</param>
/// <param name="target">Where its keys go.</param>
/// <param name="uncertainOffset">An earlier run may have applied the commands up to here.</param>
internal sealed class ChangeApplier(
    ImportRun run, SourceServer server, ulong database, ImportTarget target, long uncertainOffset)
{
    // The keys that are ahead of the stream, with the offset at which they were copied.
    private readonly Dictionary<KvBytes, long> _copiedAt = [];
    private readonly KnownExpiries _known = new();

    /// <summary>The commands for the next <see cref="ApplyAsync"/>.</summary>
    public List<ReplicatedCommand> Pending { get; } = [];

    public async Task ApplyAsync(CancellationToken stop)
    {
        var commands = Pending;
        if (commands.Count == 0)
            return;
        var unknown = new Queue<KvBytes[]>(
            await server.KeysOfAsync(commands.Where(each => each.Keys is null).Select(each => each.Words), stop));
        var due = commands.ConvertAll(each => each.Keys is null ? each with { Keys = unknown.Dequeue() } : each)
            .FindAll(each => !each.Keys!.All(key => IsAhead(key, each)));
        var groups = Connected(due).ToLookup(group => group.All(IsSafe));
        var stale = new ConcurrentQueue<KvBytes>(
            groups[false].SelectMany(group => group.SelectMany(each => each.Keys!).Distinct()));
        await ReplayAsync([.. groups[true]], stale, stop);
        foreach (var keys in stale.Chunk(SourceServer.KeysPerFetch))
            await CopyAsync(keys, stop);
        foreach (var (key, _) in _copiedAt.Where(copied => copied.Value <= commands[^1].Offset))
            _copiedAt.Remove(key);
        _known.Trim();
        commands.Clear();
    }

    /// <summary>Groups the commands that share keys, directly or through others, by union-find.</summary>
    private static IEnumerable<IGrouping<KvBytes, ReplicatedCommand>> Connected(List<ReplicatedCommand> commands)
    {
        Dictionary<KvBytes, KvBytes> parents = [];
        foreach (var command in commands)
        {
            var root = RootOf(command.Keys![0]);
            foreach (var other in command.Keys.Skip(1).Select(RootOf).Where(other => other != root))
                parents[other] = root;
        }
        return commands.GroupBy(command => RootOf(command.Keys![0]));

        KvBytes RootOf(KvBytes key)
        {
            while (parents.TryGetValue(key, out var parent))
                key = parents[key] = parents.GetValueOrDefault(parent, parent);
            return key;
        }
    }

    private bool IsAhead(KvBytes key, ReplicatedCommand command) => _copiedAt.GetValueOrDefault(key) >= command.Offset;

    private bool IsSafe(ReplicatedCommand command) =>
        command.CanReplay && command.Offset > uncertainOffset && !command.Keys!.Any(key => IsAhead(key, command));

    /// <summary>Adds the keys for which the replay was not exact to <paramref name="stale"/>.</summary>
    private async Task ReplayAsync(
        IEnumerable<ReplicatedCommand>[] groups, ConcurrentQueue<KvBytes> stale, CancellationToken stop)
    {
        if (groups.Length == 0)
            return;
        await LookUpExpiriesAsync(groups.SelectMany(group => group), stop);
        var replays = Array.ConvertAll(groups, group => new CommandReplay(group, _known));
        await ImportTarget.ForEachAsync(replays, (replay, token) => replay.RunAsync(target.Cluster, token), stop);
        var latestMs = await target.Cluster.ReadLatestMsAsync(stop);
        await ImportTarget.ForEachAsync(replays, async (replay, token) =>
        {
            foreach (var key in await replay.IsExactAsync(target, latestMs, token) ? [] : replay.Keys)
                stale.Enqueue(key);
        }, stop);
    }

    /// <summary>A key that the cluster lacks stays unknown, because it may have expired there too early.</summary>
    private async Task LookUpExpiriesAsync(IEnumerable<ReplicatedCommand> commands, CancellationToken stop)
    {
        var found = new ConcurrentQueue<(KvBytes Key, long Ms)>();
        KvBytes[] keys = [.. commands.SelectMany(each => each.Inputs).Distinct().Where(k => _known.Find(k) is null)];
        await ImportTarget.ForEachAsync(keys, async (key, token) =>
        {
            if (await target.ExpiryOfAsync(key, token) is { } keyMs)
                found.Enqueue((key, keyMs));
        }, stop);
        foreach (var (key, keyMs) in found)
            _known.Set(key, new Expiry(keyMs, FieldMs: server.HasFieldTtls ? 0 : Expiry.Never));
    }

    private async Task CopyAsync(KvBytes[] keys, CancellationToken stop)
    {
        List<RdbRecord> records = [];
        foreach (var (record, offset) in await server.FetchAsync(database, keys, stop))
        {
            _copiedAt[record.Key] = offset;
            _known.Forget(record.Key);
            if (record.Obstacle() is not { } obstacle)
            {
                if (record.Loss is { } loss)
                    run.Skip(loss);
                // A replica hides an expired key, although writes to it may still arrive from its master.
                if (!record.Value.IsEmpty || !server.IsReplica)
                    _known.Set(record.Key, record.ReadExpiry());
                records.Add(record);
                continue;
            }
            run.Skip(record.IsFilter() ? $"the filter {record.Name} {obstacle}" : "keys " + obstacle);
            if (record.Key.Length <= Engine.ShardCommands.KeyBytesMax)
                records.Add(record with { Value = default });
        }
        await target.WriteAsync(records, stop);
    }
}
