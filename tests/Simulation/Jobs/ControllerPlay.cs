using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Simulation.Faults;
using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Jobs;

/// <summary>Kills or isolates the controller in some stages of its jobs, once in each.</summary>
internal sealed class ControllerPlay(SimulatedCluster cluster) : Play(cluster)
{
    private static readonly (string Name, Func<NodeCore, bool> Holds)[] s_stages =
    [
        .. Enum.GetValues<ScaleStage>().Select(ScalingStage),
        ("scaling calls the provider", core => core.Scaling!.IsCalling),
        ("balancing plans", core => core.Balancing!.IsWorking),
        ("balancing starts moves", core => core.Balancing!.Starting > 0),
        ("balancing waits for moves", core => core.Meta.State.ActiveMigrations.Count > 0),
    ];

    private readonly List<(string Name, Func<NodeCore, bool> Holds)> _armed = [];

    public static IEnumerable<string> Counts => s_stages.Select(stage => CountOf(stage.Name));

    public void Start()
    {
        // The stages of scaling are rare, whereas the balancer is at work from the first second.
        foreach (var stage in s_stages)
        {
            var isRare = stage.Name.StartsWith("scaling is", StringComparison.Ordinal);
            if (World.Chance(isRare ? 0.5 : 0.3))
                World.Events.After(isRare ? 0 : World.Between(1_000_000, 6_000_000), () => _armed.Add(stage));
        }
    }

    public override void OnTurn(SimulatedNode node)
    {
        if (IsOver || _armed.Count == 0 || node.Core is not { Meta.IsLeader: true } core || !World.Chance(0.05))
            return;
        var at = _armed.FindIndex(stage => stage.Holds(core));
        if (at < 0)
            return;
        World.Note(CountOf(_armed[at].Name));
        World.Counters.Count(CountOf(_armed[at].Name));
        _armed.RemoveAt(at);
        var micros = World.Between(600_000, 3_000_000);
        if (World.Chance(0.4))
        {
            CutFromAll(node.Number, micros);
            return;
        }
        World.Events.After(0, () => node.Crash(losesPower: World.Chance(0.5), "the controller fails"));
        World.Events.After(micros, node.Start);
    }

    private static (string, Func<NodeCore, bool>) ScalingStage(ScaleStage stage) => (
        $"scaling is {stage.ToString().ToLowerInvariant()}",
        core => core.Meta.State.Cluster?.Scaling?.Operation?.Stage == stage);

    private static string CountOf(string stage) => $"controller failed while {stage}";
}
