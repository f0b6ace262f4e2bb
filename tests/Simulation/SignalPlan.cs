using ShardStore.Engine;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation;

/// <summary>Starts a <see cref="SignalBurst"/> now and then, each with another kind of reader.</summary>
internal sealed class SignalPlan(SimulatedCluster cluster)
{
    private const int Readers = 2;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly List<SignalBurst> _bursts = [];
    private int _starts;
    private int _tags;

    public bool Stopping { get; set; }

    public bool IsIdle => _bursts.TrueForAll(burst => burst.IsDone);

    public void Start()
    {
        foreach (var node in cluster.Nodes)
            node.Started += _ => _starts++;
        Schedule();
    }

    public void Check() => _bursts.ForEach(burst => burst.Check());

    private void Schedule() => _world.Events.After(_world.Between(500_000, 2_500_000), Burst);

    private void Burst()
    {
        if (Stopping)
            return;
        if (cluster.Alive.Where(node => node.IsServing).ToArray() is not [_, ..] nodes)
        {
            _world.Events.After(100_000, Burst);
            return;
        }
        Schedule();
        var (writer, data) = (nodes[_world.Random.Next(nodes.Length)], NewTag());
        string[] candidates = [NewTag(), NewTag(), NewTag(), NewTag()];
        _bursts.Add(new SignalBurst(cluster, SignalKinds.Readers[_world.Random.Next(SignalKinds.Readers.Count)].Name)
        {
            DataTag = data,
            SignalTag = candidates.MaxBy(tag => writer.ShardOf(tag) != writer.ShardOf(data))!,
            RoundCount = _world.Random.Next(4, 16),
            Faults = () => Faults(),
        });
        _bursts[^1].Start(writer, _world.Random.GetItems(nodes, Readers));
    }

    private string NewTag() => $"{{signal{_tags++}}}";

    /// <summary>Holds are kept only in memory, and for a limited time.</summary>
    private (int Starts, int Alive, long Snapshots, long Timeouts) Faults() => (
        _starts, cluster.Alive.Count(), _world.Counters["snapshots installed"],
        cluster.Alive.Sum(node => node.Core!.Gateway.Holds.TimedOutCount));
}
