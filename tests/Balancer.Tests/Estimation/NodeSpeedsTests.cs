using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>Four nodes with equally many shards, each of which serves 1,000 reads per second.</summary>
public class NodeSpeedsTests
{
    private readonly Random _random = new(1);
    private NodeSpeeds _speeds = new();

    /// <summary>By shard, from 0.</summary>
    private int[] _leaders = [.. Enumerable.Range(0, 24).Select(shard => (shard % 4) + 1)];

    /// <summary>By how much node 1 overstates the CPU of its shards.</summary>
    private double _timingError = 1;

    private double[] Speeds => [.. Enumerable.Range(1, 4).Select(node => _speeds.Of(new NodeId(node)))];

    [Theory]
    [InlineData(1.15, 1)]
    [InlineData(1.8, 1 / 1.8)]
    [InlineData(5, NodeSpeeds.Min)]
    [InlineData(0.2, NodeSpeeds.Max)]
    public void A_node_on_which_all_shards_cost_more_is_slower(double factor, double speed)
    {
        Pass(80, (_, node) => node == 1 ? factor : 1);
        Assert.Equal(speed, Speeds[0], 0.03);
        Assert.Equal([1, 1, 1], Speeds[1..]);
    }

    [Theory]
    [InlineData(0.4)]
    [InlineData(3)]
    public void A_cost_that_the_CPU_of_the_process_does_not_confirm_changes_no_speed(double factor)
    {
        _timingError = factor;
        Pass(200, (_, _) => 1);
        Assert.Equal([1, 1, 1, 1], Speeds);
    }

    [Fact]
    public void A_speed_fades_only_without_evidence()
    {
        Pass(4_000, (_, node) => node == 1 ? 2 : 1);
        Assert.Equal(0.5, Speeds[0], 0.03);

        _leaders = [];
        Pass(3_700, (_, _) => 1);
        Assert.Equal(0.71, Speeds[0], 0.03);
        Pass(3_700, (_, _) => 1);
        Assert.Equal([1, 1, 1, 1], Speeds);
    }

    [Fact]
    public void An_expensive_shard_does_not_make_its_node_slow()
    {
        Pass(200, (shard, _) => shard == 0 ? 30 : 1);
        Assert.Equal([1, 1, 1, 1], Speeds);
    }

    [Fact]
    public void Transfers_reveal_a_slow_node_among_shards_that_differ_widely()
    {
        static double Cost(int shard, int node) => Math.Pow(3, shard / 4) / 50 * (node == 1 ? 2 : 1);
        Pass(80, Cost);
        Assert.Equal([1, 1, 1, 1], Speeds);

        (_leaders[0], _leaders[4], _leaders[8]) = (2, 3, 4);
        Pass(80, Cost);

        Assert.InRange(Speeds[0], 0.5, 0.6);
        Assert.Equal([1, 1, 1], Speeds[1..]);
    }

    [Theory]
    [InlineData(0.4)]
    [InlineData(2.5)]
    public void Transfers_while_the_costs_change_on_all_nodes_change_no_speed(double factor)
    {
        Pass(80, (_, _) => 1);

        (_leaders[1], _leaders[2], _leaders[3], _leaders[5]) = (1, 1, 1, 1);
        Pass(80, (_, _) => factor);

        Assert.Equal([1, 1, 1, 1], Speeds);
    }

    [Fact]
    public void Transfers_while_another_shard_becomes_expensive_change_no_speed()
    {
        _leaders = _leaders[..12];
        Pass(80, (_, _) => 1);

        (_leaders[1], _leaders[2], _leaders[5]) = (1, 1, 1);
        Pass(4, (_, _) => 1);
        Pass(30, (shard, _) => shard == 3 ? 60 : 1);

        Assert.Equal([1, 1, 1, 1], Speeds);
    }

    [Fact]
    public void A_busy_node_is_not_fast_because_it_batches()
    {
        Pass(200, (_, node) => node == 1 ? 0.4 : 1, utilization: node => node == 1 ? 0.9 : 0.3);
        Assert.Equal([1, 1, 1, 1], Speeds);
    }

    [Fact]
    public void A_node_is_not_slow_because_it_starts()
    {
        Pass(200, (_, node) => node == 1 ? 3 : 1, starting: 1);
        Assert.Equal([1, 1, 1, 1], Speeds);
    }

    [Fact]
    public void A_recorded_speed_holds_until_there_is_evidence_against_it()
    {
        _speeds = new NodeSpeeds(node => node.Value == 1 ? 0.5 : null);
        Pass(30, (_, _) => 1);
        Assert.Equal([0.5, 1, 1, 1], Speeds);

        Pass(50, (_, _) => 1);
        Assert.Equal([1, 1, 1, 1], Speeds);
    }

    [Fact]
    public void In_the_common_unit_a_shard_costs_the_same_everywhere_and_a_slow_node_is_smaller()
    {
        (_speeds, _leaders) = (new NodeSpeeds(node => node.Value == 1 ? 0.5 : null), [1, 2, 3, 4]);
        var snapshot = _speeds.Apply(Second((_, node) => node == 1 ? 2 : 1, null, 0));
        Assert.Equal([0.5, 1, 1, 1], snapshot.Nodes.Select(node => node.CapacityCores));
        Assert.All(snapshot.Shards, shard => Assert.Equal(0.05, shard.AttributedCpuCores!.Value, 0.006));
        Assert.All(snapshot.Nodes, node => Assert.Equal(0.1, node.Used.CpuCores, 0.011));
    }

    private void Pass(int seconds, Func<int, int, double> cost, Func<int, double>? utilization = null, int starting = 0)
    {
        for (var second = 0; second < seconds; second++)
            _speeds.Observe(Second(cost, utilization, starting));
    }

    private ClusterSnapshot Second(Func<int, int, double> cost, Func<int, double>? utilization, int starting)
    {
        var cluster = new TestCluster().AddNodes(4);
        var used = new double[5];
        foreach (var (shard, leader) in _leaders.Index())
        {
            var cores = 0.05 * cost(shard, leader) * (0.9 + (0.2 * _random.NextDouble()));
            used[leader] += 2 * cores;
            cores *= leader == 1 ? _timingError : 1;
            cluster.AddShard(0.1, [leader]).ChangeShard(shard + 1, load => load with { AttributedCpuCores = cores });
        }
        var snapshot = cluster.Snapshot();
        return snapshot with
        {
            Nodes = [.. snapshot.Nodes.Select(node => node with
            {
                IsStarting = node.Id.Value == starting,
                Used = node.Used with { CpuCores = used[node.Id.Value] },
                Utilization = node.Utilization with { Cpu = utilization?.Invoke(node.Id.Value) ?? 0.5 },
            })],
        };
    }
}
