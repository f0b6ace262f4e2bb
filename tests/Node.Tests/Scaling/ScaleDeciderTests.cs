using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using Xunit;

namespace ShardStore.Node.Tests.Scaling;

/// <summary>An idle cluster of four nodes, which needs three, with the real controller in virtual time.</summary>
public sealed class ScaleDeciderTests
{
    private const string Automatic = """
        "format": 1, "triggers": { "horizonMinutes": 1 }, "scaling": { "mode": "automatic", "maxNodes": 6 }
        """;

    private readonly TestCluster _cluster = new();
    private readonly ScaleDecider _decider;
    private string? _waitsBecause;
    private NodeUtilization? _second = new(2, 0) { CpuShare = 0.02f };
    private NodeRelease _release = NodeRelease.Own;

    public ScaleDeciderTests()
    {
        _decider = new ScaleDecider(_cluster.Telemetry, new CommandProvider("true"), new ScaleTiming());
        foreach (var node in _cluster.State.Nodes.Values.ToList())
            _cluster.Apply(new ReportNode(node with { Level = CommandLevel.Previous }));
        Assert.True(_cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3, 4])).Ok);
        _cluster.Apply(new SetPolicy($"{{ {Automatic} }}"));
    }

    [Fact]
    public void A_new_controller_watches_the_load_for_half_a_horizon_before_it_drains_a_node()
    {
        Run(30);
        Assert.Equal("the controller changed within the last 30 s", _waitsBecause);

        Run(15);
        Assert.True(_cluster.State.Nodes[4].Draining, _waitsBecause);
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
    public void No_node_is_drained_while(string obstacle)
    {
        Run(15);
        Cause(obstacle);
        Run(25);

        Assert.Contains(obstacle, _waitsBecause);
        Assert.DoesNotContain(_cluster.State.Nodes.Values, node => node.Draining);
    }

    [Fact]
    public void The_default_mode_only_records_a_recommendation()
    {
        _cluster.Apply(new SetPolicy("""{ "format": 1, "triggers": { "horizonMinutes": 1 } }"""));
        Run(90);

        var advice = Assert.Single(_cluster.State.Events.Values, happened => happened.Kind == EventKinds.Scaling);
        Assert.True(advice.Data is { Type: EventTypes.ScalingRecommended, Count: 3, PreviousCount: 4 });
        Assert.Null(_cluster.State.Cluster!.Scaling);
    }

    [Fact]
    public void A_removed_node_is_forgotten_so_that_endless_resizing_fills_no_table()
    {
        _cluster.Apply(new AdmitNode(_cluster.State.Nodes[1] with { Name = "n5" }, "nonce"));
        _cluster.Pass(120, heard: [5]);
        _cluster.Apply(new RemoveNode(5));
        Run(5);
        _cluster.Loads.TakeBatches(_cluster.WallMs + (400 * 86_400_000L));

        Assert.Null(_cluster.Telemetry.Node(5));
        Assert.DoesNotContain(_cluster.Loads.Keys(), key => key is { Kind: SeriesKind.Node, Id: 5 });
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

    private void Run(int seconds)
    {
        for (var second = 1; second <= seconds; second++)
        {
            NodeUtilization?[] samples = [_second, .. new[] { 1, 3, 4 }.Select(Idle)];
            _cluster.PassSecond(samples.OfType<NodeUtilization>());
            if (second % 5 != 0)
                continue;
            _cluster.Decide();
            var (view, round) = (_cluster.ViewOf(1), _cluster.Round!);
            _decider.Observe(round);
            var releases = _decider.NodesToAsk(view, round).Select(node => node == 2 ? _release : NodeRelease.Own);
            var step = _decider.Next(view, round, [.. releases], _cluster.WallMs);
            _waitsBecause = step.WaitsBecause;
            if ((_decider.Recommend(round) ?? (MetaCommand?)step.Change) is { } command)
                Assert.True(_cluster.Apply(command).Ok);
        }

        static NodeUtilization? Idle(int node) => new(node, 0) { CpuShare = 0.02f };
    }
}
