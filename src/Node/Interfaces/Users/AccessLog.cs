using System.Diagnostics;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>What was refused lately, for ACL LOG: the newest first, the same again within a minute as one. Any thread.
/// </summary>
public sealed class AccessLog
{
    private const int SameSeconds = 60;
    private const int ObjectLengthMax = 128;
    private readonly Lock _gate = new();
    private readonly LinkedList<Entry> _entries = [];
    private readonly long[] _counts = new long[Enum.GetValues<RefusalKind>().Length];
    private long _nextId;

    public Entry[] Entries
    {
        get
        {
            lock (_gate)
                return [.. _entries];
        }
    }

    /// <summary>Entries that are kept; acllog-max-len.</summary>
    public int LengthMax { get; set; } = 128;

    /// <summary>The number of refusals, including those that are no longer in the log.</summary>
    internal long CountOf(RefusalKind kind) => Volatile.Read(ref _counts[(int)kind]);

    internal void ResetCounts() => Array.Clear(_counts);

    internal void Add(RefusalKind kind, string context, string about, string user, Func<string> client)
    {
        about = about.Length > ObjectLengthMax ? about[..ObjectLengthMax] : about;
        user = user.Length > ObjectLengthMax ? user[..ObjectLengthMax] : user;
        lock (_gate)
        {
            var same = _entries.FirstOrDefault(entry =>
                (entry.Kind, entry.About, entry.User) == (kind, about, user)
                && entry.Context == context && entry.Age.TotalSeconds < SameSeconds);
            if (same is not null)
                _entries.Remove(same);
            var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            _counts[(int)kind]++;
            _entries.AddFirst(new Entry(
                (same?.Count ?? 0) + 1, kind, context, about, user, Stopwatch.GetTimestamp(), client())
            {
                Id = same?.Id ?? _nextId++,
                CreatedUnixMs = same?.CreatedUnixMs ?? nowMs,
                UpdatedUnixMs = nowMs,
            });
            while (_entries.Count > LengthMax)
                _entries.RemoveLast();
        }
    }

    internal void Clear()
    {
        lock (_gate)
            _entries.Clear();
    }

    public sealed record Entry(
        long Count, RefusalKind Kind, string Context, string About, string User, long At, string Client)
    {
        public long Id { get; init; }
        public long CreatedUnixMs { get; init; }
        public long UpdatedUnixMs { get; init; }
        public TimeSpan Age => Stopwatch.GetElapsedTime(At);
    }
}
