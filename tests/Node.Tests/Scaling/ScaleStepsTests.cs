using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Scaling;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Node.Tests.Scaling;

[Trait("Category", Categories.Slow)]
public sealed class ScaleStepsTests
{
    private readonly ScalingWorld _world = new();

    [Fact]
    public void Under_random_faults_no_member_is_stopped_the_limit_holds_and_the_size_converges() =>
        Assert.All(Enumerable.Range(1, 40), seed =>
        {
            var (random, world) = (new Random(seed), new ScalingWorld());
            for (var second = 0; second < 600; second++)
            {
                if (random.Next(20) == 0)
                    world.Load = random.Next(10);
                world.Conditions = world.Conditions with { Fault = random.Next(15) == 0 ? "n2 is down" : null };
                var (removed, fails) = (world.View.Removed.Count, random.Next(5) == 0);
                world.Turn(!fails || random.Next(2) == 0, fails ? "broken" : null, diesInCall: random.Next(4) == 0);
                if (random.Next(2 + (seed % 20)) == 0)
                    world.Join();
                if (random.Next(3) == 0)
                    world.Balance();

                Assert.InRange(world.Machines.Count, 4, ScalingWorld.NodesMax);
                Assert.Subset(world.Machines, world.View.Nodes.Select(node => node.Name).ToHashSet());
                Assert.True(world.Conditions.Fault is null || world.View.Removed.Count == removed);
                Assert.Equal(
                    world.Record.Operation?.Stage == ScaleStage.Draining ? 1 : 0,
                    world.View.Nodes.Count(node => node.Draining));
            }
            (world.Load, world.Conditions) = (5, new() { IsEven = true });
            world.Cluster.WallMs += 3_600_000;
            world.Run(700);

            Assert.Equal((5, 5), (world.Machines.Count, world.View.Nodes.Length));
            Assert.True(world.Record is { Operation: null, Problem: null }, $"{world.Record}");
        });

    [Fact]
    public void The_pause_after_a_failure_doubles_up_to_ten_minutes()
    {
        _world.Load = 6;

        int[] calls = [.. Enumerable.Range(0, 2000).Where(_ => _world.Turn(hasEffect: false, "broken"))];

        Assert.Equal([5, 10, 20, 40, 80, 160, 320, 600, 600], calls.Zip(calls[1..], (one, next) => next - one));
    }

    [Fact]
    public void A_failure_is_no_longer_reported_when_too_few_shards_make_another_attempt_pointless()
    {
        _world.Load = 5;
        _world.Run(20);
        _world.Load = 6;
        for (var second = 0; second < 3; second++)
            _world.Turn(hasEffect: false, "broken");
        Assert.NotNull(_world.Record.Problem);
        foreach (var shard in _world.Cluster.State.Shards.Values.ToArray())
            _world.Cluster.Replace(shard with { Replicas = [.. shard.Replicas.Take(shard.Id == 1 ? 3 : 0)] });

        for (var second = 0; second < 10; second++)
            _world.Turn();

        Assert.True(_world.Record is { Operation: null, Problem: null }, $"{_world.Record}");
        Assert.EndsWith("a shard must be split first", _world.Steps().Next().WaitsBecause);
    }

    [Fact]
    public void An_empty_node_does_not_stop_the_growth_while_another_one_has_several_replicas()
    {
        _world.Load = 5;
        _world.Run(20);
        var shard = _world.Cluster.State.Shards[1];
        _world.Cluster.Replace(shard with { Replicas = [.. shard.Replicas.Take(3)] });
        _world.Load = 6;

        _world.Turn();

        Assert.Equal(ScaleStage.Starting, _world.Record.Operation?.Stage);
    }

    [Fact]
    public void The_times_to_start_and_to_fill_a_node_are_measured()
    {
        _world.Load = 5;
        foreach (var (seconds, then) in new (int, Action)[] { (20, _world.Join), (6, _world.Balance), (1, () => { }) })
        {
            for (var second = 0; second < seconds; second++)
                _world.Turn();
            then();
        }

        Assert.True(_world.Record is { StartupSeconds: 20, FillFactor: 3, Operation: null }, $"{_world.Record}");
    }

    [Theory]
    [InlineData("fault")]
    [InlineData("load")]
    [InlineData("operator")]
    [InlineData("mode")]
    [InlineData("stall")]
    public void A_drain_is_undone_and_not_repeated(string cause)
    {
        BeginDrain();
        _world.Conditions = new() { Fault = cause == "fault" ? "an upgrade is in progress" : null };
        _world.Load = cause == "load" ? 5 : 0;
        _world.Rules = _world.Rules with { Mode = cause == "mode" ? ScalingMode.Off : ScalingMode.Automatic };
        _world.Cluster.Apply(new SetDraining(5, Draining: cause != "operator"));

        for (var second = 0; second < (cause == "stall" ? 60 : 1); second++)
            _world.Turn();
        _world.Run(60);

        Assert.Null(_world.Record.Operation);
        Assert.False(_world.Cluster.State.Nodes[5].Draining);
        Assert.Equal(cause == "stall", _world.Record.Problem is not null);
    }

    [Fact]
    public void An_empty_node_stays_while_another_does_not_answer_and_a_deposed_controller_cannot_remove_it()
    {
        BeginDrain();
        _world.Balance();
        var removal = _world.Steps().Next().Change!;
        _world.Conditions = new() { Doubt = "n2 does not answer" };
        Assert.Equal(new ScaleStep(WaitsBecause: "n2 does not answer"), _world.Steps().Next());

        _world.Load = 5;
        _world.Turn();

        Assert.False(_world.Cluster.Apply(removal).Ok);
        Assert.Empty(_world.View.Removed);
    }

    [Theory]
    [InlineData(ScaleRequest.ScaleOut, "db-0 db-1 db-2", 3, 5)]
    [InlineData(ScaleRequest.ScaleOut, "db-0 db-1 db-2", 8, 8)]
    [InlineData(ScaleRequest.ScaleOut, "db-0 db-1 db-2 outside", 3, 4)]
    [InlineData(ScaleRequest.ScaleIn, "db-0 db-1 db-2", 5, 3)]
    [InlineData(ScaleRequest.ScaleIn, "db-0 db-1 db-2 db-10", 12, 11)]
    public void A_stateful_set_keeps_the_pod_of_every_member(string action, string members, int current, int wanted) =>
        Assert.Equal(
            wanted, new StatefulSetProvider(null!, "db").ReplicasFor(new(1, action, 5, members.Split(' ')), current));

    private void BeginDrain()
    {
        _world.Load = 5;
        _world.Run(10);
        _world.Load = 0;
        _world.Turn();
        Assert.True(_world.Cluster.State.Nodes[5].Draining);
    }
}
