using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Standby;
using Xunit;

namespace ShardStore.Node.Tests.Standby;

public sealed class StandbyPlacementTests
{
    private static readonly ShardRange[] s_ranges =
        [.. Enumerable.Range(0, 16).Select(at => new ShardRange(at + 1, 1024 * at, (1024 * at) + 1023))];

    private static readonly PrimaryLoad s_unknown = new(null);

    [Fact]
    public void A_new_node_gets_its_share_and_every_shard_stays_in_three_zones()
    {
        var before = Settle([], Nodes(3), replicas: 3, s_unknown);

        var after = Settle(before, Nodes(6), replicas: 3, s_unknown);

        Assert.All(after.SelectMany(shard => shard.Nodes).CountBy(node => node), it => Assert.InRange(it.Value, 7, 9));
        Assert.All(after, shard => Assert.Equal(3, shard.Nodes.DistinctBy(node => node % 3).Count()));
    }

    [Fact]
    public void Shards_that_peak_together_are_separated_once_the_load_is_known()
    {
        NodeRecord[] nodes = [.. Nodes(4).Select(node => node with { Zone = "" })];
        var before = Settle([], nodes, replicas: 1, s_unknown);
        int[] hot = [.. before.Where(shard => shard.Nodes[0] == 1).Select(shard => shard.Source.Id)];

        var after = Settle(before, nodes, replicas: 1, LoadOf(id => hot.Contains(id) ? (9, 0.7f) : (9, 0.01f)));

        Assert.Equal(4, after.Where(shard => hot.Contains(shard.Source.Id)).DistinctBy(each => each.Nodes[0]).Count());
        Assert.Equal(before, Settle(before, nodes, replicas: 1, LoadOf(id => (9, hot.Contains(id) ? 0.01f : 0))));
    }

    [Fact]
    public void A_drained_node_keeps_each_replica_until_another_has_it()
    {
        var before = Settle([], Nodes(4), replicas: 1, s_unknown);
        NodeRecord[] nodes = [.. Nodes(4).Select(node => node with { Draining = node.Number == 4 })];

        var placement = Place(before, nodes, replicas: 1, s_unknown);

        Assert.Equal(before, placement.Shards);
        var moving = Assert.Single(placement.BeginMove(mayEven: false)!.Value, shard => shard.Leaving != 0);
        Assert.Equal((4, 4, 2), (moving.Leaving, moving.Nodes[0], moving.Nodes.Length));
        Assert.DoesNotContain(4, Settle(before, nodes, replicas: 1, s_unknown).SelectMany(shard => shard.Nodes));
    }

    [Fact]
    public void Leaders_with_the_same_peak_hour_get_different_nodes()
    {
        var load = LoadOf(id => (id % 4, 0.5f));
        int[] holders = [1, 2, 3, 4];

        var leaders = StandbyLeaders.Choose(Nodes(4), [.. s_ranges.Select(range => (load.Of(range), holders))]);

        Assert.Equal(16, leaders.Zip(s_ranges, (node, range) => (node, range.Id % 4)).Distinct().Count());
    }

    [Fact]
    public void The_needed_cores_follow_the_replica_count()
    {
        var load = LoadOf(_ => (9, 0.5f));

        Assert.Equal(10, load.PeakCores(replicas: 3)!.Value, precision: 3);
        Assert.Equal(10 / 1.2, load.PeakCores(replicas: 1)!.Value, precision: 3);
    }

    private static NodeRecord[] Nodes(int count) => [.. Enumerable.Range(1, count).Select(
        node => new NodeRecord(node, $"n{node}", "", "", 0, 0, 0, $"z{node % 3}", 1, Draining: false))];

    private static PrimaryLoad LoadOf(Func<int, (int Hour, float Cores)> peakOf)
    {
        var shards = Array.ConvertAll(s_ranges, ShardCores.Idle);
        foreach (var (range, leader, follower) in shards)
        {
            var (hour, cores) = peakOf(range.Id);
            (leader[hour], follower[hour]) = (cores, cores / 10);
        }
        return new(new ArchivedLoad(300, ReplicaCount: 3, shards, []) { PeakCores = 10 });
    }

    private static StandbyPlacement Place(
        ImmutableArray<StandbyShard> before, NodeRecord[] nodes, int replicas, PrimaryLoad load) => new(
        nodes, replicas, new StandbyRecord(new("", 0, null, 0)) { Shards = before },
        [.. s_ranges.Select(range => (new ArchivedShard(0, range, []), 1L << 30))], load);

    private static ImmutableArray<StandbyShard> Settle(
        ImmutableArray<StandbyShard> shards, NodeRecord[] nodes, int replicas, PrimaryLoad load)
    {
        for (var moves = 0; ; moves++)
        {
            Assert.InRange(moves, 0, 2 * s_ranges.Length);
            var placement = Place(shards, nodes, replicas, load);
            if (placement.BeginMove(mayEven: true) is not { } next)
                return placement.Shards;
            shards = [.. next.Select(shard => shard with { Nodes = shard.Nodes.Remove(shard.Leaving), Leaving = 0 })];
        }
    }
}
