using System.Collections.Immutable;
using System.Reflection;

namespace ShardStore.Engine;

/// <summary>Something that an older release cannot read, or would apply differently.</summary>
/// <param name="Level">The <see cref="CommandLevel"/> that enables it.</param>
/// <param name="Description">The sentence that <c>ctl upgrade status</c> shows while the feature waits.</param>
public sealed record Feature(int Level, string Description)
{
    /// <param name="level">The level of the log entry that is being applied, or else that of the cluster.</param>
    public bool IsEnabledAt(int level) => level >= Level;
}

/// <summary>The features of <see cref="CommandLevel.Current"/> wait for <c>ctl upgrade finalize</c>. No other code may
/// name that level, so their list is complete. A feature of a lower level is always on in a running cluster, and stays
/// here only if it decides how a stored log entry is replayed.</summary>
public static class Features
{
    public static Feature Release16Check { get; } = new(
        CommandLevel.Release16, "Nodes of release 1.5.0 are rejected when they connect or open a data directory.");

    public static Feature PeerAuthentication { get; } = new(
        CommandLevel.Release16, "If the cluster has a password, nodes authenticate each other also without TLS.");

    public static Feature Encryption { get; } = new(
        CommandLevel.Release16, "An existing data directory can be encrypted, and a backup's key can be rotated.");

    public static Feature AtomicJsonSets { get; } = new(
        CommandLevel.Release16, "A JSON.MSET that fails changes no document, also if it names a key twice.");

    public static Feature CanceledPops { get; } = new(
        CommandLevel.Release16, "An unconfirmed blocking pop does not return its elements to a deleted key.");

    public static Feature DumpedProducers { get; } = new(
        CommandLevel.Release16, "DUMP and RESTORE keep the IDs that a stream remembers for XADD IDMP.");

    public static Feature RdbSnapshots { get; } = new(
        CommandLevel.Release16, "SAVE, BGSAVE and redis-cli --rdb write an RDB file of one instant.");

    public static Feature ClusterPauses { get; } = new(
        CommandLevel.Release16, "CLIENT PAUSE also holds back the standalone clients of other nodes.");

    public static Feature LostPublishers { get; } = new(
        CommandLevel.Release16, "Subscribers are disconnected if a node fails that may have had messages for them.");

    public static Feature MissingKeyWatches { get; } = new(
        CommandLevel.Release14, "EXEC fails if a watched key that was missing has been created and deleted again.");

    public static Feature RecoveryAccounting { get; } = new(
        CommandLevel.Release14, "A recovery lists incomplete transactions, and never reuses a sequence number.");

    public static Feature LoggedWriteLimit { get; } = new(
        CommandLevel.Release13,
        "Replicas enforce the memory limit of a write also if the leader underestimated it.");

    public static Feature Transactions { get; } = new(
        CommandLevel.Release13, "Transactions, scripts and multi-key commands on the standalone port may span shards.");

    public static Feature Databases { get; } = new(CommandLevel.Release13, "Clients may use other databases than 0.");

    public static Feature ExpiryConflicts { get; } = new(
        CommandLevel.Release14,
        "A write across shards is repeated if a hash field or a listed key that it has read expires meanwhile.");

    public static Feature ShortestPositions { get; } = new(
        CommandLevel.Release15, "Writes, transactions and scripts print positions with the fewest digits.");

    public static Feature LimitedReadCounts { get; } = new(
        CommandLevel.Release15, "XGROUP limits ENTRIESREAD to the number of entries that were added to the stream.");

    public static Feature LeadersNearClients { get; } = new(
        CommandLevel.Release13, "Leaders move to the node whose standalone port receives their requests.");

    public static Feature Json { get; } = new(CommandLevel.Release13, "Keys may hold JSON documents.");

    public static Feature NewerDumps { get; } = new(
        CommandLevel.Release14, "RESTORE accepts the JSON documents of Redis 8.8, and keys with module metadata.");

    public static Feature BloomFilters { get; } = new(CommandLevel.Release13, "Keys may hold Bloom filters.");

    public static Feature NewerCommands { get; } = new(
        CommandLevel.Release13, "The commands and options that Redis 7.2 to 8.8 and Valkey 9 added are available.");

    public static Feature StreamLag { get; } = new(
        CommandLevel.Release13, "The lag of a consumer group returns to zero after unread entries were trimmed.");

    public static Feature ConsumerActivity { get; } = new(
        CommandLevel.Release14, "Streams record when each consumer was last active, and nodes report Redis 8.0.");

    public static Feature ShortestScores { get; } = new(
        CommandLevel.Release14, "Writes, transactions and scripts print scores with the fewest digits, as reads do.");

    public static Feature SurplusArguments { get; } = new(
        CommandLevel.Release14, "JSON and Bloom filter commands that write reject surplus arguments.");

    public static Feature Backlogs { get; } = new(
        CommandLevel.Release16, "Nodes report the requests that wait, and a saturated node is relieved at once.");

    public static Feature ClusterProfiles { get; } = new(
        CommandLevel.Release16, "A load profile may name the whole cluster.");

    public static Feature BalancingTotals { get; } = new(
        CommandLevel.Release16, "The totals of ctl gains survive a change of the controller.");

    public static Feature SlotHistory { get; } = new(
        CommandLevel.Release16, "The load history includes ranges of slots and single hot slots.");

    public static Feature QuorumReads { get; } = new(
        CommandLevel.Release16, "One exchange confirms the reads of all shards, and pipelined reads run in parallel.");

    public static Feature VariedFollowers { get; } = new(
        CommandLevel.Release16, "In a new cluster, the shards of one leader have different followers.");

    public static Feature AbsentNodes { get; } = new(
        CommandLevel.Release15, "An initial node that has never started counts as down, and can be removed.");

    public static Feature KeyUsage { get; } = new(
        CommandLevel.Release14, "Scripts, and transactions that write, may use OBJECT FREQ and OBJECT IDLETIME.");

    public static Feature OrderedHashes { get; } = new(
        CommandLevel.Release13, "Hashes of up to 512 fields keep their order also in transactions and scripts.");

    public static Feature NumberSyntax { get; } = new(
        CommandLevel.Release13, "Writes, transactions and scripts accept every number that Redis 8 accepts.");

    public static Feature LongValues { get; } = new(
        CommandLevel.Release15, "Commands on long strings and on hashes with long values touch only what they need.");

    public static Feature BulkLoads { get; } = new(
        CommandLevel.Release15, "Restores and imports write many keys at once, and restore collections exactly.");

    public static Feature ChangeStreams { get; } = new(
        CommandLevel.Release15, "The changes of keys can be captured into streams, and exported to another server.");

    public static Feature ResilientStreams { get; } = new(
        CommandLevel.Release16,
        "Change streams survive bursts, lazy consumers, SWAPDB and restores, and a deleted one stays protected.");

    public static Feature SparseBitOperations { get; } = new(
        CommandLevel.Release16, "BITOP stores a sparse result for sparse bitmaps.");

    public static Feature Standbys { get; } = new(
        CommandLevel.Release16, "A cluster can be demoted, and can follow another one as its standby.");

    public static Feature Purges { get; } = new(
        CommandLevel.Release16, "ctl purge removes deleted data from the files of all nodes.");

    public static Feature CheckedRecoveries { get; } = new(
        CommandLevel.Release15, "A recovery is rejected if a move has retired one of the replicas in its plan.");

    public static ImmutableArray<Feature> All { get; } =
    [
        .. typeof(Features).GetProperties(BindingFlags.Public | BindingFlags.Static)
            .Where(property => property.PropertyType == typeof(Feature))
            .Select(property => (Feature)property.GetValue(null)!),
    ];
}
