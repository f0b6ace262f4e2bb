using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Tests.Admin;

public sealed class ReshardEndpointTests : IAsyncLifetime
{
    private const string Reshards = "/api/v1/reshards";
    private const string Split = """{"kind":"split","shards":[3]}""";
    private readonly TestCluster _cluster = new();
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync()
    {
        foreach (var node in _cluster.State.Nodes.Values.ToList())
            _cluster.Apply(new ReportNode(node with { Level = CommandLevel.Current }));
        _bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
    }

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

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

    [Theory]
    [InlineData(5120, false, "Failed")]
    [InlineData(5120, true, "Sealing")]
    [InlineData(5121, false, "Sealing")]
    public async Task A_cut_that_is_crossed_during_the_copy_needs_force_too(int crossed, bool isForced, string stage)
    {
        _cluster.Apply(new StartReshard(ReshardKind.Split, [3], [5120], "") { IsForced = isForced });
        _cluster.Apply(new NoteCrossings([new CrossedSlots(crossed, 5200)]));
        _cluster.Apply(new AdvanceReshard(1, ReshardStage.Copying, ReshardStage.Sealing));
        Assert.Equal(stage, Assert.Single((await AllAsync()).Reshards).Stage);
    }

    [Fact]
    public async Task The_balancer_repeats_a_cancelled_split_only_after_the_cooldown()
    {
        _cluster.Decide(BalancingPolicy.Default with { Splits = SplitMode.Automatic });
        _cluster.Propose(new ReshardProposal(
            ReshardKind.Split, [new ShardId(3)], [5000], ReshardCause.Size, "too large", _cluster.WallMs));
        var round = _cluster.Round! with { Snapshot = _cluster.Round.Snapshot with { HasAllSizes = true } };
        _cluster.Apply(Assert.Single(DueAfter(seconds: 0)));

        using var cancelled = await _bench.SendAsync(HttpMethod.Post, $"{Reshards}/1/cancel");

        Assert.Empty(DueAfter(seconds: 599));
        Assert.Single(DueAfter(seconds: 600));

        IEnumerable<MetaCommand> DueAfter(int seconds) => ReshardStarts.Due(
            _cluster.ViewOf(1), round with { AtMs = round.AtMs + (1000 * seconds) }, new ShardLayouts(_cluster.Loads));
    }

    [Fact]
    public void Profiles_that_meet_in_a_merged_shard_stay_valid_and_the_first_one_applies()
    {
        _cluster.Apply(new StartReshard(ReshardKind.Split, [3], [5120], ""));
        Complete(id: 1);
        _cluster.Apply(new StartReshard(ReshardKind.Merge, [9, 10], [], ""));
        Complete(id: 2);
        var map = _cluster.ViewOf(1).Map;

        ProfileShards.Check([Growing(9), Growing(10, 4)], map);
        Assert.Equal([11, 4], ProfileShards.Resolve([Growing(9), Growing(10, 4)], map).Select(p => p.Shards.Single()));
        Assert.Throws<PolicyException>(() => ProfileShards.Check([Growing(9), Growing(3)], map));
        Assert.Throws<PolicyException>(() => ProfileShards.Check([Growing(9), Growing(11)], map));

        static UsageProfile Growing(params int[] shards) => new() { Shards = [.. shards], GrowthPercentPerDay = 5 };

        void Complete(long id)
        {
            for (var stage = ReshardStage.Copying; stage < ReshardStage.Done; stage++)
                Assert.True(_cluster.Apply(new AdvanceReshard(id, stage, stage + 1)).Ok);
        }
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
