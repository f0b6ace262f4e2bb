using System.Buffers;
using System.Text.Json;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Storage;

namespace ShardStore.Simulation.Order;

/// <summary>One process's metadata as with <see cref="DotNextConsensus"/>, in a <see cref="SimulatedOrder"/>. A voter
/// takes the commands from the order. Any other node asks a random voter for them, or for a copy of its state.
/// </summary>
internal sealed class OrderedConsensus : IMetaConsensus
{
    private readonly SimulatedOrder _order;
    private readonly SimulatedNode _node;
    private readonly ReplicaHost _host;
    private readonly ReplicaGroup _group;
    private readonly DecidedCommands _commands;
    private readonly StateReplacement _replacement;
    private readonly Dictionary<ulong, MetaProposal> _proposals = [];
    private readonly ulong _recovered;
    private int _delivered;

    public OrderedConsensus(SimulatedOrder order, SimulatedNode node, ReplicaHost host, int initialNodes)
    {
        (_order, _node, _host) = (order, node, host);
        var alone = new Configuration { Voters = [BootstrapLayout.MetaReplica(node.Number)] };
        (_group, _) = new ReplicaFactory(host).OpenMeta(alone, initialNodes, inner => Machine = new(inner));
        _recovered = _group.Raft.LastIndex.Value;
        _commands = new DecidedCommands(_group, Machine, new MetaLogReader(host.Log, _group).ReadPending());
        _replacement = new StateReplacement(host, _group, _commands);
        host.Ticked += _ =>
        {
            _commands.GoOn();
            _replacement.Tick();
        };
        Later(SimulatedOrder.Voters.Contains(node.Number) ? Deliver : Listen);
    }

    public OrderedMachine Machine { get; private set; } = null!;
    public bool IsRunning => _node.Core?.Meta.Consensus == this;
    public bool IsLeader => _order.Leader == this && Applied >= _order.ElectedAt;
    public int LeaderNode => _order.Leader?._node.Number ?? 0;
    public ulong Applied => _commands.Position;
    public bool HasRecovered => _group.Raft.AppliedIndex.Value >= _recovered;
    public bool IsCurrent => HasRecovered;
    public MetaMembers Members => new(SimulatedOrder.Voters, [.. _order.Members], IsChanging: false);
    public int VotersMax => SimulatedOrder.Voters.Length;

    private SimulatedWorld World => _node.World;

    public void Propose(MetaCommand command, Action<MetaResult> done)
    {
        var envelope = new MetaEnvelope(_host.Clock.WallMs, command);
        var position = _order.Decide(JsonSerializer.SerializeToUtf8Bytes(envelope, MetaJson.Default.MetaEnvelope));
        _proposals[position] = new MetaProposal(done);
    }

    public void ApplyRecovered()
    {
        while (_group.ProcessReady())
        {
        }
    }

    public IEnumerable<ReadOnlyMemory<byte>> ReadPending() =>
        new MetaLogReader(_host.Log, _group).ReadPending().Select(OrderedMachine.CommandOf);

    public int FindFurthest(IReadOnlySet<int> nodes) => 0;

    public void Change(MetaMemberChange change) => World.Counters.Count("order: changes of voters ignored");

    public void HandOver(int node) => World.Counters.Count("order: handovers ignored");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private void Later(Action work) =>
        _node.Later(World.Between(1_000, World.Chance(0.1) ? 300_000 : 20_000), () => _node.OnLoop(_ => work()));

    /// <summary>Like DotNext, it begins with commands that the node has had before its restart.</summary>
    private void Deliver()
    {
        for (var left = World.Random.Next(1, 100); left > 0 && _delivered < _order.Decisions.Count; left--)
        {
            var (position, command) = _order.Decisions[_delivered++];
            _commands.Take(position, command, _proposals.Remove(position, out var own) ? own : new(_ => { }));
        }
        Later(Deliver);
    }

    private void Listen()
    {
        var voters = _order.Running(SimulatedOrder.Voters).ToArray();
        var source = voters.Length == 0 ? this : voters[World.Random.Next(voters.Length)];
        if (source._commands.After(_commands.Position, bytesMax: 2_000) is not { } news)
        {
            source._node.OnLoop(_ => source._group.Checkpoints.Want());
            AwaitCheckpoint(source, source._group.Raft.AppliedIndex);
            return;
        }
        foreach (var (position, command) in news)
            _commands.Take(position, command.ToArray(), new MetaProposal(_ => { }));
        Later(Listen);
    }

    private void AwaitCheckpoint(OrderedConsensus source, LogIndex from) => Later(() =>
    {
        if (!source.IsRunning)
            Listen();
        else if (source._group.Checkpoints is { IsRunning: false } done && done.Checkpointed >= from)
            Install(source.ReadCheckpoint());
        else
            AwaitCheckpoint(source, from);
    });

    private List<byte[]> ReadCheckpoint()
    {
        using var snapshot = _group.Machine.Store.OpenSnapshot()!;
        return [.. Enumerable.Range(0, snapshot.ChunkCount).Select(number =>
        {
            var chunk = new ArrayBufferWriter<byte>();
            snapshot.ReadChunk(number, chunk);
            return chunk.WrittenSpan.ToArray();
        })];
    }

    private void Install(List<byte[]> chunks)
    {
        var (directory, generation) = _replacement.Next;
        (IKeyValueStore Store, long ClockMs) copy = default;
        _host.Background.Run(Receive, failure =>
        {
            if (failure is not null)
                SimulatedWorld.Fail($"node {_node.Number} could not receive the metadata: {failure}");
            _replacement.Begin(copy.Store!, generation, copy.ClockMs, refusal =>
            {
                World.Counters.Count(refusal is null ? "order: states replaced" : "order: copies rejected");
                Later(Listen);
            });
        });

        void Receive()
        {
            _host.Stores.Delete(directory);
            using (var receiver = _host.Stores.Receive(directory))
            {
                foreach (var (number, chunk) in chunks.Index())
                    receiver.WriteChunk(number, chunk);
                receiver.Complete();
            }
            copy = (_host.Stores.Open(directory, out var state), state!.ClockMs);
        }
    }
}
