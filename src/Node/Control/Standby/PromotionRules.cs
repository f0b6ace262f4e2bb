using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;

namespace ShardStore.Node.Control.Standby;

/// <summary>Decides whether a standby may take its primary's place, and with which content.</summary>
internal static class PromotionRules
{
    /// <summary>Identifies the standby in the repository.</summary>
    public static string NameOf(string clusterId, StandbyRecord standby) => $"{clusterId}/{standby.Source.StartedMs}";

    /// <summary>Returns why the repository does not allow a promotion, or null.</summary>
    public static string? Refuse(ArchiveView view, Promotion promotion, string name, int level)
    {
        var (catalog, timeMs) = (view.Catalog, view.NewestMs(level));
        if (!view.Catalog.Contains(timeMs))
            return $"{view.Repository.Location} has no time that this cluster can restore";
        if (promotion.IsDetached || catalog.PromotedBy == name)
            return null;
        if (catalog.PromotedBy is { } other)
        {
            return $"cluster {other.Split('/')[0]} has already been promoted from {view.Repository.Location}; follow "
                + "its backup with `ctl standby reseed`";
        }
        if (view.Failure is { } failure)
            return $"the primary cannot be fenced, because {failure.Message}. Stop it, and use --detach";
        return promotion.AllowsLoss || IsLossless(view, level) ? null
            : $"the writes after {RestoreWindow.Format(timeMs)} would be lost. Run `ctl standby demote` on the primary "
                + "first, or accept the loss with --allow-data-loss";
    }

    /// <summary>Appends the last manifest of the repository. Each number can be created only once, so this excludes the
    /// primary's next round, the undoing of its demotion, and other standbys. Returns null if one of those came first.
    /// </summary>
    public static async Task<Promotion?> FenceAsync(
        ArchiveView view, Promotion promotion, (string Name, int Level, long NowMs) standby, CancellationToken stop)
    {
        var (repository, catalog) = (view.Repository, view.Catalog);
        if (!promotion.IsDetached)
        {
            var notes = (await repository.TryReadHeadAsync(stop))?.Notes;
            var last = new ArchiveManifest(int.MaxValue, catalog.Versions) { PromotedBy = standby.Name };
            // An earlier attempt may have stopped before it wrote the head, which is what all nodes look at.
            if (catalog.PromotedBy is not null)
                await repository.WriteHeadAsync(catalog, notes, stop);
            else if (await repository.TryAppendAsync(catalog, last, notes, stop) is null)
                return null;
        }
        var isLossless = !promotion.IsDetached && IsLossless(view, standby.Level);
        return promotion with
        {
            TimeMs = view.NewestMs(standby.Level),
            VersionFloor = isLossless ? 0 : catalog.Versions.FloorAt(standby.NowMs),
        };
    }

    /// <summary>Returns null while a shard has too few stores at the time of the promotion. The logs up to any time
    /// contain the causes of each step of a transaction, so a prepared one is committed exactly if its home shard has
    /// decided so.</summary>
    /// <param name="standby">Has the time of the promotion.</param>
    /// <param name="reports">The latest ones, by node and shard.</param>
    /// <param name="isAwaited">Whether a node that has not finished a shard is worth waiting for.</param>
    /// <param name="chooseLeaders">Returns one of the nodes that have each shard.</param>
    public static ImmutableArray<SeededShard>? Seed(
        StandbyRecord standby, Func<int, int, ReplayReport?> reports, Func<int, bool> isAwaited,
        Func<int[][], int[]> chooseLeaders)
    {
        var ready = new List<(StandbyShard Shard, (int Node, FinalState State)[] Stores)>();
        foreach (var shard in standby.Shards)
        {
            var finished = shard.Nodes.Where(node => reports(node, shard.Id) is { Final: not null } report
                && report.UntilMs == standby.Promotion!.TimeMs).ToArray();
            if (finished.Length == 0 || shard.Nodes.Except(finished).Any(isAwaited))
                return null;
            var alike = finished.Select(node => (Node: node, State: reports(node, shard.Id)!.Final!))
                .GroupBy(each => (each.State.ContentHash, each.State.ClockMs)).MaxBy(group => group.Count())!;
            ready.Add((shard, [.. alike]));
        }
        var decided = ready.SelectMany(each => each.Stores).SelectMany(each => each.State.Decisions).ToHashSet();
        var leaders = chooseLeaders([.. ready.Select(each => Array.ConvertAll(each.Stores, store => store.Node))]);
        return [.. ready.Select((each, place) =>
        {
            var (nodes, state) = (Array.ConvertAll(each.Stores, store => store.Node), each.Stores[0].State);
            // A replica without a store counts toward the majority, so there must not be too many of them.
            var empty = 2 * nodes.Length > each.Shard.Nodes.Length ? each.Shard.Nodes.Except(nodes) : [];
            var seed = new ShardSeed(
                each.Stores.Max(store => store.State.Index), state.ClockMs, state.ContentHash,
                [.. state.Prepared.Where(decided.Contains)], standby.Promotion!.VersionFloor);
            var leader = leaders[place];
            return new SeededShard(each.Shard.Id, [leader, .. nodes.Except([leader]), .. empty], seed);
        })];
    }

    private static bool IsLossless(ArchiveView view, int level) =>
        view.IsFinal && view.NewestMs(level) >= view.Catalog.Demotion!.QuietMs;
}
