namespace ShardStore.Node.Shards.Requests;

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

    /// <summary>Writes the reply of a read on the calling loop, if a lease allows that. The caller completes it.
    /// </summary>
    bool TryRead(int loop, ClientRequest request) => false;

    /// <summary>
    /// The same for a run of commands that only read their keys. Returns how many were answered, from the first on.
    /// </summary>
    int Read(int loop, ReadOnlySpan<ClientRequest> run) => 0;
}
