using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Interfaces.Admin.Overloads;

/// <summary>Follows each node from the moment that an overload of it is forecast, or comes, until that is over. Times
/// are Unix milliseconds.</summary>
/// <param name="stepMs">Width of the steps that load is measured in.</param>
internal sealed class OverloadLedger(long stepMs)
{
    /// <summary>So many steps without overload, and it is over: a load that lingers at its limit is one.</summary>
    private const int QuietSteps = 5;

    /// <summary>After its time a step may take so many more to be known.</summary>
    private const int LateSteps = 2;

    private readonly Dictionary<int, Entry> _open = [];

    /// <summary>What a round says of a node.</summary>
    public void Note(in NodeSight sight, long nowMs)
    {
        if (!_open.TryGetValue(sight.Node, out var entry))
        {
            if (sight is { DueMs: null, OverFromMs: null })
                return;
            _open[sight.Node] = entry = new Entry();
        }
        if (sight.DueMs is { } due)
        {
            entry.CalledMs ??= nowMs;
            entry.DueMs = Math.Max(entry.DueMs, due);
        }
        if (sight.OverFromMs is { } from)
        {
            entry.CameMs ??= from;
            entry.OverUntilMs = sight.OverUntilMs;
        }
    }

    /// <summary>A node that is over its limit as the controller begins: nobody can say whether that was forecast, so it
    /// does not count.</summary>
    public void Ignore(int node, long nowMs) =>
        _open[node] = new Entry { IsIgnored = true, OverUntilMs = nowMs };

    /// <summary>What is over, until it is forgotten.</summary>
    public IReadOnlyList<EndedOverload> Ended(MetaView view, long nowMs)
    {
        var ended = new List<EndedOverload>();
        foreach (var (node, entry) in _open)
        {
            var untilMs = Math.Max(entry.DueMs, entry.OverUntilMs + (QuietSteps * stepMs)) + (LateSteps * stepMs);
            if (nowMs >= untilMs && !view.Active.Any(move => move.From == node))
                ended.Add(new EndedOverload(node, EndOf(entry, node, view), entry.CameMs ?? entry.DueMs));
        }
        return ended;
    }

    public void Forget(int node) => _open.Remove(node);

    private static OverloadEnd? EndOf(Entry entry, int node, MetaView view)
    {
        if (entry.IsIgnored)
            return null;
        if (entry.CameMs is { } came)
            return entry.CalledMs < came ? OverloadEnd.Foreseen : OverloadEnd.Missed;
        return view.Migrations.Any(move => move.From == node && move.Stage == MigrationStage.Done
            && move.StartedMs >= entry.CalledMs && !MoveRecords.IsForPlacement(view, move))
            ? OverloadEnd.Avoided
            : OverloadEnd.InVain;
    }

    private sealed class Entry
    {
        public bool IsIgnored { get; init; }

        /// <summary>When it was first forecast; null: never.</summary>
        public long? CalledMs { get; set; }

        /// <summary>The latest time that it was forecast for.</summary>
        public long DueMs { get; set; }

        /// <summary>Start of the first step over the limit; null: none was.</summary>
        public long? CameMs { get; set; }
        public long OverUntilMs { get; set; }
    }
}

/// <summary>A node in one round. <paramref name="DueMs"/>: when an overload is forecast for, null where none is. The
/// other two: from the first to the last step over its limit since the round before, null where none was.</summary>
internal readonly record struct NodeSight(int Node, long? DueMs, long? OverFromMs, long OverUntilMs);

/// <summary>An overload, or the forecast of one, that is over. <paramref name="End"/> is null where it does not count.
/// </summary>
internal readonly record struct EndedOverload(int Node, OverloadEnd? End, long AtMs);
