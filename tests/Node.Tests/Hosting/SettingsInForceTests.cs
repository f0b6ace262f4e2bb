using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests.Fakes;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>What is asked for by name against the cluster that is there: 4 nodes, 8 shards with 3 copies, elections
/// after 1000 ms.</summary>
public sealed class SettingsInForceTests : IAsyncLifetime
{
    private TestCluster _cluster = new();
    private AdminBench _running = null!;

    public async ValueTask InitializeAsync()
    {
        _running = await AdminBench.StartAsync(_cluster.SourceOf(1));
        // The others do not answer: nobody listens on port 1.
        _cluster = new TestCluster([_running.Server.EndPoint.Port, 1, 1, 1]);
    }

    public async ValueTask DisposeAsync() => await _running.DisposeAsync();

    public static TheoryData<string, SettingDemands> Allowed => new()
    {
        { "nothing", new SettingDemands() },
        { "the same", new SettingDemands { Shards = 8, Replicas = 3, ElectionMs = 1000 } },
    };

    [Theory]
    [MemberData(nameof(Allowed))]
    public async Task What_agrees_or_is_not_asked_for_starts(string name, SettingDemands demands)
    {
        var problem = await Record.ExceptionAsync(() => CheckAsync(demands));
        Assert.True(problem is null, $"{name}: {problem?.Message}");
        Assert.Null(await Record.ExceptionAsync(() => EnterAsync(demands)));
    }

    public static TheoryData<SettingDemands, string> Refused => new()
    {
        { new SettingDemands { Shards = 48 }, "--shards 48: the cluster was bootstrapped with 8 shards" },
        { new SettingDemands { Replicas = 2 }, "--replicas 2: the cluster's replica count is 3" },
        { new SettingDemands { Replicas = 4 }, "--replicas 4: the cluster's replica count is 3" },
        { new SettingDemands { ElectionMs = 200 }, "--election-ms 200: n1 runs with 1000" },
    };

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task What_contradicts_the_cluster_is_refused_with_both_values(SettingDemands demands, string reason)
    {
        var refusal = await Assert.ThrowsAsync<UsageException>(() => CheckAsync(demands));
        Assert.StartsWith(reason, refusal.Message);
        if (demands.Replicas is null)
            Assert.StartsWith(reason, (await Assert.ThrowsAsync<UsageException>(() => EnterAsync(demands))).Message);
    }

    [Fact]
    public async Task A_cluster_that_is_stopped_as_a_whole_may_come_back_with_another_election_time()
    {
        _cluster = new TestCluster();
        Assert.Null(await Record.ExceptionAsync(() => CheckAsync(new SettingDemands { ElectionMs = 200 })));
    }

    [Fact]
    public async Task A_cluster_of_fewer_nodes_than_copies_starts_again_with_what_it_was_founded_with()
    {
        var alone = new MetaStateMachine(new DictionaryStore(), 0);
        var founding = new MetaEnvelope(1, new FoundCluster("cafe", 1, 4, Replicas: 3));
        alone.Apply(1, System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(
            founding, MetaJson.Default.MetaEnvelope), null);
        var options = TestCluster.OptionsOf("n1") with { Demands = new SettingDemands { Replicas = 3 } };
        await SettingsInForce.CheckAsync(options, alone.State, CancellationToken.None);
        options = options with { Demands = new SettingDemands { Shards = 5 } };
        await Assert.ThrowsAsync<UsageException>(
            () => SettingsInForce.CheckAsync(options, alone.State, CancellationToken.None));
    }

    private Task CheckAsync(SettingDemands demands) => SettingsInForce.CheckAsync(
        TestCluster.OptionsOf("n3") with { Demands = demands }, _cluster.State, CancellationToken.None);

    private Task EnterAsync(SettingDemands demands) => SettingsInForce.CheckAsync(
        TestCluster.OptionsOf("n5") with
        {
            Demands = demands,
            Enter = new HostPort("127.0.0.1", _running.Server.EndPoint.Port),
        }, CancellationToken.None);
}
