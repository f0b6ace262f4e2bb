namespace ShardStore.Node.Shards.Replication;

/// <summary>Limits the rate at which clients add to a shard's log, so that a copy can catch up.</summary>
internal sealed class WriteThrottle(GroupCheckpoints log)
{
    // Waiting requests are retried at least ten times per second.
    private readonly SendBudget _budget = new(secondsSaved: 0.2);
    private long _chargedBytes = log.AppliedBytes;

    public double BytesPerSecond { get; set; }

    public bool Admits(long nowMicros)
    {
        // A script can log far more than its request has.
        Charge(Math.Max(0, log.AppliedBytes - _chargedBytes));
        return _budget.IsLeft(nowMicros, BytesPerSecond);
    }

    public void Charge(long bytes)
    {
        _chargedBytes += bytes;
        _budget.Spend(bytes);
    }
}
