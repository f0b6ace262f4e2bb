using ShardStore.Cli.Loading;

namespace ShardStore.Cli.Backup;

/// <summary>Applies the rules of a restore to batches of keys. Thread-safe.</summary>
internal sealed class BatchRestore(RestoreTarget target, RestoreTally tally, KeyRules rules, CancellationToken stop)
{
    private readonly BatchCommands _commands = new(target, stop);

    /// <summary>Other clients may change the keys of a live restore, so those are compared at once.</summary>
    public async Task WriteAsync(IReadOnlyList<BulkItem> items)
    {
        IReadOnlyList<BulkItem> kept = [];
        if (rules.KeepsExisting)
            (items, kept) = Divide(items, await _commands.FindMissingAsync(items));
        if (!rules.IsDryRun && await _commands.WriteAsync(items, !rules.KeepsExisting) is var isKept
            && isKept.Contains(true))
        {
            (var appeared, items) = Divide(items, isKept);
            kept = [.. kept, .. appeared];
        }
        tally.OnWritten(items.Count, items.Sum(static item => (long)item.UserBytes));
        tally.OnKept(kept.Count);
        if (rules is { IsDryRun: false, IsLive: true, ComparesValues: true })
            await ReadBackAsync(rules.ComparesKept ? [.. items, .. kept] : items);
    }

    /// <summary>Throws if a key differs from its record and cannot have expired.</summary>
    public async Task ReadBackAsync(IReadOnlyList<BulkItem> items)
    {
        var differs = await _commands.FindDifferentAsync(items);
        tally.OnReadBack(differs.Count(false));
        for (var i = 0; i < differs.Length; i++)
        {
            if (differs[i] && (items[i].ChangesAtMs == 0 || items[i].ChangesAtMs > target.LatestMs))
                throw BackupException.NotReadBack(items[i].Key.Span);
        }
    }

    private static (BulkItem[] Marked, BulkItem[] Others) Divide(IReadOnlyList<BulkItem> items, bool[] marks) =>
        ([.. items.Where((_, i) => marks[i])], [.. items.Where((_, i) => !marks[i])]);
}
