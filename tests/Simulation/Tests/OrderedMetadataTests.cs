using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.Order;
using ShardStore.Simulation.World;
using ShardStore.Storage;
using ShardStore.Storage.Files;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>The path of the default control plane from a decided command to each node's state, among crashes.</summary>
public sealed class OrderedMetadataTests
{
    private const long FaultMicros = 8_000_000;

    [Fact]
    public void Every_node_reaches_the_same_state_at_the_same_position()
    {
        var totals = new RunCounters();
        foreach (var seed in Enumerable.Range(1, LongTests.Sample(quick: 3, full: 40)))
            totals.Add(new OrderedRun(seed).Run());
        Assert.All(["order: states replaced", "order: commands acknowledged"], name => Assert.True(totals[name] > 0));
        Assert.True(totals["order: copies rejected"] > 0 || LongTests.Unasked is not null);
    }

    private sealed class OrderedRun
    {
        private readonly SimulatedWorld _world;
        private readonly SimulatedCluster _cluster;
        private readonly SimulatedOrder _order;
        private readonly Dictionary<ulong, ulong> _hashes = [];
        private readonly Dictionary<ReplicaHost, ulong> _positions = [];

        public OrderedRun(int seed)
        {
            _world = new SimulatedWorld(seed);
            _cluster = new SimulatedCluster(_world, ClusterShape.Draw(_world.Random) with { Nodes = 5, Shards = 1 });
            _order = new SimulatedOrder(_cluster);
            foreach (var node in _cluster.Nodes)
            {
                node.Turned += Look;
                node.Start();
            }
        }

        public RunCounters Run()
        {
            Propose();
            _world.Events.After(1_000_000, Strike);
            _world.Events.RunUntil(FaultMicros);
            foreach (var node in _cluster.Nodes)
            {
                node.Disk.CutAfter(0);
                node.SlowDiskMicros = 0;
            }
            _world.Events.RunUntil(FaultMicros + 20_000_000, HasSettled);
            var positions = string.Join(", ", _cluster.Nodes.Select(node => node.Core?.Meta.Consensus.Applied));
            Assert.True(HasSettled(), $"seed {_world.Seed}: the nodes are at {positions} of {_order.Position}");
            return _world.Counters;
        }

        private bool HasSettled() =>
            _cluster.Nodes.All(node => node.Core?.Meta.Consensus.Applied == _order.Position);

        private void Propose()
        {
            if (_world.NowMicros >= FaultMicros)
                return;
            var command = new SetPolicy($$"""{ "format": 1, "pinnedShards": [{{_world.NowMicros}}] }""");
            _cluster.Node(_cluster.RandomNode()).OnLoop(core => core.Meta.Propose(
                command, result => _world.Counters.Count("order: commands acknowledged", result.Ok ? 1 : 0)));
            _world.Events.After(_world.Between(1_000, 60_000), Propose);
        }

        private void Strike()
        {
            if (_world.NowMicros >= FaultMicros)
                return;
            var node = _cluster.Node(_cluster.RandomNode());
            if (_world.Chance(0.3))
                node.Disk.CutAfter(_world.Random.Next(1, 20));
            else if (_world.Chance(0.3))
                node.SlowDiskMicros = _world.Chance(0.5) ? 0 : _world.Between(10_000, 300_000);
            else
                node.Crash(losesPower: _world.Chance(0.5), "killed");
            _world.Events.After(_world.Between(10_000, 800_000), node.Start);
            _world.Events.After(_world.Between(20_000, 400_000), Strike);
        }

        private void Look(SimulatedNode node, ReplicaHost host)
        {
            if (host.Group(BootstrapLayout.MetaGroup) is not { Applier.IsBusy: false } group)
                return;
            var position = node.Core!.Meta.Consensus.Applied;
            if (position == _positions.GetValueOrDefault(host))
                return;
            var (where, content) = ($"seed {_world.Seed}, node {node.Number}, position {position}", new Content());
            group.Machine.Store.Scan(cursor: 0, int.MaxValue, content);
            Assert.True(position > _positions.GetValueOrDefault(host), $"{where}: the state went back");
            Assert.True(_hashes.TryAdd(position, content.Sum) || _hashes[position] == content.Sum, $"{where} differs");
            _positions[host] = position;
        }
    }

    /// <summary>A store's own hash covers the records' versions, which are indexes of each node's own log.</summary>
    private sealed class Content : IRecordVisitor
    {
        public ulong Sum { get; private set; }

        public void Visit(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence) =>
            Sum += (ulong)Crc32C.Compute(key) * Crc32C.Compute(value);
    }
}
