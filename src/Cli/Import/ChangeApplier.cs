using System.Collections.Concurrent;
using ShardStore.Cli.Backup;
using ShardStore.Client;

namespace ShardStore.Cli.Import;

/// <summary>Applies a source's writes to the cluster, in order for each key. A command is replayed if that is safe.
/// Otherwise, or if it fails, its keys are copied from the source as they are now, and their commands up to that moment
/// are skipped. This covers commands that span shards and those of newer Redis releases.</summary>
/// <param name="run">The import.</param>
/// <param name="server">The source.</param>
/// <param name="uncertainOffset">An earlier run may have applied the commands up to here.</param>
internal sealed class ChangeApplier(ImportRun run, SourceServer server, long uncertainOffset)
{
    // The keys that are ahead of the stream, with the offset at which they were copied.
    private readonly Dictionary<KvBytes, long> _copiedAt = [];
    private readonly HashSet<string> _reported = [];

    public async Task ApplyAsync(List<ReplicatedCommand> commands, CancellationToken stop)
    {
        if (commands.Count == 0)
            return;
        var unknown = new Queue<KvBytes[]>(
            await server.KeysOfAsync(commands.Where(each => each.Keys is null).Select(each => each.Words), stop));
        var due = commands.ConvertAll(each => each.Keys is null ? each with { Keys = unknown.Dequeue() } : each)
            .FindAll(each => !each.Keys!.All(key => IsAhead(key, each)));
        var stale = new ConcurrentQueue<KvBytes>();
        await ImportTarget.ForEachAsync(Connected(due), async (group, token) =>
        {
            if (group.All(IsSafe) && await TryReplayAsync(group, token))
                return;
            foreach (var key in group.SelectMany(each => each.Keys!).Distinct())
                stale.Enqueue(key);
        }, stop);
        foreach (var keys in stale.Chunk(SourceServer.KeysPerFetch))
            await CopyAsync(keys, stop);
        foreach (var (key, _) in _copiedAt.Where(copied => copied.Value <= commands[^1].Offset))
            _copiedAt.Remove(key);
        commands.Clear();
    }

    public Task FlushAsync(CancellationToken stop)
    {
        _copiedAt.Clear();
        return run.Target.DeleteAsync(server.Holds, stop);
    }

    /// <summary>Stops the import, or reports the problem once if unsupported data may be skipped.</summary>
    public void Skip(string problem)
    {
        if (!run.Options.SkipUnsupported)
            throw new BackupException($"the source now has {problem}; use --skip-unsupported to leave them out");
        if (_reported.Add(problem))
            run.Progress.Say("cannot import " + problem);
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

    private async Task<bool> TryReplayAsync(IEnumerable<ReplicatedCommand> group, CancellationToken stop)
    {
        var done = 0;
        foreach (var commands in CommandScripts.Runs(group.Select(command => command.Words)))
        {
            var key = group.ElementAt(done).Keys![0];
            done += commands.Count;
            try
            {
                var reply = await run.Target.Cluster.ExecuteAsync(
                    key, CommandScripts.Join(key, commands), RawCommandKind.Write, stop);
                var replies = commands.Count == 1 ? [reply] : reply.Items.ToArray();
                if (commands.Zip(replies, ReplicatedCommand.MayHaveComeTooLate).Contains(true))
                    return false;
            }
            catch (ClientException refused) when (refused.Kind == ClientErrorKind.Refused)
            {
                return false;
            }
        }
        return true;
    }

    private async Task CopyAsync(KvBytes[] keys, CancellationToken stop)
    {
        List<RdbRecord> records = [];
        foreach (var (record, offset) in await server.FetchAsync(keys, stop))
        {
            _copiedAt[record.Key] = offset;
            if (record.Obstacle() is not { } obstacle)
            {
                records.Add(record);
                continue;
            }
            Skip("keys " + obstacle);
            if (record.Key.Length <= Engine.ShardCommands.KeyBytesMax)
                records.Add(record with { Value = default });
        }
        await run.Target.WriteAsync(records, stop);
    }
}
