using ShardStore.Node.Shards.Requests;
using ShardStore.Simulation.Checks;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation;

/// <summary>Lets several connections pipeline commands on the same keys in short bursts. Requests can overtake each
/// other only while some of them wait, so most bursts come with a reason to wait.</summary>
internal sealed class PipelinePlan(SimulatedCluster cluster, RunPlan plan)
{
    private const int ClientsPerBurst = 3;
    private const int CommandsPerClient = 14;
    private const int FinalReadsMax = 20;
    private const string FillCache = "for i = 1, 24 do redis.call('psetex', KEYS[1] .. i, 1000, i) end";

    private readonly SimulatedWorld _world = cluster.World;
    private readonly PipelineCommands _commands = new(cluster.World);
    private readonly List<PipelinedOperation> _history = [];
    private readonly List<PipelineClient> _clients = [];

    public bool Stopping { get; set; }
    public bool IsIdle => _clients.TrueForAll(client => client.Connection.IsIdle);

    public void Start() => _world.Events.After(_world.Between(500_000, 2_500_000), Burst);

    /// <summary>Reads all strings once more, so that a lost write is noticed.</summary>
    public void ReadEverything()
    {
        for (var attempt = 0; attempt < FinalReadsMax; attempt++)
        {
            var client = new PipelineClient(cluster, Pick(cluster.Alive), PipelineMode.Standalone, _history);
            client.Send(PipelineCommands.ReadAll([.. _commands.Tags.SelectMany(PipelineCommands.StringsOf)]));
            _world.Events.RunUntil(_world.NowMicros + 20_000_000, () => client.Connection.IsIdle);
            if (client.AnsweredCount > 0)
                return;
            _world.Events.RunUntil(_world.NowMicros + 100_000);
        }
        SimulatedWorld.Fail("the keys of the pipelines cannot be read after all faults are over");
    }

    public void Check()
    {
        if (PipelineChecker.FindViolation(_history) is { } violation)
            SimulatedWorld.Fail(violation);
        _world.Counters.Count("pipelines: operations checked", _history.Count);
    }

    private T Pick<T>(IEnumerable<T> choices) => _world.Random.GetItems(choices.ToArray(), 1)[0];

    private void Burst()
    {
        if (Stopping)
            return;
        var tag = Pick(_commands.Tags);
        var leaders = cluster.Alive.Where(node => node.IsServing && node.GroupOf(tag) is { IsReadyLeader: true });
        if (!leaders.Any())
        {
            _world.Events.After(50_000, Burst);
            return;
        }
        var leader = Pick(leaders);
        _world.Note($"pipelines use {tag} of shard {leader.ShardOf(tag)}, which node {leader.Number} leads");
        var gapMicrosMax = Pick([5_000, 20_000, 20_000, 80_000]);
        for (var i = 0; i < ClientsPerBurst; i++)
            Send(Connect(leader), tag, new Pace(WriteShare: 0.15 + (0.2 * i), gapMicrosMax), CommandsPerClient);
        // Followers serve only batches without writes, which the other clients rarely send.
        _clients.Add(new PipelineClient(cluster, Pick(cluster.Alive), PipelineMode.Standalone, _history));
        Send(_clients[^1], tag, new Pace(WriteShare: 0, GapMicrosMax: 80_000), CommandsPerClient);
        if (plan.WithFaults)
            leader.Later(_world.Between(0, gapMicrosMax), () => Disturb(leader, tag));
        Start();
    }

    private PipelineClient Connect(SimulatedNode leader)
    {
        var mode = Pick(Enum.GetValues<PipelineMode>());
        var node = mode is PipelineMode.ReadOnly or PipelineMode.Standalone && _world.Chance(0.7)
            ? Pick(cluster.Alive) : leader;
        var isShared = !plan.WithReshards && leader.ShardOf(_commands.Tags[0]) == leader.ShardOf(_commands.Tags[1]);
        _clients.Add(new PipelineClient(cluster, node, mode, _history) { TagsShareShard = isShared });
        return _clients[^1];
    }

    private void Send(PipelineClient client, string tag, Pace pace, int left)
    {
        var connection = client.Connection;
        if (!connection.IsOpen || Stopping)
            return;
        do
        {
            var chosen = _world.Chance(connection.IsStandalone ? 0.3 : 0.12) ? _commands.OtherTag(tag) : tag;
            client.Send(_world.Chance(pace.WriteShare)
                ? _commands.Write(chosen, connection.IsStandalone) : _commands.Read(chosen, connection.IsStandalone));
        }
        while (--left > 0 && _world.Chance(0.5));
        if (left > 0)
            _world.Events.After(_world.Between(200, pace.GapMicrosMax), () => Send(client, tag, pace, left));
        else
            _world.Events.After(_world.Chance(0.1) ? 0 : 1_000_000, connection.Close);
    }

    private void Disturb(SimulatedNode leader, string tag)
    {
        if (Stopping || leader.GroupOf(tag) is not { } group)
            return;
        switch (_world.Random.Next(cluster.Evicts ? 7 : 5))
        {
            case 0:
                _world.Counters.Count("fault: cold key in a pipeline");
                leader.Stores!.ColdKeys.Add(Pick(PipelineCommands.StringsOf(tag)));
                leader.Later(200_000, leader.Stores.ColdKeys.Clear);
                break;
            case 1 or 2:
                // This is longer than a lease, and usually too short for an election.
                _world.Counters.Count("fault: lease ends in a pipeline");
                leader.Loops[leader.Core!.Hosts.Of(group.Id).Options.Loop].Hold(_world.Between(190_000, 300_000));
                break;
            case 3:
                _world.Counters.Count("fault: leader transfer in a pipeline");
                leader.OnLoopOf(group.Id, host =>
                {
                    if (group.Stopped || !group.IsReadyLeader)
                        return;
                    group.Raft.TransferLeadership(Pick(group.Raft.Configuration.Voters), host.NowMicros);
                    host.MarkDirty(group);
                });
                break;
            case > 4:
                LimitMemory(leader, tag);
                break;
        }
    }

    private void LimitMemory(SimulatedNode node, string tag)
    {
        var memory = node.Server!.Live.Memory;
        if (memory.Policy.IsVolatile)
            return;
        _world.Counters.Count("fault: maxmemory reached");
        var (before, evicted) = (memory.Policy, memory.EvictedCount);
        memory.Policy = Pick(EvictionPolicy.All.Where(policy => policy.IsVolatile));
        memory.Samples = _world.Random.Next(1, 3);
        // Writes wait for eviction only while there is something to evict, and fail otherwise.
        var filler = new ClientConnection(node, isStandalone: false);
        filler.Send(["EVAL", FillCache, "1", tag], _ =>
        {
            if (memory.Policy != before)
                memory.BytesMax = 1 + (memory.StoredBytes * _world.Random.Next(60, 100) / 100);
        });
        filler.Close();
        _world.Events.After(_world.Between(200_000, 700_000), () =>
        {
            (memory.Policy, memory.BytesMax) = (before, 0);
            _world.Counters.Count("keys evicted", memory.EvictedCount - evicted);
        });
    }

    private readonly record struct Pace(double WriteShare, long GapMicrosMax);
}
