using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Scaling;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Jobs;

internal enum CallFate
{
    Succeeds,

    /// <summary>It succeeds, but only shortly before its timeout.</summary>
    IsSlow,
    NeverArrives,
    FailsAfterEffect,
    LosesReply,
}

/// <summary>Starts and stops machines as the manual requires of a provider, and fails the run if it is asked to stop a
/// member or to exceed the limit. A new machine keeps asking to join, and its process starts once it has a number.
/// </summary>
internal sealed class SimulatedProvider(SimulatedCluster cluster, int nodesMax) : IScaleProvider
{
    public const int TimeoutSeconds = 4;
    private const long JoinPauseMicros = 100_000;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly Dictionary<string, SimulatedNode> _admitted = cluster.Present.ToDictionary(node => node.Name);
    private readonly HashSet<int> _removed = [];
    private long _sequence;
    private int _started;

    public string Name => "the simulated provider";

    public bool StopsWhenCanceled { get; set; } = cluster.World.Chance(0.5);

    public List<string> Machines { get; } = [.. cluster.Present.Select(node => node.Name)];

    public Func<ScaleRequest, CallFate> FateOf { get; set; } = _ => CallFate.Succeeds;

    public Func<long> BootMicros { get; set; } = () => 100_000;

    public Task ScaleAsync(ScaleRequest request, Func<Task<bool>> isCurrent, CancellationToken stop)
    {
        var (reply, fate) = (new TaskCompletionSource(), FateOf(request));
        _world.Note($"provider: {request.Action} {request.Nodes}, sequence {request.Sequence}, {fate}");
        _world.Counters.Count($"provider: call that {fate}");
        if (request.Action == ScaleRequest.ScaleOut && request.Nodes > nodesMax)
            SimulatedWorld.Fail($"scaling asks for {request.Nodes} nodes, but the limit is {nodesMax}");
        stop.Register(() => reply.TrySetCanceled(stop));
        if (fate != CallFate.NeverArrives)
            _sequence = Math.Max(_sequence, request.Sequence);
        var micros = fate == CallFate.IsSlow ? _world.Between(2_000_000, 3_500_000) : _world.Between(1_000, 300_000);
        _world.Events.After(micros, () =>
        {
            if (fate != CallFate.NeverArrives && request.Sequence == _sequence
                && !(StopsWhenCanceled && stop.IsCancellationRequested))
                Apply(request);
            if (fate is CallFate.NeverArrives or CallFate.FailsAfterEffect)
                reply.TrySetException(new IOException("it is broken"));
            else if (fate != CallFate.LosesReply)
                reply.TrySetResult();
        });
        return reply.Task;
    }

    /// <summary>Follows the members as any node applies them. Returns the nodes that have just been removed.</summary>
    public int[] Follow(MetaState state)
    {
        foreach (var member in state.Nodes.Values.Where(each => !each.IsAbsent && !_admitted.ContainsKey(each.Name)))
        {
            var node = _admitted[member.Name] = cluster.Node(member.Number);
            // The request to join may have been delayed until after the machine was stopped.
            (node.Name, node.IsAbsent) = (member.Name, !Machines.Contains(member.Name));
            _world.Note($"{node.Name} joins as node {node.Number}");
            _world.Events.After(_world.Between(1_000, 300_000), node.Start);
        }
        return [.. state.Removed.Keys.Where(_removed.Add)];
    }

    public void StartMachine()
    {
        var name = $"m{++_started}";
        Machines.Add(name);
        _world.Events.After(BootMicros(), () => Join(name));
    }

    private void Apply(ScaleRequest request)
    {
        while (request.Action == ScaleRequest.ScaleOut && Machines.Count < request.Nodes)
            StartMachine();
        foreach (var name in request.Action == ScaleRequest.ScaleIn ? Machines.Except(request.Members).ToArray() : [])
        {
            var node = _admitted.GetValueOrDefault(name);
            // The cluster knows an initial node that has never started only by its number.
            if (node is { IsAbsent: true } && request.Members.Contains($"node-{node.Number}"))
                node = null;
            if (node is not null && !_removed.Contains(node.Number))
                SimulatedWorld.Fail($"the provider stops {name}, which is a member");
            _world.Counters.Count($"provider: stopped a node that {(node is null ? "never joined" : "was removed")}");
            Machines.Remove(name);
            node?.Retire("its machine is stopped");
        }
    }

    private void Join(string name)
    {
        if (_admitted.ContainsKey(name) || !Machines.Contains(name))
            return;
        cluster.Node(cluster.RandomNode()).OnLoop(core => core.Meta.Propose(
            new AdmitNode(ClusterShape.RecordOf(core.Meta.State.NextNode) with { Name = name }, Nonce: name),
            _ => { }));
        _world.Events.After(JoinPauseMicros, () => Join(name));
    }
}
