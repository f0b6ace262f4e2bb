namespace ShardStore.Node.Requests;

/// <summary>The entrance to the shards of this node.</summary>
public interface IRequestRouter
{
    /// <summary>Takes over a request, and completes it later on any thread. The requests of one
    /// <see cref="RequestSource"/> for one shard take effect in the order in which they were submitted.</summary>
    void Submit(ClientRequest request);

    /// <summary>Writes the reply of a read on the calling loop, if a lease allows that. The caller completes it.
    /// </summary>
    bool TryRead(int loop, ClientRequest request) => false;
}
