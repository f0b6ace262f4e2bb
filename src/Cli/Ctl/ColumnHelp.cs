namespace ShardStore.Cli.Ctl;

/// <summary>Explains the columns of the tables in the help of their commands.</summary>
internal static class ColumnHelp
{
    private static readonly Dictionary<string, (string Column, string Meaning)[]> s_byCommand = new()
    {
        ["nodes"] =
        [
            ("node", "The name of the node. * marks the controller."),
            ("clients", "The address that clients connect to."),
            ("cores", "The CPU capacity of the node (--capacity-cores)."),
            ("cpu", "The share of that capacity that is in use."),
            ("shards", "The share of that capacity that is used for the requests of shards."),
            ("memory", "The memory that the process uses."),
            ("disk out", "Bytes written to disk per second."),
            ("net in, net out", "Bytes received and sent per second."),
            ("fsync p99", "The 99th percentile of the time that a sync of the log takes."),
            ("ops, p99", "Requests per second, and the 99th percentile of their latency."),
            ("leads, replicas", "The number of shards that the node leads, and of replicas that it holds."),
            ("age", "The age of the node's latest sample. After 5 s, its metrics are shown as -."),
            ("frames", "The number of samples that the answering node has received from this one."),
        ],
        ["shards"] =
        [
            ("leader", "The node that serves the shard, or none if the shard cannot serve requests."),
            ("term", "The Raft term, which increases with every election."),
            ("replicas", "The nodes that hold the shard. ? marks a replica that cannot vote yet."),
            ("reads, writes", "Requests per second. Metrics that are not current are shown as -."),
            ("bytes in, bytes out", "Bytes received from clients and sent to them per second."),
            ("cores", "The CPU that the shard uses on its leader."),
            ("p99", "The 99th percentile of request latency."),
            ("size", "The size of one replica."),
            ("moving", "The id of the move that is in progress; see ctl migrations."),
        ],
        ["topology"] =
        [
            ("votes", "The zone's votes in the metadata group."),
            ("leads, replicas", "The number of shards that are led in the zone, and of replicas that it holds."),
            ("round trip", "The shortest one of about the last minute."),
            ("bandwidth", "The highest rate that a copy has reached. The link may carry more."),
            ("replication", "Raft messages from the first zone to the second."),
            ("forwarding", "Forwarded requests and their replies."),
            ("copies", "Checkpoints that moves and repairs send."),
        ],
        ["tenants"] =
        [
            ("served, rejected", "The units of work per second that the whole cluster served and rejected."),
            ("demand", "The same, plus an estimate of what delayed clients would have sent."),
            ("max, reserved", "The maximum and the reserved units per second."),
            ("peak", "The highest demand that is forecast within the policy's horizon."),
            ("p99", "The 99th percentile of request latency on the slowest node, without the delay."),
            ("delay", "The time for which its connections are delayed per second, summed over all of them."),
            ("stored, quota", "The size of one replica of its databases, and its limit."),
            ("full at", "When the data is expected to reach the quota."),
        ],
        ["changes"] =
        [
            ("size, limit", "The size of one replica of all partitions, and the size beyond which they are trimmed."),
            ("backlog, delay", "The changes that have not reached the stream yet, and the age of the oldest."),
            ("lag, oldest", "The entries that a group has not read or acknowledged, and the age of the oldest."),
            ("of limit", "The share of the size limit or the retention that the lag takes."),
            ("missed", "The entries that were trimmed before the group read them."),
        ],
        ["migrations"] =
        [
            ("kind", "A leader transfer copies no data. The other kinds move, add or remove a replica."),
            ("moved, sent", "The data that has been copied, and its size after compression."),
            ("reads", "The share of the shard's reads that the destination serves."),
            ("held", "The longest time that a request waited during the switchover."),
            ("left", "The estimated time until the copy is complete."),
        ],
        ["recommendations"] =
        [
            ("id", "The number to pass to ctl approve or ctl veto."),
            ("rank, urgency", "The position in the order of priority, and the urgency from 0 to 100."),
            ("breach P50", "When the probability that the source has exceeded its limit reaches 50 %."),
            ("breach alert", "When that probability is high enough for the balancer to act."),
            ("move", "The estimated duration of the move."),
            ("deadline, planned", "The latest time at which the move should start, and its planned start."),
            ("rejected", "The number of alternatives that were rejected; see ctl why."),
        ],
        ["outcomes"] =
        [
            ("move", "The id of the move, for ctl why."),
            ("source without, with", "The load of the source without and with the move, as forecast → actual."),
            ("over", "The time that the source spent over its limit, without → with the move."),
            ("target", "The load of the destination, as forecast → actual."),
            ("bytes, took", "The size and the duration of the move, as planned → actual."),
        ],
        ["hotkeys"] =
        [
            ("reads/s, writes/s", "The requests for the key, estimated from samples of the last ten seconds."),
            ("of node", "The key's share of all requests to that node."),
        ],
    };

    public static bool Covers(string command) => s_byCommand.ContainsKey(command);

    public static void Write(string command, TextWriter output)
    {
        if (!s_byCommand.TryGetValue(command, out var columns))
            return;
        var table = new FittedTable(["column", "meaning"]) { HasNames = false };
        foreach (var (column, meaning) in columns)
            table.Row(Screen.Text($"  {column}"), Screen.Text(meaning));
        output.WriteLine("Columns:");
        Screen.Open(output, output == Console.Out && !Console.IsOutputRedirected).Write(table);
        output.WriteLine();
    }
}
