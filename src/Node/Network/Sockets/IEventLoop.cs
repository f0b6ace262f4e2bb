namespace ShardStore.Node.Network.Sockets;

/// <summary>What a client connection needs from its event loop.</summary>
internal interface IEventLoop
{
    /// <summary>The loop's position among the loops of its node.</summary>
    int Index { get; }

    /// <summary>Whether the caller runs on this loop.</summary>
    bool IsCurrent { get; }

    /// <summary>A receive buffer that all of the loop's sockets share. Loop only.</summary>
    byte[] Buffer { get; }

    /// <summary>When the loop last looked for ready sockets, by the monotonic clock.</summary>
    long RoundStartMicros { get; }

    /// <summary>Runs an item on the loop. Any thread.</summary>
    void Post(ILoopItem item);

    /// <summary>Runs an item at the end of this iteration, after the work of the shards. Loop only.</summary>
    void AtEnd(ILoopItem item);
}
