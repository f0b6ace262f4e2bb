using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>What each alert means and what to do about it. Every node serves it, so that it is at hand during an
/// outage, and docs/runbook.md is generated from it. The first step is also shown next to the alert.</summary>
internal static class Runbook
{
    /// <summary>The most urgent entry is first.</summary>
    public static IReadOnlyList<RunbookEntryView> Entries { get; } =
    [
        Entry("clusterConflict", "Two clusters claim the same initial nodes",
            "Initial nodes with empty disks were made to bootstrap a second cluster.",
            "Check whether the nodes' volumes are mounted, and decide which cluster to keep.",
            "To keep the older cluster, stop all nodes of the new one, and start them with their original `--dir`.",
            "To keep the new cluster, stop the nodes of the older one, and run `ctl keep-cluster` on the new one. "
            + "Then start the stopped nodes with an empty `--dir`."),
        Entry("shardWithoutMajority shardWithoutLeader noController", "A group has no leader or no majority",
            "A shard serves requests only while a majority of its replicas can elect a leader. The same applies to the "
            + "metadata group, without which nothing can be changed, moved or repaired.",
            "Start the nodes that are down with their existing data directories, or restore the network between them. "
            + "If they are lost for good, run `ctl recover plan --lost NAMES`.",
            "Run `ctl status` against another node. A node that is cut off reports all the others as down.",
            "Do not restart the remaining nodes, and do not start a node with an empty directory under its old name.",
            "`ctl recover apply --lost NAMES --yes` makes the survivors serve again, and may lose recent writes."),
        Entry("diskFull", "A disk is full", "The node is rejecting writes.",
            "Free disk space or move shards off the node. It resumes automatically."),
        Entry("nodeDown", "A node is down",
            "For 10 s, the node has not responded, or has been unable to write to its disk or to apply the cluster "
            + "metadata. Its shards continue to serve if they still have a majority.",
            "Start the node with its existing data directory, or replace it if its disk is lost.",
            "If its process is running, check its log, its disk and the network between the nodes' peer ports.",
            "To replace it, start a node with a different `--id` and with `--join-existing`. Then run "
            + "`ctl drain NAME --watch` and `ctl remove NAME` for the old node.",
            "Run `ctl can-stop NAME` before you stop any other node."),
        Entry("damage", "A node has corrupt data", "The node has found corrupt data on its disk.",
            "Leave the node running until it has repaired itself from the other replicas.",
            "If the alert persists, check `ctl events`, and see \"Data corruption\" in the manual's failure cases."),
        Entry("backupBehind backupFailing", "The continuous backup is not working",
            "An operation on the repository has failed, or the newest restorable time is more than a minute old.",
            "Run `ctl backup status`, and fix the problem that it reports. The backup then catches up by itself.",
            "If the repository has lost objects, start a new backup with `ctl backup start --to OTHER`."),
        Entry("backupDiverged", "The cluster no longer continues its backup",
            "The nodes' disks were restored from a snapshot or copied, so new writes are not backed up.",
            "Run `ctl backup start --to OTHER`, and change `backup-to` if the nodes have that setting.",
            "Keep the old repository if you need the writes that were undone. It can still be restored."),
        Entry("backupNotRunning", "The configured backup is not running",
            "A node has the setting `backup-to`, but cannot start that backup, or the backup has been stopped.",
            "Fix the problem that the alert names. The node tries again at least once a minute.",
            "To resume a stopped backup, run `ctl backup start --to REPOSITORY`. To end it, remove the setting."),
        Entry("standbyBehind standbyFailing", "The standby does not keep up with its primary",
            "The data of the standby is more than a minute old, or a node cannot replay a shard.",
            "Run `ctl standby status`, and fix the problem that it reports. The standby then catches up by itself.",
            "If the archived time is old too, run `ctl backup status` on the primary."),
        Entry("clusterDemoted", "The cluster is no longer the primary",
            "The cluster rejects requests, because it has been demoted or a standby has been promoted.",
            "Run `ctl standby status`, which names the next step of the switchover."),
        Entry("changeStreamBlocked", "A change stream cannot be written",
            "Changes wait in their shards, because the stream's key holds another value, its disk is full, or its "
            + "shard is unavailable. A shard whose backlog exceeds the limit replaces it by a `resync` entry.",
            "Run `ctl changes list`, and fix the problem that it reports. The stream then catches up by itself.",
            "If there is no problem but the delay grows, create the stream again with more `--partitions`."),
        Entry("balancerFailing", "The balancer is failing",
            "At least three of the controller's rounds have failed with an internal error. A failed round starts no "
            + "move, repair, split or scaling operation. The alert ends when three rounds in a row succeed.",
            "Look for \"A balancing round failed\" in the controller's log, and report the error as a bug.",
            "If the failures began with a change of the policy, undo it with `ctl policy rollback`.",
            "Until the rounds succeed again, move shards with `ctl migrate`."),
        Entry("scalingFailed scalingBlocked", "Automatic scaling does not work",
            "The provider failed, a node did not join, a drain stalled, or the policy keeps the cluster from growing.",
            "Run `ctl scale` for the cause, and check the logs of the controller and of the new nodes.",
            "Failed calls are retried automatically. `ctl scale --mode recommend` abandons the operation."),
        Entry("tenantStorageFull", "A tenant has reached its storage quota",
            "Writes that would add data to the tenant's databases are rejected. Other tenants are not affected.",
            "Delete some of the tenant's keys, or raise its `bytesMax` with `ctl policy set FILE`."),
        Entry("overload", "A node is overloaded", "The node uses more of a resource than the policy allows.",
            "Check `ctl recommendations`. If no move helps, run `ctl plan` and add a node."),
        Entry("underReplicated", "Shards have too few replicas",
            "Some shards have fewer live replicas than the replica count. The alert says when repair starts or what "
            + "prevents it.",
            "Follow the repair with `ctl migrations`, and do not stop a node until it has finished.",
            "If the cluster has too few nodes, as after `ctl recover`, add nodes with `--join-existing`."),
        Entry("linkDown", "Two nodes cannot reach each other",
            "A third node relays their traffic, which adds latency and load. All keys are served.",
            "Check the firewalls and routes between the peer ports of the two nodes, in both directions.",
            "Repair the link before you stop another node, which may be the only one that reaches both."),
        Entry("nodeUnstable", "A node keeps failing",
            "The node has failed again within five minutes. The balancer gives it no leaders for 30 s, and doubles "
            + "that time after each further failure, up to four minutes.",
            "Check `ctl events` and the node's log for restarts and stalls, and its machine for a lack of memory.",
            "If the failures continue, add a node and run `ctl drain NAME`."),
        Entry("addCapacity", "The cluster needs more capacity",
            "No other node has room for the load that a node must shed. The alert says how much capacity is missing.",
            "Add a node with `--join-existing`. `ctl scale` shows how many nodes are needed."),
        Entry("spreadShard", "One shard overloads its node", "The shard would overload any other node too.",
            "Check `ctl reshards` for a proposed split.",
            "If a single slot causes the load, find its keys with `ctl hotkeys` and spread them over more slots."),
        Entry("spreadClients", "One node has too many clients",
            "Forwarding requests for its own clients overloads a node, and no move takes that work away.",
            "Connect the clients to the standalone ports of more nodes, through a load balancer for example.",
            "Cluster clients avoid forwarding altogether, because they connect to each leader."),
        Entry("throttle", "No move can finish in time", "A node will be overloaded before a move can relieve it.",
            "Reduce the load by the amount that the alert gives, until a move has finished."),
        Entry("overloadForecast", "An overload is expected", "The forecast of a node exceeds the policy's limit.",
            "Check `ctl recommendations`. If no move helps, run `ctl plan` and add a node."),
        Entry("tenantStorageForecast tenantRateForecast", "A tenant is expected to reach a quota",
            "The tenant's data will reach its `bytesMax` within a day, or its demand will exceed its `unitsMax` within "
            + "the policy's horizon.",
            "Check `ctl tenants`. If the growth is intended, raise the quota with `ctl policy set FILE`."),
        Entry("changeConsumerBehind", "A consumer of a change stream is falling behind",
            "The lag of a consumer group takes more than half of the stream's retention or size. Entries beyond those "
            + "limits are trimmed even if they have not been read, and the consumer must then scan the keys again.",
            "Start the consumer, or make it faster. If it is no longer needed, remove it with `XGROUP DESTROY`.",
            "If the stream's name begins with `export-`, resume `shardstore export`, or run `ctl changes delete`."),
        Entry("backupGap", "The continuous backup has a gap",
            "Log entries were deleted before they could be archived. Earlier and later times can be restored.",
            "Check `ctl events` and the nodes' logs for an outage of the repository. The alert ends after an hour."),
        Entry("indexMemory", "The index of the keys is outgrowing the memory",
            "The hash indexes of the node's shards need nearly all of `memory-mb` or more, now or with a quarter more "
            + "keys. They cannot be moved to disk, so the node then exceeds that setting and may run out of memory.",
            "Raise `memory-mb` and restart the node, or add a node. An index takes up to 40 bytes per key while it "
            + "grows."),
        Entry("certificateExpiry", "A TLS certificate is about to expire",
            "The node's certificate, or a CA that has signed it, has less than 14 days and less than a quarter of its "
            + "lifetime left. Once it has expired, new TLS connections to the node fail.",
            "Replace the node's certificate and key, and add a new CA to `tls-ca-file` everywhere before that. The "
            + "node reloads the files without a restart."),
        Entry("slowDisk", "A disk is much slower than the others",
            "The node's log syncs have been several times slower than those of the other nodes for 10 s. The balancer "
            + "moves its leaders away, and returns them when the disk has recovered.",
            "Check the disk and its limits, and whether another process is using it.",
            "If it stays slow, add a node and run `ctl drain NAME`. Until then, the loss of another node makes writes "
            + "wait for this disk."),
        Entry("fsyncSlow", "A disk is slow", "The 99th percentile of log sync time is over 500 ms.",
            "Check the disk, and whether another process is using it."),
        Entry("migrationStuck", "A move is stuck", "A stage of a move has taken more than 5 minutes.",
            "`ctl migrations` shows the time left and what limits the copy. A move that cannot finish rolls back."),
        Entry("stall", "A node stalled in the last ten minutes", "An internal operation took more than 2 s.",
            "If it happens again, check the node's machine for a lack of CPU or memory and for a slow disk."),
        Entry("electionTimeoutShort", "The election timeout is too short for the network",
            "`election-ms` is less than ten round trips between two zones. A single lost packet can then cause an "
            + "election.",
            "Check the round trips with `ctl topology`.",
            "If they are normal, stop all nodes, and start them with the `election-ms` that the alert gives."),
        Entry("zoneViolation", "Replicas share a zone", "Some shards have more replicas in one zone than necessary.",
            "Wait for the moves, unless the alert says that the policy prevents them."),
        Entry("singleLoss", "A single loss would stop the cluster",
            "One node, zone or region has at least half of the votes of the metadata group or of some shards. With "
            + "only two zones or two regions, this is always the case.",
            "Add nodes in a third zone or region. Votes and replicas then move by themselves.",
            "If you accept the risk, keep a continuous backup outside the zone or region that the alert names."),
        Entry("zoneInTwoRegions", "A zone name is used in two regions",
            "Nodes with the same `zone` have different values of `region`, and are treated as one zone.",
            "Give each zone a name of its own, such as `eu-a` and `us-a`, and restart its nodes one at a time."),
        Entry("zoneMismatch", "A node's zone or region is missing or misspelled",
            "Only some nodes have a `zone` or a `region`, or two names differ only in case.",
            "Correct the settings of the nodes that the alerts name, and restart them one at a time."),
        Entry("unknownZone", "The policy names a zone or region without nodes",
            "A name in the policy's `topology` matches no node, so it has no effect.",
            "Correct it with `ctl policy set`, unless its nodes are about to join."),
        Entry("drainBlocked", "A drain cannot finish",
            "No other node may accept some of the node's replicas.",
            "Follow the advice in the alert. The drain then continues by itself."),
        Entry("unevenPlacement", "The placement is uneven",
            "A node's leaders, replicas or bytes differ from its fair share by more than 20% and by more than two "
            + "shards, and nothing has moved for a minute.",
            "Check `ctl recommendations`, pinned shards and vetoes."),
        Entry("thrash movesDoNotHelp movesNotNeeded forecastError", "The balancer needs tuning",
            "The balancer moves a shard back and forth, its moves do not help or were not needed, or its forecasts are "
            + "too low.",
            "Change the setting that the alert names with `ctl policy set FILE`."),
        Entry("forecastModel", "The forecast model is not in use",
            "The neural network (LSTM) model could not be loaded. The other forecast methods still work.",
            "Fix the cause that the alert gives, or load another model with `ctl model load FILE`."),
    ];

    /// <summary>The position of an alert's entry, or the number of entries if it has none.</summary>
    public static int RankOf(string kind) => Entries.TakeWhile(entry => !entry.Kinds.Contains(kind)).Count();

    public static RunbookEntryView Of(string kind) => Entries.ElementAtOrDefault(RankOf(kind))
        ?? Entry(kind, $"The alert {kind} is firing", "", "Check `ctl alerts` and `ctl events`.");

    private static RunbookEntryView Entry(string kinds, string title, string meaning, params string[] steps) =>
        new(kinds.Split(' '), title, meaning, steps);
}
