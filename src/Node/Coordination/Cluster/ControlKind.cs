namespace ShardStore.Node.Coordination.Cluster;

public enum ControlKind : byte
{
    /// <summary>Put <see cref="ControlRequest.Command"/> into the meta group's log; for its leader.</summary>
    ProposeMeta = 1,
    /// <summary>How a shard's group stands; for its leader.</summary>
    ShardStatus = 2,
    /// <summary>Change the group's members by <see cref="ControlRequest.Add"/> … ; for its leader.</summary>
    ChangeMembers = 3,
    /// <summary>Hand leadership to <see cref="ControlRequest.Replica"/>; for the leader.</summary>
    TransferLeader = 4,
    /// <summary>Put a hash marker into the log and tell index and hash; for the leader.</summary>
    MarkHash = 5,
    /// <summary>The hash right after <see cref="ControlRequest.Index"/>; for any replica.</summary>
    HashAt = 6,
    /// <summary>Whether the node still holds a replica.</summary>
    HasReplica = 7,
    /// <summary>Send the replica a checkpoint at <see cref="ControlRequest.Index"/> or later: its store is damaged;
    /// for the leader.</summary>
    SendCheckpoint = 8,
    /// <summary>Carry out <see cref="ControlRequest.Arguments"/>, a client's command; for the shard's leader.</summary>
    Execute = 10,
    /// <summary>Asks for the node's release and zone. <see cref="NodeRelease.Of"/> interprets the reply.</summary>
    TellLevel = 9,
    /// <summary>Who the ticket and request in <see cref="ControlRequest.Arguments"/> are for: the reply, with an index
    /// of 1 where the ticket is good.</summary>
    TellAsker = 11,
    /// <summary>The version of the users that the node has applied, as the reply's index. Since release 1.2.0.
    /// </summary>
    UsersVersion = 12,

    /// <summary>How far the replica of a new shard is; for any replica.</summary>
    CopyStatus = 13,

    /// <summary>Seal the shard in favor of <see cref="ControlRequest.Ranges"/>; for its leader.</summary>
    Seal = 14,

    /// <summary>The two questions of <see cref="SlotLoadQuery"/>; for any node.</summary>
    LoadBySlot = 15,
    LoadByHour = 16,

    /// <summary>Like <see cref="UsersVersion"/>, for the scripts and functions.</summary>
    ScriptsVersion = 17,

    /// <summary>The same for the parameters of CONFIG SET.</summary>
    ParametersVersion = 18,

    /// <summary>Record the level in <see cref="ControlRequest.Index"/> in the data directory. It is sent only once all
    /// nodes are known to support that level.</summary>
    PrepareFinalization = 19,

    /// <summary>Reply once the clients that wait for the key in the only argument have been served.</summary>
    ServeWaiters = 20,

    /// <summary>The source of the script with that digest, and as the index the version of the last flush.</summary>
    FindScript = 21,

    /// <summary>Stop the long-running scripts, or the functions if the index is 1.</summary>
    KillScripts = 22,

    /// <summary>Which shards the transactions of the node's clients use together.</summary>
    JointUses = 23,

    /// <summary>Raise the shard's key versions to <see cref="ControlRequest.Index"/>; for its leader.</summary>
    RaiseVersions = 24,

    /// <summary>The three requests of a continuous backup; for any node.</summary>
    ReportReplicas = 25,
    Upload = 26,
    AnnounceArchive = 27,

    /// <summary>The two requests of a recovery from a lost majority; for any node.</summary>
    ReportSurvivor = 28,
    ForceRecovery = 29,

    /// <summary>Answer and disconnect all clients, before the node's removal. The reply's index is 0 once that is done.
    /// </summary>
    ReleaseClients = 40,

    /// <summary>How many requests the node's clients have sent to each shard since the last such question.</summary>
    EntryRates = 30,

    /// <summary>The recent transactions in the node's logs, for the plan of a recovery.</summary>
    TraceTransactions = 31,
}
