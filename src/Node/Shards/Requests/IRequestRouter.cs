namespace ShardStore.Node.Shards.Requests;

/// <summary>When the caller of a read learns that the replica was up to date.</summary>
public enum ReadProof
{
    /// <summary>During the read, because the leader has a lease or is the only voter.</summary>
    Immediate,

    /// <summary>The same if possible. Otherwise, the read is <see cref="ForwardingState.Unconfirmed"/>.</summary>
    Deferred,

    /// <summary>The shard's loop has already established it.</summary>
    Given,
}

/// <summary>Waits for reads that it has given to <see cref="IRequestRouter.Confirm"/>.</summary>
public interface IReadWaiter
{
    /// <summary>Called on the reads' loop, once for those that it added in a row. A read that could not be confirmed
    /// has lost its reply, and has the outcome <see cref="RequestOutcome.Skipped"/>.</summary>
    void OnReadsEnded();
}

/// <summary>The entrance to the shards of this node.</summary>
public interface IRequestRouter
{
    /// <summary>
    /// Every read of a run may turn out to be large, and a connection has room for this many of those.
    /// </summary>
    const int RunReadsMax = 8;

    /// <summary>Takes over a request, and completes it later on any thread. The requests of one
    /// <see cref="RequestSource"/> for one shard take effect in the order in which they were submitted.</summary>
    void Submit(ClientRequest request);

    /// <summary>Writes the reply of a read on the calling loop, if that is possible. The caller completes it.</summary>
    bool TryRead(int loop, ClientRequest request, ReadProof proof) => false;

    /// <summary>
    /// The same for a run of commands that only read their keys. Returns how many were answered, from the first on.
    /// </summary>
    int Read(int loop, ReadOnlySpan<ClientRequest> run, ReadProof proof) => 0;

    /// <summary>Asks other replicas about a read that is <see cref="ForwardingState.Unconfirmed"/>.</summary>
    void Confirm(int loop, ClientRequest read, IReadWaiter waiter) =>
        throw new InvalidOperationException("A router that answers no reads has none to confirm.");
}
