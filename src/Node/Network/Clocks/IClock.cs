namespace ShardStore.Node.Network.Clocks;

/// <summary>The only source of time in the node. The simulator turns it by hand.</summary>
public interface IClock
{
    /// <summary>Never goes back and keeps running while the process is stopped; leases and deadlines use it.</summary>
    long MonotonicMicros { get; }

    /// <summary>Unix milliseconds, for expiry and for people. May jump.</summary>
    long WallMs { get; }

    /// <summary>The same for a caller that has just read <see cref="MonotonicMicros"/>.</summary>
    long WallMsAt(long monotonicMicros) => WallMs;

    /// <summary>False while nobody can tell whether <see cref="WallMs"/> is right.</summary>
    bool IsSettled => true;
}
