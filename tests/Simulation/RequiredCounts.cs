using ShardStore.Simulation.Clients;

namespace ShardStore.Simulation;

/// <summary>What every long enough set of seeds must have seen: a path that was never taken proves nothing.</summary>
public static class RequiredCounts
{
    public static IReadOnlyList<string> All { get; } =
    [
        "fault: crash", "fault: all crash", "fault: partition", "fault: one way", "fault: broken connection",
        "fault: clog", "fault: pause", "fault: held loop", "fault: slow disk", "fault: failed sync",
        "fault: wall clock jump", "fault: machine suspended", "fault: new address",
        "fault: clocks stopped", "paused leaders replaced", "pipelines: commands ordered across shards",
        "fault: stall in a turn", "fault: lossy network", "fault: torn commit", "fault: power lost",
        "fault: process killed", "fault: planned stop", "fault: late answers", "fault: reply lost",
        "fault: frame of an old connection", "fault: frame twice",
        "fault: edge of a lease", "fault: restart inside a lease", "fault: leader alone as its lease ends",
        "fault: figure 8", "fault: figure 8 played", "fault: leader cut off as it answers", "new leaders asked",
        "fault: full disk", "damage: bits flipped", "damage: files made unreadable", "damage: refused",
        "damage: replaced before it was read", "damage: found while running", "damage: repaired while running",
        "damage: met by a write",
        "damage: stores replaced", "damage: stores replaced and brought up to date from the own log",
        "fault: crash in an installation", "fault: crash in an installation over a cut log",
        "fault: slow disk of a leader",
        "fault: deaf in a handover", "fault: late word in a handover",
        "died in a write", "died in a sync", "died in a change of files or blobs",
        "sectors lost", "sectors torn", "starts with another number of loops", "stores opened while serving",
        "elections won", "old leader beside a new one", "old leaders asked", "leases held",
        "meta leader changed during a move",
        "log bytes moved", "entries read from disk", "checkpoints", "snapshots installed", "stores compacted",
        "replica moves asked", "replica moves done", "replica moves failed",
        "leader transfers asked", "leader transfers done", "cancels asked",
        "splits done", "merges done", "splits and merges cancelled", "meta leader changed during a split or merge",
        "fault: in the cutover of a split or merge", "turns of a child that lost its parents",
        "nodes joined", "fault: node lost for good", "replica count changes", "replica additions done",
        "replica removals done", "fault: initial node never starts", "fault: cut link",
        "lasting fault: cut link", "lasting fault: loss in one direction", "lasting fault: hung disk",
        "lasting fault: flapping node",
        "reads at a leader", "reads at a follower", "reads at a learner", "reads met a leader without a lease",
        "redirects", "unknown outcomes", "writes sent again", "repeats answered from the session",
        "repeats met at another node", "repeats met at a replica that moved in",
        "keys expired", "expiries watched on two clocks", "keys prefetched", "groups fell asleep among faults",
        "forwarded requests", "forwarded requests repeated", "replica reads",
        "jobs delivered", "jobs put back", "jobs delivered again after a crash",
        "pops from h1", "pops from l1", "pops from s1", "pops from x1", "pops from z1",
        "fault: cold key in a pipeline", "fault: lease ends in a pipeline", "fault: leader transfer in a pipeline",
        "fault: maxmemory reached", "keys evicted", "large values read", "move notifications",
        "pipelines: operations checked", "pipelines: redirects", "pipelines: refusals", "pipelines: unknown outcomes",
        "pipelines: elements popped", "pipelines: pops that timed out", "pipelines: commands across shards",
        "pipelines: commands ordered across hash tags",
        "pipelines: ReadOnly connections answered by a node that does not lead",
        "pipelines: Notified connections answered by a node that does not lead",
        "pipelines: Standalone connections answered by a node that does not lead",
        "transactions: checked for cycles", "transactions: completed", "transactions: retried",
        "transactions: lock waits", "transactions: intents recovered", "transactions: batches grown",
        "transactions: locked before they ran", "transactions: expired leases checked",
        "transactions: watches that held", "transactions: watches that failed",
        "transactions: locked keys read after a decision", "backups: cuts checked", "backups: cuts that failed",
        "changes: streams checked", "changes: increments checked", "changes: resyncs",
        .. SignalKinds.Readers.Select(reader => $"pipeline order: checked for {reader.Name}"),
        .. OnBothPorts("GET", "MGET", "SET", "GETSET", "MSET", "PSETEX", "EXEC", "EVAL", "EVAL_RO", "RPUSH", "BLPOP"),
    ];

    private static IEnumerable<string> OnBothPorts(params string[] commands) => commands.SelectMany(
        name => new[] { $"pipelines: {name} on the cluster port", $"pipelines: {name} on the standalone port" });
}
