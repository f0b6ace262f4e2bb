namespace ShardStore.Node.Requests;

/// <summary>Where a request for one shard goes after the connection has checked it. The router redirects, holds or
/// executes it.</summary>
public interface IRequestRouter
{
    /// <summary>Takes the request over. Later, on any thread, exactly one of <see cref="ClientRequest.Complete"/>
    /// and <see cref="ClientRequest.Fail"/> is called on it, once; afterwards it belongs to its connection again.
    /// Requests of one connection to one shard take effect in the order they were submitted: a read sees the writes
    /// submitted before it.</summary>
    void Submit(ClientRequest request);

    /// <summary>Answers a request at once, on the caller's thread, if that is possible; then it is complete. Only for
    /// one whose connection has nothing else under way. False: nothing has happened.</summary>
    bool TryAnswer(ClientRequest request) => false;

    /// <summary>Takes over a request about a whole shard that this node does not lead any more, for the one that does.
    /// </summary>
    void SubmitElsewhere(ClientRequest request);
}
