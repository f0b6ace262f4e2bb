using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>What has been told of each condition and what is due: once that it began, and once that it has ended. It
/// holds states instead of messages, so that a receiver that was away for long hears what is still of interest.
/// </summary>
internal sealed class NoticeLedger
{
    /// <summary>Conditions beyond it are counted only: with thousands of shards without a leader nobody reads on.
    /// </summary>
    public const int NoticesMax = 500;

    /// <summary>Most that one message tells.</summary>
    public const int DueMax = 50;

    /// <summary>What ends for a shorter time than this has not ended.</summary>
    private const long SettleMs = 10_000;

    private readonly Dictionary<NoticeKey, Entry> _entries = [];

    /// <summary>Conditions that found no room at the last look.</summary>
    public int LeftOut { get; private set; }

    /// <summary>Goes on where the controller before ended, as far as the cluster's record reaches back.</summary>
    public static NoticeLedger After(IEnumerable<EventRecord> events)
    {
        var ledger = new NoticeLedger();
        foreach (var happened in events.Where(happened => happened.Kind == EventKinds.Notice))
        {
            if (Notice.OfEvent(happened.Data) is not var (notice, isResolved))
                continue;
            if (isResolved)
                ledger._entries.Remove(notice.Key);
            else
                ledger._entries[notice.Key] = new Entry(notice) { IsTold = true };
        }
        return ledger;
    }

    /// <summary>Takes all conditions that hold now.</summary>
    public void Update(IEnumerable<Notice> holding, long nowMs)
    {
        var seen = new HashSet<NoticeKey>();
        LeftOut = 0;
        foreach (var notice in holding.Where(notice => seen.Add(notice.Key)))
        {
            if (_entries.TryGetValue(notice.Key, out var known))
                (known.Notice, known.EndedMs) = (notice with { SinceMs = known.Notice.SinceMs }, null);
            else if (_entries.Count < NoticesMax)
                _entries[notice.Key] = new Entry(notice.SinceMs > 0 ? notice : notice with { SinceMs = nowMs });
            else
                LeftOut++;
        }
        foreach (var entry in _entries.Values.Where(entry => !seen.Contains(entry.Notice.Key)))
            entry.EndedMs ??= nowMs;
    }

    /// <summary>What is to be told now, the worst first. What ended before anybody could be told is told first as it
    /// was.</summary>
    public IReadOnlyList<DueNotice> Due(long nowMs) =>
    [
        .. _entries.Values
            .Where(entry => !entry.IsTold || nowMs - entry.EndedMs >= SettleMs)
            .OrderBy(entry => entry.Notice.Severity switch { "critical" => 0, "error" => 1, _ => 2 })
            .ThenBy(entry => entry.Notice.SinceMs)
            .Take(DueMax).Select(entry => new DueNotice(entry.Notice, entry.IsTold ? entry.EndedMs : null)),
    ];

    /// <summary>Somebody has taken these.</summary>
    public void Told(IEnumerable<DueNotice> told)
    {
        foreach (var due in told)
        {
            if (due.EndedMs is not null)
                _entries.Remove(due.Notice.Key);
            else if (_entries.TryGetValue(due.Notice.Key, out var entry))
                entry.IsTold = true;
        }
    }

    private sealed class Entry(Notice notice)
    {
        public Notice Notice { get; set; } = notice;
        public bool IsTold { get; set; }

        /// <summary>When it was first seen to hold no more; null while it holds.</summary>
        public long? EndedMs { get; set; }
    }
}

/// <summary>A notice to send: that it holds, or when it ended.</summary>
internal sealed record DueNotice(Notice Notice, long? EndedMs);
