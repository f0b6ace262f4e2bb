namespace ShardStore.Node.Coordination.Transactions;

/// <summary>The transactions for which this node has prepared shards, and may still send a commit step. What it knows
/// about them may be in no surviving log, so a recovery from a lost majority waits for them. Thread-safe.</summary>
internal sealed class OpenCommits
{
    private readonly Lock _gate = new();
    private readonly HashSet<long> _open = [];
    private long _last;

    /// <summary>Returns a positive number for <see cref="End"/>.</summary>
    public long Begin()
    {
        lock (_gate)
        {
            _open.Add(++_last);
            return _last;
        }
    }

    public void End(long number)
    {
        lock (_gate)
            _open.Remove(number);
    }

    /// <summary>Returns a function that says whether all transactions that are open now have ended.</summary>
    public Func<bool> Watch()
    {
        long last;
        lock (_gate)
            last = _last;
        return () =>
        {
            lock (_gate)
                return _open.All(number => number > last);
        };
    }
}
