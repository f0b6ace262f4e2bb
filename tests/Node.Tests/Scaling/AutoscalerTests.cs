using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using Xunit;

namespace ShardStore.Node.Tests.Scaling;

/// <summary>An idle cluster of four nodes, which needs three, with the real controller in virtual time.</summary>
public sealed class AutoscalerTests : IControllerSource
{
    private const string Automatic = """
        "format": 1, "triggers": { "horizonMinutes": 1 }, "scaling": { "mode": "automatic", "maxNodes": 6 }
        """;

    private readonly TestCluster _cluster = new();
    private readonly Lock _gate = new();
    private Autoscaler _scaler;
    private ulong _clients;
    private NodeUtilization? _second = new(2, 0) { CpuShare = 0.02f };
    private NodeRelease _release = NodeRelease.Own;

    public AutoscalerTests()
    {
        _scaler = new Autoscaler(this, new CommandProvider("true"));
        foreach (var node in _cluster.State.Nodes.Values.ToList())
            _cluster.Apply(new ReportNode(node with { Level = CommandLevel.Automatic }));
        Assert.True(_cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3, 4])).Ok);
        _cluster.Apply(new SetPolicy($"{{ {Automatic} }}"));
    }

    IClock IControllerSource.Clock => _cluster;

    ClusterTelemetry IControllerSource.Telemetry => _cluster.Telemetry;

    ControllerRound? IControllerSource.LatestRound => _cluster.Round;

    [Fact]
    public async Task A_new_controller_watches_the_load_for_half_a_horizon_before_it_drains_a_node()
    {
        await RunAsync(30);
        Assert.Equal("the controller changed within the last 30 s", _scaler.WaitsBecause);

        await RunAsync(15);
        Assert.True(_cluster.State.Nodes[4].Draining, _scaler.WaitsBecause);
    }

    [Theory]
    [InlineData("n2 is down")]
    [InlineData("n2 is in maintenance")]
    [InlineData("shard 1 lacks a replica")]
    [InlineData("an upgrade is in progress")]
    [InlineData("requests were rejected")]
    [InlineData("a node restarted")]
    [InlineData("is alone in its zone")]
    [InlineData("has a pinned shard")]
    public async Task No_node_is_drained_while(string obstacle)
    {
        await RunAsync(15);
        Cause(obstacle);
        await RunAsync(25);

        Assert.Contains(obstacle, _scaler.WaitsBecause);
        Assert.DoesNotContain(_cluster.State.Nodes.Values, node => node.Draining);
    }

    [Fact]
    public async Task The_default_mode_only_records_a_recommendation()
    {
        _cluster.Apply(new SetPolicy("""{ "format": 1, "triggers": { "horizonMinutes": 1 } }"""));
        await RunAsync(90);

        var advice = Assert.Single(_cluster.State.Events.Values, happened => happened.Kind == EventKinds.Scaling);
        Assert.True(advice.Data is { Type: EventTypes.ScalingRecommended, Count: 3, PreviousCount: 4 });
        Assert.Null(_cluster.State.Cluster!.Scaling);
    }

    [Fact]
    public async Task A_removed_node_is_forgotten_so_that_endless_resizing_fills_no_table()
    {
        _cluster.Apply(new AdmitNode(_cluster.State.Nodes[1] with { Name = "n5" }, "nonce"));
        _cluster.Pass(120, heard: [5]);
        _cluster.Apply(new RemoveNode(5));
        await RunAsync(5);
        _cluster.Loads.TakeBatches(_cluster.WallMs + (400 * 86_400_000L));

        Assert.Null(_cluster.Telemetry.Node(5));
        Assert.DoesNotContain(_cluster.Loads.Keys(), key => key is { Kind: SeriesKind.Node, Id: 5 });
    }

    [Fact]
    public async Task A_drained_node_is_removed_only_after_it_has_disconnected_its_clients()
    {
        _clients = 1;
        await DrainAsync();
        await RunAsync(15);
        Assert.Equal("n4 has not disconnected its clients yet", _scaler.WaitsBecause);

        _clients = 0;
        await RunAsync(5);
        Assert.Equal([4], _cluster.State.Removed.Keys);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_provider_that_hangs_does_not_keep_nodes_from_joining(bool leavesAutomaticMode)
    {
        var provider = new HangingProvider();
        _scaler = new Autoscaler(this, provider);
        await DrainAsync();
        for (var turns = 0; turns < 10 && _cluster.State.Removed.IsEmpty; turns++)
            await RunAsync(5);
        var call = _scaler.TurnAsync(CancellationToken.None);
        Assert.True(provider.WasCalled);
        var join = new AdmitNode(_cluster.State.Nodes[1] with { Name = "n5" }, "nonce");

        lock (_gate)
        {
            Assert.False(_cluster.Apply(join).Ok);
            if (leavesAutomaticMode)
                _cluster.Apply(new SetPolicy("""{ "format": 1 }"""));
            _cluster.Pass(leavesAutomaticMode ? 5 : 31, heard: [1, 2, 3]);
            _cluster.Decide();
            Assert.True(leavesAutomaticMode || _cluster.Apply(join).Ok);
        }
        await call.WaitAsync(TimeSpan.FromSeconds(90));

        Assert.Equal(leavesAutomaticMode, _cluster.State.Cluster!.Scaling!.Problem is null);
        Assert.True(!leavesAutomaticMode || await _scaler.TurnAsync(CancellationToken.None));
        Assert.True(_cluster.Apply(join).Ok);
    }

    [Fact]
    public void The_scaling_rules_are_kept_from_nodes_of_release_1_2()
    {
        var usual = PolicyDocument.Write(BalancingPolicy.Default);

        Assert.DoesNotContain("scaling", PolicyCompatibility.For(CommandLevel.Release12, usual));
        Assert.Throws<PolicyException>(() => PolicyCompatibility.For(CommandLevel.Release12, $"{{ {Automatic} }}"));
    }

    Task<MetaView> IControllerSource.ViewAsync(CancellationToken cancellation)
    {
        lock (_gate)
            return Task.FromResult(_cluster.ViewOf(1));
    }

    Task<MetaResult> IControllerSource.ProposeAsync(MetaCommand command, CancellationToken cancellation) =>
        Task.FromResult(_cluster.Apply(command));

    Task<Answer<TReply>> IControllerSource.AskAsync<TRequest, TReply>(
        int node, Question<TRequest, TReply> question, TRequest request, CancellationToken cancellation) =>
        Task.FromResult(question.ReadReply(question.Kind == ControlKind.ReleaseClients
            ? new ControlReply { Id = 0, Ok = true, Index = _clients }
            : new ControlReply { Id = 0, Ok = true, Release = node == 2 ? _release : NodeRelease.Own }));

    /// <summary>Runs until the fourth node is draining, and then takes its replicas away.</summary>
    private async Task DrainAsync()
    {
        await RunAsync(45);
        foreach (var shard in _cluster.State.Shards.Values.ToList())
        {
            var replicas = shard.Replicas.Select((replica, index) => replica with { Node = index + 1 });
            _cluster.Replace(shard with { Replicas = [.. replicas], LeaderNode = 1 });
        }
    }

    private void Cause(string obstacle)
    {
        var shard = _cluster.State.Shards[1];
        if (obstacle == "shard 1 lacks a replica")
            _cluster.Replace(shard with { Replicas = shard.Replicas.RemoveAt(2) });
        _ = obstacle switch
        {
            "n2 is down" => _second = null,
            "n2 is in maintenance" => _cluster.Apply(new SetMaintenance(2, 600_000)),
            "an upgrade is in progress" => _release = _release with { Version = "9.0.0" },
            "requests were rejected" => _second = _second!.Value with { ErrorsPerSecond = 500 },
            "a node restarted" => _cluster.Apply(RecordEvent.Of(new(EventTypes.NodeRestarted) { Node = "n2" })),
            "is alone in its zone" => _cluster.Apply(new ReportNode(_cluster.State.Nodes[4] with { Zone = "far" })),
            "has a pinned shard" => _cluster.Apply(new SetPolicy($"{{ {Automatic}, \"pinnedShards\": [4] }}")),
            _ => (object)_cluster.Apply(new ReportLeaders([])),
        };
    }

    private async Task RunAsync(int seconds)
    {
        for (var second = 1; second <= seconds; second++)
        {
            NodeUtilization?[] samples = [_second, .. new[] { 1, 3, 4 }.Select(Idle)];
            _cluster.PassSecond(samples.OfType<NodeUtilization>());
            if (second % 5 != 0)
                continue;
            _cluster.Decide();
            await _scaler.TurnAsync(CancellationToken.None);
        }

        static NodeUtilization? Idle(int node) => new(node, 0) { CpuShare = 0.02f };
    }

    private sealed class HangingProvider : IScaleProvider
    {
        public string Name => "the provider";

        public bool WasCalled { get; private set; }

        public Task ScaleAsync(ScaleRequest request, Func<Task<bool>> isCurrent, CancellationToken stop)
        {
            WasCalled = true;
            return new TaskCompletionSource().Task.WaitAsync(stop);
        }
    }
}
