using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Purging;
using ShardStore.Simulation.Nodes;
using ShardStore.Storage;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class PurgeTests
{
    private const string Mark = "Zq7mArK";

    private readonly CalmCluster _calm = new();
    private readonly Dictionary<int, PurgeReport?> _reports = [];

    [Theory]
    [InlineData(0, true)]
    [InlineData(2_000, true)]
    [InlineData(3_100, true)]
    [InlineData(3_400, true)]
    [InlineData(3_400, false)]
    [InlineData(4_000, false)]
    public void A_purge_ends_with_no_mark_in_any_log_although_a_node_loses_power(int afterMs, bool isLeader)
    {
        var leader = _calm.NodeOf(_calm.Leader!);
        var client = new ShardConnection(leader);
        var replies = client.Send($"SET {{b}}1 {Mark}", "SET {b}2 kept", "SHARDSTORE.ONCE 1 0 1 GETDEL {b}1");
        _calm.WaitUntil(() => client.IsIdle);
        Assert.Contains(Mark, replies[2]);
        Assert.True(HasMark(leader));
        long id = 0;
        leader.OnLoop(core => core.Meta.Propose(new BeginPurge(), result => id = result.Id));
        _calm.WaitUntil(() => id > 0);
        for (var ms = 0; ms < afterMs; ms += 100)
            AskNodes(id);

        var failed = isLeader ? leader : _calm.Cluster.Node((leader.Number % 3) + 1);
        failed.Crash(losesPower: true, "killed");
        failed.Start();
        _calm.WaitUntil(() => AskNodes(id));

        Assert.DoesNotContain(_calm.Cluster.Nodes, HasMark);
        _calm.WaitUntil(() => _calm.IsAtRest && _calm.Leader is not null);
        var session = Assert.Single(FoundRecords.In(_calm.Leader!.Machine.Store, KeySpace.Session), IsOnceSession);
        Assert.Equal(10, _calm.Leader.Machine.Store.LengthOf(KeySpace.Session, session.Key));
        Assert.Equal(1, _calm.Leader.Machine.Store.KeyCount);

        static bool IsOnceSession((byte[] Key, ulong Sequence) record) => record.Key.Length == 10;
    }

    private static bool HasMark(SimulatedNode node) => node.Disk.ListFiles("log").Any(name =>
    {
        using var file = node.Disk.Open(Path.Combine("log", name));
        var bytes = new byte[file.Length];
        file.ReadAt(0, bytes);
        return System.Text.Encoding.Latin1.GetString(bytes).Contains(Mark, StringComparison.Ordinal);
    });

    /// <summary>Returns whether all nodes are done.</summary>
    private bool AskNodes(long id)
    {
        _reports.Clear();
        foreach (var node in _calm.Cluster.Alive)
        {
            node.OnLoop(core => core.Questions.Ask(
                node.Number, PurgeQuestions.Continue, id, answer => _reports[node.Number] = answer.Value));
        }
        _calm.Run(100_000);
        return _calm.Cluster.Nodes.All(node => _reports.GetValueOrDefault(node.Number) is { WaitsFor: null });
    }
}
