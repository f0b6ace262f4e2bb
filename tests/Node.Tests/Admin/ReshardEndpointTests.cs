using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Admin.Contracts;
using ShardStore.Node.Metadata;

namespace ShardStore.Node.Tests.Admin;

[Trait("Category", "Timing")]
public sealed class ReshardEndpointTests : IAsyncLifetime
{
    private const string Reshards = "/api/v1/reshards";
    private const string Split = """{"kind":"split","shards":[3]}""";
    private readonly TestCluster _cluster = new();
    private AdminBench _bench = null!;

    public async Task InitializeAsync()
    {
        foreach (var node in _cluster.State.Nodes.Values.ToList())
            _cluster.Apply(new ReportNode(node with { Level = CommandLevel.Current }));
        _bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
    }

    public async Task DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task A_split_cuts_in_the_middle_by_default_and_can_be_cancelled()
    {
        using var started = await _bench.SendAsync(HttpMethod.Post, Reshards, Split);
        Assert.Equal((202, $"{Reshards}/1"), ((int)started.StatusCode, started.Headers.Location!.ToString()));
        var one = await _bench.GetAsync($"{Reshards}/1", AdminJson.Default.ReshardView);
        Assert.Equal(("split", "Copying", null), (one.Kind, one.Stage, one.EndedUnixMs));
        Assert.Equal([new ShardRangeView(9, 4096, 5119), new ShardRangeView(10, 5120, 6143)], one.Children);

        using var cancelled = await _bench.SendAsync(HttpMethod.Post, $"{Reshards}/1/cancel");
        one = Assert.Single((await AllAsync()).Reshards);
        Assert.Equal(("Failed", "cancelled by an operator", _cluster.WallMs), (one.Stage, one.Error, one.EndedUnixMs));
    }

    [Theory]
    [InlineData("""{"shards":[3]}""", 400, "kind '': must be split or merge")]
    [InlineData("""{"kind":"split"}""", 400, "shards []: must be one shard")]
    [InlineData("""{"kind":"split","shards":[9]}""", 404, "shard '9': does not exist; shards are 1 to 8")]
    [InlineData("""{"kind":"split","shards":[3],"cuts":[7]}""", 409, "slots from 4097 to 6143")]
    [InlineData("""{"kind":"merge","shards":[3,3]}""", 400, "shards [3, 3]: must be two different shards")]
    [InlineData("""{"kind":"merge","shards":[3,4],"cuts":[7]}""", 400, "cuts [7]: must be omitted")]
    [InlineData("""{"kind":"merge","shards":[3,5]}""", 409, "only shards with adjacent slots")]
    public async Task An_invalid_request_is_rejected_with_the_reason(string body, int status, string detail)
    {
        var problem = await _bench.RefusedAsync(HttpMethod.Post, Reshards, body);
        Assert.Equal(status, problem.Status);
        Assert.Contains(detail, problem.Detail);
    }

    [Fact]
    public async Task A_cut_that_commands_have_crossed_needs_force()
    {
        _cluster.Apply(new NoteCrossings([new CrossedSlots(5000, 5200)]));
        Assert.Contains("CROSSSLOT", (await _bench.RefusedAsync(HttpMethod.Post, Reshards, Split)).Detail);
        using var forced = await _bench.SendAsync(
            HttpMethod.Post, Reshards, """{"kind":"split","shards":[3],"force":true}""");
        Assert.Equal(202, (int)forced.StatusCode);
    }

    [Fact]
    public async Task A_split_waits_until_every_node_is_upgraded()
    {
        await using var old = await AdminBench.StartAsync(new TestCluster().SourceOf(1));
        var problem = await old.RefusedAsync(HttpMethod.Post, Reshards, Split);
        Assert.Equal(503, problem.Status);
        Assert.StartsWith("A split requires that all nodes run this release.", problem.Detail);
    }

    [Fact]
    public async Task A_proposal_is_listed_with_its_command_until_it_starts()
    {
        _cluster.Decide();
        _cluster.Propose(new ReshardProposal(
            ReshardKind.Split, [new ShardId(3)], [5000, 6000], ReshardCause.Size, "too large", _cluster.WallMs));
        var all = await AllAsync();
        var proposal = Assert.Single(all.Proposals);
        Assert.Equal(
            ("approve", true, "size", "ctl split 3 --at 5000,6000"),
            (all.Splits, proposal.NeedsApproval, proposal.Cause, proposal.Command));

        _cluster.Apply(new EnableSplits());
        Assert.False(Assert.Single((await AllAsync()).Proposals).NeedsApproval);
        using var started = await _bench.SendAsync(HttpMethod.Post, Reshards, Split);
        Assert.Empty((await AllAsync()).Proposals);
    }

    private Task<ReshardsView> AllAsync() => _bench.GetAsync(Reshards, AdminJson.Default.ReshardsView);
}
