using ShardStore.Engine;

namespace ShardStore.Node.Shards.Requests;

/// <summary>What the client has chosen for a request. Its connection sets it, and every stage may read it.</summary>
internal struct RequestOptions
{
    /// <summary>The client has sent READONLY: a replica may serve its reads.</summary>
    public bool ReadOnlyConnection;

    /// <summary>If its shard has just moved, the request is forwarded instead of being redirected. A client that is
    /// notified of moves expects that, and one that sends FLUSHALL or SCAN to each node would miss the shard.</summary>
    public bool FollowsMoves;

    /// <summary>The node that serves a forwarded request is to report the next change of its keys.</summary>
    public bool WatchesKeys;

    /// <summary>CLIENT NO-TOUCH: the request does not protect its keys from eviction.</summary>
    public bool IsNoTouch;

    /// <summary>The client has sent ASKING just before.</summary>
    public bool Asking;
}

/// <summary>What the connection keeps for a request until the reply is sent.</summary>
internal struct ConnectionState
{
    /// <summary>The command that the client has called, which is counted even if another one carries it out.
    /// </summary>
    public CommandSpec Called;

    /// <summary>When it was read from its connection. Unit: microseconds of the monotonic clock.</summary>
    public long ReceivedMicros;

    /// <summary>What the connection does once the transaction has been executed.</summary>
    public List<Action>? Afterwards;

    /// <summary>What it does instead if the transaction was aborted.</summary>
    public Action? Undo;

    /// <summary>Sees the final result on the thread that completes the request, even if the client has left.</summary>
    public Action<ClientRequest>? OnCompleting;

    /// <summary>The work that admission has charged for it.</summary>
    public int Units;

    /// <summary>Admission counts its units until it is answered.</summary>
    public bool IsInFlight;

    /// <summary>Not even its reply is charged.</summary>
    public bool IsFree;

    /// <summary>Its cost is known only with its reply, and its tenant has a maximum rate.</summary>
    public bool IsOpenEnded;

    /// <summary>The reply is not sent (CLIENT REPLY OFF or SKIP).</summary>
    public bool IsSilent;

    /// <summary>The connection closes after this reply (QUIT, protocol errors).</summary>
    public bool ClosesConnection;
}

/// <summary>How far a request has come on its way to another node, a local follower or a transaction.</summary>
internal struct ForwardingState
{
    /// <summary>Receives the next completion instead of the owner, because it may have to repeat the request.</summary>
    public Action? OnAttemptEnded;

    /// <summary>The replica that has written the reply of a read, until other replicas have confirmed it.</summary>
    public ReplicaView? Unconfirmed;

    /// <summary>That replica had applied its log at least this far.</summary>
    public ulong AppliedIndex;

    /// <summary>This attempt of a read may be served by a follower, on the client's node or in its zone.</summary>
    public bool IsForFollower;

    /// <summary>The request was served as a copy, which the serving node has counted in its key statistics.</summary>
    public bool WasForwarded;

    /// <summary>Another node has sent the request, and delays its reply itself if a key is held.</summary>
    public bool IsFromPeer;

    /// <summary>An earlier attempt of this forwarded write has an unknown outcome, so it must not be refused.</summary>
    public bool MayHaveRun;

    /// <summary>The request may run in a transaction across shards.</summary>
    public bool MayCrossShards;

    /// <summary>The request needs such a transaction.</summary>
    public bool IsCrossShard;

    /// <summary>A transaction that it shared with other requests was refused.</summary>
    public bool RunsAlone;

    /// <summary>This step of a transaction has read a held key, and could not wait for its release.</summary>
    public bool HasMetHold;
}

/// <summary>A request's place in a <see cref="ShardQueue"/>, and what it has waited for. Owned by the shard's loop.
/// </summary>
internal struct QueueState
{
    public ShardQueue? Queue;

    /// <summary>The next request in its queue.</summary>
    public ClientRequest? Behind;

    /// <summary>Returns true if it will complete the request again later. See <see cref="KeyHolds"/>.</summary>
    public Func<ClientRequest, bool>? TryDelay;

    public ulong ArrivalTurn;

    public bool IsStarted;

    /// <summary>The shard has checked whether its keys are on disk.</summary>
    public bool IsExamined;

    /// <summary>The read must follow the entries in the log, or an entry has to record its time.</summary>
    public bool NeedsLog;

    /// <summary>The write has waited for the entries before it, so that its trial sees them.</summary>
    public bool HasAwaitedLog;

    public bool HasAwaitedLock;
}
