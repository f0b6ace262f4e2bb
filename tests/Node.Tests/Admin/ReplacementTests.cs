using System.Net;
using System.Net.Http.Json;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Tests.Admin;

/// <summary>When the cluster lets an empty node take the name of a member.</summary>
public sealed class ReplacementTests
{
    private readonly TestCluster _cluster = new();

    public ReplacementTests()
    {
        foreach (var node in _cluster.State.Nodes.Values.ToList())
            _cluster.Apply(new ReportNode(node with { Level = CommandLevel.Previous }));
    }

    [Theory]
    [InlineData(new[] { 1, 2, 3, 4 }, "can be replaced only once it is down")]
    [InlineData(new[] { 1 }, "has no majority without it")]
    public async Task A_member_keeps_its_place(int[] running, string reason)
    {
        Assert.Contains(reason, (await JoinAsync(running)).Text);
        Assert.Equal("n2", _cluster.State.Nodes[2].Name);
    }

    [Fact]
    public async Task The_former_node_is_renamed_and_drained_once_and_cannot_report_again()
    {
        var former = _cluster.State.Nodes[2];
        _cluster.Apply(new SetMaintenance(2, 900_000));

        Assert.Equal(HttpStatusCode.OK, (await JoinAsync([1, 3, 4])).Status);
        Assert.Equal(HttpStatusCode.OK, (await JoinAsync([1, 3, 4])).Status);

        Assert.Equal(["n1", "n2-lost-2", "n3", "n4", "n2"], _cluster.State.Nodes.Values.Select(node => node.Name));
        Assert.True(_cluster.State.Nodes[2] is { Draining: true, MaintenanceUntilMs: 0 });
        Assert.False(_cluster.Apply(new ReportNode(former)).Ok);
    }

    [Fact]
    public async Task The_name_of_a_node_that_a_recovery_has_removed_is_free()
    {
        Assert.True(_cluster.Apply(new RecoverCluster([2], [], IsSealed: false, CommandLevel.Current)).Ok);

        Assert.Equal(HttpStatusCode.OK, (await JoinAsync([1, 3, 4])).Status);
        Assert.Equal("n2", _cluster.State.Nodes[5].Name);
    }

    private async Task<(HttpStatusCode Status, string Text)> JoinAsync(int[] running)
    {
        _cluster.Pass(15, heard: running);
        await using var bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
        var request = new EntryRequest
        {
            Name = "n2",
            Host = "127.0.0.1",
            Port = 7002,
            PeerHost = "127.0.0.1",
            PeerPort = 7102,
            AdminPort = 8002,
            Zone = "",
            CapacityCores = 1,
            Nonce = "once",
            Replaces = true,
        };
        using var http = new HttpClient();
        using var answer = await http.PostAsJsonAsync(
            $"http://{bench.Server.EndPoint}/api/v1/nodes?level={CommandLevel.Current}", request,
            AdminJson.Default.EntryRequest);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }
}
