using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Tests.Recommendations;

namespace ShardStore.Node.Tests.Admin;

/// <summary>The sentence about what lies ahead.</summary>
public sealed class OutlookTests : IAsyncLifetime
{
    private const long MinuteMs = 60_000;

    private readonly TestCluster _cluster = new();
    private AdminBench _leader = null!;
    private AdminBench _other = null!;

    public async ValueTask InitializeAsync()
    {
        _leader = await AdminBench.StartAsync(_cluster.SourceOf(1));
        _other = await AdminBench.StartAsync(_cluster.SourceOf(2));
        _cluster.Apply(new ReportNode(_cluster.State.Nodes[1] with { AdminPort = _leader.Server.EndPoint.Port }));
        _cluster.Pass(200, heard: [1, 2, 3, 4]);
    }

    public async ValueTask DisposeAsync()
    {
        await _leader.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Fact]
    public async Task Every_node_says_the_same_as_the_controller()
    {
        _cluster.Decide();
        var outlook = await OutlookAsync(_other);
        Assert.Equal("clear", outlook.State);
        Assert.Matches(@"^No node is expected to be short of CPU: n\d is closest \(chance within 30 min: ",
            outlook.Sentence);
        Assert.Equal(outlook, await OutlookAsync(_leader));
    }

    [Fact]
    public async Task What_comes_nearest_need_not_be_a_CPU()
    {
        _cluster.Decide();
        _cluster.Foresee(2, cpu => cpu with { Others = [cpu with { Resource = Resource.Network, Probability = 0.4 }] });
        Assert.StartsWith(
            "No node is expected to be short of network bandwidth: n2 is closest (chance within 30 min: 40 %)",
            (await OutlookAsync(_leader)).Sentence);
    }

    [Fact]
    public async Task Before_the_first_decision_and_without_a_controller_nothing_is_known()
    {
        Assert.Equal(
            ("unknown", "No forecast is available yet: the controller on n1 has not completed its first round."),
            Told(await OutlookAsync(_leader)));
        _cluster.LeaderNode = 0;
        Assert.Equal(
            ("unknown", "No forecast is available yet: there is no controller."),
            Told(await OutlookAsync(_other)));
    }

    [Fact]
    public async Task A_coming_shortage_is_told_with_its_time_its_chance_and_the_move_against_it()
    {
        _cluster.Decide(Rows.Automatic, Rows.Row(_cluster, waitMs: 5 * MinuteMs));
        ForeseeBreach(node: 1, inMinutes: 12);
        var outlook = await OutlookAsync(_leader);
        Assert.Equal(
            ("expected", "n1 will probably be short of CPU in 12 min (chance within 30 min: 73 %); leadership of "
                + "shard 1 moves to n2 in 5 min."),
            Told(outlook));
        Assert.Equal(("n1", "cpu", 0.73), (outlook.Node, outlook.Resource, outlook.Probability));
        Assert.Equal(_cluster.WallMs + (12 * MinuteMs), outlook.FromUnixMs);
    }

    [Fact]
    public async Task What_waits_for_approval_is_told_with_the_command_that_gives_it()
    {
        _cluster.Decide(Rows.Approve, Rows.Row(_cluster));
        _cluster.Act();
        ForeseeBreach(node: 1, inMinutes: 12);
        Assert.EndsWith(
            $"; moving leadership of shard 1 to n2 is waiting for approval (`ctl approve {_cluster.Only().Id}`).",
            (await OutlookAsync(_leader)).Sentence);
    }

    [Fact]
    public async Task A_balancer_that_only_watches_or_is_off_says_so_whatever_comes()
    {
        _cluster.Decide(Rows.Advise, Rows.Row(_cluster));
        Assert.EndsWith("; the balancer only advises and does not start moves.",
            (await OutlookAsync(_leader)).Sentence);
        ForeseeBreach(node: 1, inMinutes: 12);
        Assert.EndsWith("; moving leadership of shard 1 to n2 would help, but the balancer only advises.",
            (await OutlookAsync(_leader)).Sentence);
        _cluster.Decide(BalancingPolicy.Default with { Mode = BalancerMode.Off });
        Assert.EndsWith("; the balancer is off.", (await OutlookAsync(_leader)).Sentence);
        ForeseeBreach(node: 1, inMinutes: 12);
        Assert.EndsWith("; the balancer is off, so nothing will be moved.",
            (await OutlookAsync(_leader)).Sentence);
    }

    [Fact]
    public async Task A_shortage_that_is_here_comes_first_and_names_what_is_under_way()
    {
        _cluster.Decide();
        ForeseeBreach(node: 1, inMinutes: 12);
        _cluster.Foresee(3, outlook => outlook with { CurrentFraction = 0.91 });
        var migration = _cluster.Apply(new StartMigration(MoveKind.LeaderTransfer, 3, 3, 4, "test", 0));
        Assert.True(migration.Ok, migration.Error);
        Assert.Equal(
            ("short", "n3 is short of CPU now: it uses 91 % and its limit is 80 %, and so will be n1; leadership of "
                + "shard 3 is moving to n4."),
            Told(await OutlookAsync(_leader)));
    }

    [Fact]
    public async Task Any_node_tells_of_a_full_disk()
    {
        _cluster.IsDiskLow = true;
        _cluster.Pass(1, heard: [2]);
        _cluster.LeaderNode = 0;
        var outlook = await OutlookAsync(_other);
        Assert.Equal(("short", "n2", "disk"), (outlook.State, outlook.Node, outlook.Resource));
    }

    private void ForeseeBreach(int node, int inMinutes) => _cluster.Foresee(node, outlook => outlook with
    {
        CurrentFraction = 0.6,
        Probability = 0.73,
        BreachMsP50 = _cluster.WallMs + (inMinutes * MinuteMs),
        BreachMsAct = _cluster.WallMs + (inMinutes * MinuteMs),
    });

    private static async Task<OutlookView> OutlookAsync(AdminBench bench) =>
        (await bench.GetAsync("/api/v1/cluster", AdminJson.Default.ClusterView)).Outlook!;

    private static (string, string) Told(OutlookView outlook) => (outlook.State, outlook.Sentence);
}
