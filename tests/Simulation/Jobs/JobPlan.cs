using Microsoft.Extensions.Logging;
using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Jobs;

/// <summary>Lets the controller balance and resize the cluster under a load that changes. An operator only removes the
/// nodes that are lost for good.</summary>
internal sealed class JobPlan
{
    public const int StepSeconds = 2;

    /// <summary>A node that joins gets a new number, so a run needs more numbers than machines.</summary>
    private const int NodeNumbers = 12;
    private const long QuietMicros = 1_500_000;

    private static readonly ScaleTiming s_timing =
        new() { PauseMs = 100, BackoffMsMin = 200, BackoffMsMax = 1_000, KeepMs = 1_500, JoinWaitMs = 1_000 };

    /// <summary>Loads for three, four and five nodes, and one that is beyond every limit.</summary>
    private static readonly double[] s_loads = [0.3, 0.3, 0.8, 2.4, 3.1, 4.5];

    private readonly SimulatedCluster _cluster;
    private readonly SimulatedWorld _world;
    private readonly BalancingPolicy _policy;
    private readonly ControllerPlay _play;
    private readonly Dictionary<int, ControllerSeams> _controllers = [];
    private readonly HashSet<int> _released = [];
    private int _busySlot;
    private long _changedMicros;
    private int _providerFaultsLeft = 4;
    private bool _isSteady;
    private bool _hasEnded;

    /// <summary>Must be called before the nodes start.</summary>
    public JobPlan(SimulatedCluster cluster, int nodesMin, int nodesMax)
    {
        (_cluster, _world, _policy) = (cluster, cluster.World, PolicyOf(nodesMin, nodesMax));
        _play = new ControllerPlay(cluster);
        Provider = new SimulatedProvider(cluster, nodesMax);
        foreach (var node in cluster.Nodes)
        {
            node.Equipment.Add(founding => Equip(node, founding));
            node.Started += OnStarted;
            node.Turned += (turned, _) => _play.OnTurn(turned);
        }
        Operate();
    }

    public static IEnumerable<string> RequiredCounts =>
    [
        .. ControllerPlay.Counts, .. Enum.GetValues<CallFate>().Select(fate => $"provider: call that {fate}"),
        "provider: stopped a node that was removed", "fault: node lost for good", "replica moves done",
        "upgrades finalized", "leader transfers done", $"event: {EventTypes.ScalingDone}",
        $"event: {EventTypes.ScalingFailed}",
    ];

    public SimulatedProvider Provider { get; }

    /// <summary>Whether nodes report their progress, and route by the health of the others. The samples' clock is fast,
    /// so a short fault then takes a node out of service.</summary>
    public bool JudgesHealth { get; init; }

    /// <summary>Whether the operator has chosen the number of shards, so that the balancer splits none.</summary>
    public bool KeepsShards { get; init; }

    public int SeasonSteps { get; init; } = 1_000;

    /// <summary>The load of each shard. If it is set, it replaces <see cref="Cores"/>.</summary>
    public Func<ShardEntry, double>? ShardCores { get; init; }

    /// <summary>The load of the whole cluster.</summary>
    public double Cores { get; set; } = s_loads[0];

    /// <summary>How long a node that is about to be removed needs to disconnect its clients.</summary>
    public long ReleaseMicros { get; set; } = 150_000;

    public SimulatedNode? Controller => _cluster.Alive.FirstOrDefault(node => node.Core!.Meta.IsLeader);

    /// <summary>Null once the size suits the load, and neither job has done anything for a while.</summary>
    public string? Missing
    {
        get
        {
            if (_hasEnded)
                return null;
            if (Controller is not { Core: { } core } node
                || _controllers[node.Number].Balancer.Latest?.Scaling is not { IsCalibrated: true } plan)
                return "no controller knows the load";
            var (state, waitsBecause) = (core.Meta.State, core.Scaling!.WaitsBecause);
            if (state.Cluster!.Scaling is ({ Operation: not null } or { Problem: not null }) and var record)
                return $"scaling is at {record}";
            if (!state.Nodes.Values.Select(member => member.Name).ToHashSet().SetEquals(Provider.Machines))
                return $"the machines are {string.Join(',', Provider.Machines)}, which are not the members";
            if (plan.Target.Nodes != state.Nodes.Count)
                return $"{state.Nodes.Count} nodes should be {plan.Target.Nodes}: {waitsBecause}";
            return _world.NowMicros - _changedMicros < QuietMicros ? "the balancer keeps moving shards" : null;
        }
    }

    public static ClusterShape ShapeOf(ClusterShape drawn) =>
        drawn with { Nodes = NodeNumbers, Joining = NodeNumbers - drawn.Nodes, Shards = 4, IsElastic = true };

    public ControllerSeams SeamsOf(SimulatedNode node) => _controllers[node.Number];

    /// <summary>The load changes from now on.</summary>
    public void Start(bool withFaults, bool lacksInitialNode)
    {
        ChangeLoad();
        if (!withFaults)
            return;
        _play.Start();
        var failures = _world.Chance(0.2) ? 0 : 0.5;
        Provider.FateOf = _ => Fails() ? (CallFate)(1 + ((_world.Seed + _providerFaultsLeft) % 4)) : CallFate.Succeeds;
        Provider.BootMicros = () => Fails() ? _world.Random.Next(2_000_000, 6_000_000) : _world.Between(0, 500_000);
        if (lacksInitialNode)
            _cluster.LoseInitialNode();
        else if (_world.Chance(0.35))
            _world.Events.After(_world.Between(1_500_000, 8_000_000), LoseNode);

        bool Fails() => _world.Chance(failures) && _providerFaultsLeft-- > 0;
    }

    /// <summary>The load stays as it is. A cluster shrinks only while it is calm, so the few faults that are left for
    /// the provider and the controller may still happen.</summary>
    public void Stop() => _isSteady = true;

    /// <summary>The final checks need nodes that stay, so no further round runs.</summary>
    public void End()
    {
        _hasEnded = _play.IsOver = true;
        var events = Controller!.Core!.Meta.State.Events.Values;
        foreach (var happened in events.Where(happened => happened.Kind == EventKinds.Scaling))
            _world.Counters.Count($"event: {happened.Data!.Type}");
    }

    private static BalancingPolicy PolicyOf(int nodesMin, int nodesMax) => new()
    {
        Triggers = new() { HorizonMinutes = 0.05 },
        Limits = new()
        {
            CooldownSeconds = 1,
            LeaderCooldownSeconds = 0.5,
            SettleSeconds = 0.3,
            RepairAfterSeconds = 3 * SampleClock.Speed,
        },
        Scaling = new()
        {
            Mode = ScalingMode.Automatic,
            MinNodes = nodesMin,
            MaxNodes = nodesMax,
            StartupSeconds = 0.5,
            MarginSeconds = 0,
            ProviderTimeoutSeconds = SimulatedProvider.TimeoutSeconds,
            ProgressTimeoutSeconds = 2,
        },
    };

    /// <summary>Only the baselines forecast.</summary>
    private NodeFounding Equip(SimulatedNode node, NodeFounding founding)
    {
        var (telemetry, clock) = (node.Peers!.Telemetry, new SampleClock(node));
        var loads = new LoadKeeper(StepSeconds) { SeasonMs = 1000L * StepSeconds * SeasonSteps };
        var models = new ModelsInForce(
            new LoadedForecaster(new DemandForecaster([]), Model: null), (_, _) => throw new NotSupportedException());
        var balancer = new BalancerService(
            loads, new DemandSeries(loads, SeasonSteps), models, new SnapshotBuilder(telemetry, loads), telemetry)
        {
            DefaultPolicy = _policy,
        };
        _controllers[node.Number] = new ControllerSeams(balancer, loads, clock, new FailingLogger())
        {
            Decider = new ScaleDecider(telemetry, Provider, s_timing),
        };
        return (JudgesHealth ? WithHealth(node, clock, founding) : founding) with
        {
            SplitsByDefault = !KeepsShards,
            Controller = _controllers[node.Number],
        };
    }

    private NodeFounding WithHealth(SimulatedNode node, SampleClock clock, NodeFounding founding)
    {
        var (health, startedMs) = (node.Peers!.Telemetry.Health, NowMs());
        return founding with
        {
            Health = new HealthSeams(node.Peers.Telemetry, clock, () => node.SyncingSinceMicros),
            Peers = founding.Peers with
            {
                IsDown = other => !_hasEnded && health.IsDown(other, NowMs(), startedMs),
                IsUnstable = other => health.ProbationOf(other, NowMs()) is not null,
            },
        };

        long NowMs() => clock.MonotonicMicros / 1000;
    }

    private void OnStarted(SimulatedNode node)
    {
        var (core, askedMicros) = (node.Core!, (long?)null);
        var history = new HistoryLoader(core.Meta.Machine, _controllers[node.Number].Loads, new SampleClock(node));
        history.RunOn(core.Hosts.First);
        history.OnChanged(command: null);
        core.Meta.Machine.Changed += command => OnChanged(core.Meta.State, command);
        core.Meta.Machine.JoinDeferred += () => _world.Counters.Count("joins deferred");
        core.Questions.Serve(NodeQuestions.ReleaseClients, _ =>
        {
            if (_world.NowMicros - (askedMicros ??= _world.NowMicros) >= ReleaseMicros)
                _released.Add(node.Number);
            return !_released.Contains(node.Number);
        });
        var load = new SimulatedLoad(new SampleClock(node));
        var sampler = new NodeSampler(
            load, new NodeCounters(), new NodeCapacity(node.Number, Cores: 1, MemoryBytes: 1L << 30),
            firstSequence: (uint)(_world.NowMicros / 1000));
        node.Peers!.Transport.Samples = node.Peers.Feed;
        Sample(node, load, new LoadSampling(core, sampler, node.Peers.Telemetry, node.Peers.Feed));
    }

    /// <summary>As in a real process, a loop that stands still delays the sample.</summary>
    private void Sample(SimulatedNode node, SimulatedLoad load, LoadSampling sampling) =>
        node.Later(1_000_000 / SampleClock.Speed, () =>
        {
            var looks = new LoopLook[node.Core!.Loops.Length];
            node.OnEachLoop(loop =>
            {
                load.Serve(loop, node.Core.Routing.Map, ShardCores ?? CoresOf);
                looks[loop.Host.Options.Loop] = sampling.Look(loop);
                if (_hasEnded || Array.Exists(looks, look => look is null))
                    return;
                sampling.Publish(looks);
                Sample(node, load, sampling);
            });
        });

    /// <summary>A tenth of the load goes to one slot.</summary>
    private double CoresOf(ShardEntry shard) => Cores
        * ((0.9 * (shard.Range.LastSlot - shard.Range.FirstSlot + 1) / ShardMap.SlotCount)
            + (shard.Range.FirstSlot <= _busySlot && _busySlot <= shard.Range.LastSlot ? 0.1 : 0));

    private void ChangeLoad()
    {
        if (_isSteady)
            return;
        (Cores, _busySlot) = (s_loads[_world.Random.Next(s_loads.Length)], _world.Random.Next(ShardMap.SlotCount));
        _world.Note($"the load is {Cores} cores");
        _world.Events.After(_world.Between(3_000_000, 10_000_000), ChangeLoad);
    }

    private void OnChanged(MetaState state, MetaCommand? command)
    {
        if (command is StartMigration or AdvanceMigration or SetScaling or StartReshard or AdvanceReshard)
            _changedMicros = _world.NowMicros;
        foreach (var number in Provider.Follow(state))
        {
            _world.Note($"node {number} is removed");
            if (state.Shards.Values.Any(shard => shard.Replicas.Any(replica => replica.Node == number)))
                SimulatedWorld.Fail($"node {number} is removed, but it holds a replica");
            if (command is not SetScaling)
                continue;
            if (!_released.Contains(number))
                SimulatedWorld.Fail($"node {number} is removed before it has disconnected its clients");
            if (state.Nodes.Count < _policy.Scaling.MinNodes)
                SimulatedWorld.Fail($"scaling leaves {state.Nodes.Count} nodes, fewer than {_policy.Scaling.MinNodes}");
            _world.Events.After(_world.Between(0, 500_000), () => _cluster.Node(number).Retire("it was removed"));
        }
    }

    /// <summary>A node that leaves keeps its vote for a moment, and the metadata may not survive losing both.
    /// </summary>
    private void LoseNode()
    {
        if (_isSteady || !_cluster.Present.All(node => node.Core?.Meta.State is
            { FinalizedLevel: CommandLevel.Current, Removed.IsEmpty: true } state
            && !state.Nodes.Values.Any(member => member.Draining)))
            return;
        _cluster.Node(_world.Random.Next(1, 4)).Retire("lost for good");
        _world.Counters.Count("fault: node lost for good");
    }

    private void Operate()
    {
        if (_hasEnded)
            return;
        foreach (var lost in Controller?.Core!.Meta.State is { } state
            ? _cluster.Nodes.Where(node => node.IsAbsent && IsEmptyMember(state, node.Number)) : [])
        {
            // Scaling would otherwise count the machine as one that is still starting.
            Provider.Machines.Remove(lost.Name);
            Controller!.OnLoop(core => core.Meta.Propose(new RemoveNode(lost.Number), _ => { }));
        }
        _world.Events.After(500_000, Operate);
    }

    private static bool IsEmptyMember(MetaState state, int node) => state.Nodes.ContainsKey(node)
        && !state.Shards.Values.Any(shard => shard.Replicas.Any(replica => replica.Node == node));

    /// <summary>A job that logs an exception has a bug.</summary>
    private sealed class FailingLogger : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            SimulatedWorld.Fail(exception is ViolationException ? exception.Message : $"{state}: {exception}");
    }
}
