namespace ShardStore.Node.Requests;

/// <summary>Counts the requests of one connection that are with the router. They enter on the connection's loop, and
/// leave on whichever thread completes them.</summary>
public sealed class RequestsInFlight
{
    private int _all;
    private int _writes;
    private int _loggedReads;

    public bool Any => Volatile.Read(ref _all) > 0;
    public bool AnyWrite => Volatile.Read(ref _writes) > 0;
    public bool AnyLoggedRead => Volatile.Read(ref _loggedReads) > 0;

    /// <summary>Each read in the log takes the following ones there too. A client that never pauses would not return
    /// to reads under the lease, so its connection has to wait for the outstanding replies once.</summary>
    public bool MustDrain => AnyLoggedRead && !AnyWrite;

    public void Enter(bool isWrite)
    {
        Interlocked.Increment(ref _all);
        if (isWrite)
            Interlocked.Increment(ref _writes);
    }

    public void AddLoggedRead() => Interlocked.Increment(ref _loggedReads);

    public void Leave(bool isWrite, bool isLoggedRead)
    {
        if (isWrite)
            Interlocked.Decrement(ref _writes);
        if (isLoggedRead)
            Interlocked.Decrement(ref _loggedReads);
        Interlocked.Decrement(ref _all);
    }
}
