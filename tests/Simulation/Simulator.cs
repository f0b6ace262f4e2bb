using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Backups;
using ShardStore.Simulation.Checks;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Faults;
using ShardStore.Simulation.Jobs;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Tests.Histories;

namespace ShardStore.Simulation;

/// <summary>One run: clients and faults for a while (safety), then no more faults, and everything must come to rest
/// with all that was acknowledged readable (liveness). Checked all the time and at the end.</summary>
public sealed class Simulator
{
    private const long LivenessMicrosMax = 60_000_000;
    private const long LookMicros = 100_000;
    private const int Clients = 7;
    private const int CollectionClients = 2;
    private readonly SimulatedWorld _world;
    private readonly long _safetyMicros;
    private readonly bool _withFaults;
    private readonly bool _withReshards;
    private readonly SimulatedCluster _cluster;
    private readonly History _history = new();
    private readonly OperationDraw _draw;
    private readonly FaultPlan _faults;
    private readonly MovePlan _moves;
    private readonly ReshardPlan _reshards;
    private readonly MembershipPlan? _membership;
    private readonly JobPlan? _jobs;
    private readonly ArchivePlan? _archive;
    private readonly UpgradePlan? _upgrade;
    private readonly KeyProbe _probe;
    private readonly PlayBook _plays;
    private readonly CounterClient _counters;
    private readonly PipelinePlan _pipelines;
    private readonly SignalPlan _signals;
    private readonly TransactionPlan _transactions;
    private readonly QueueClient _queue;
    private readonly ChangePlan _changes;
    private readonly bool _withChanges;
    private readonly List<SimulatedClient> _clients;

    private Simulator(SimulatedWorld world, RunPlan plan)
    {
        _world = world;
        _safetyMicros = plan.SafetyMicros;
        (_withFaults, _withReshards) = (plan.WithFaults, plan.WithReshards);
        var shape = DrawShape(world, plan);
        var joins = plan.WithFaults && shape.Nodes > 3 && world.Chance(0.3);
        _cluster = new SimulatedCluster(
            world, plan.WithJobs ? JobPlan.ShapeOf(shape) : shape with { Joining = joins ? 1 : 0 });
        foreach (var node in plan.WithFaults && world.Seed % 4 == 1 ? _cluster.Nodes : [])
            node.OpenMicros = () => world.Between(0, 600_000);
        _membership = plan.WithJobs ? null : new MembershipPlan(_cluster);
        _jobs = plan.WithJobs ? NewJobs(plan, shape.Nodes) : null;
        _archive = plan.WithJobs ? new ArchivePlan(_cluster) : null;
        _upgrade = plan.Upgrades ? new UpgradePlan(_cluster) : null;
        _draw = new OperationDraw(world, registers: 6, counters: 3);
        _clients = [.. Enumerable.Range(1, Clients).Select(number =>
            new SimulatedClient(_cluster, _history, _draw, number) { UsesCollections = number <= CollectionClients })];
        _counters = new CounterClient(_cluster);
        _pipelines = new PipelinePlan(_cluster, plan);
        _signals = new SignalPlan(_cluster);
        _transactions = new TransactionPlan(_cluster);
        _queue = new QueueClient(_cluster, $"jobs-{plan.Seed % 16}");
        _withChanges = plan.WithChanges;
        _changes = new ChangePlan(_cluster) { Stopping = !_withChanges };
        _moves = new MovePlan(_cluster);
        _reshards = new ReshardPlan(_cluster);
        _probe = new KeyProbe(_cluster, _draw, NewProbe(Clients + 2), NewProbe(Clients + 3));
        _plays = new PlayBook(_cluster, _probe);
        _faults = new FaultPlan(_cluster, _plays);
        if (!plan.WithFaults)
            _faults.BeCalm();
        var checker = new StateChecker(_cluster) { Rivals = _probe.OnRivals };
        foreach (var node in _cluster.Nodes)
        {
            WatchDisk(node, plan);
            node.Started += started => OnStarted(started, checker);
            node.Turned += (turned, host) =>
            {
                checker.Look(turned, host);
                _plays.OnTurn(turned);
            };
            node.Start();
        }
        if (plan.WithFaults)
        {
            _faults.Start();
            _membership?.Start(plan.LacksInitialNode);
            if (plan.CutsLinks)
                _faults.CutLinks();
        }
        // Eviction removes keys before their TTL, so it is limited to the runs that cannot check that time anyway.
        _cluster.Evicts = _cluster.WallClocksJump;
        if (_jobs is null)
            _moves.Start();
        _jobs?.Start(plan.WithFaults, plan.LacksInitialNode);
        _archive?.Start(plan.WithFaults);
        if (plan.WithReshards)
            _reshards.Start();
    }

    private static ClusterShape DrawShape(SimulatedWorld world, RunPlan plan) => ClusterShape.Draw(world.Random) with
    {
        RequestsInFlightMax = world.Chance(0.1) ? 4 : 1024,
        HasLeases = plan.HasLeases,
        IsEncrypted = plan.IsEncrypted,
        StopsClocks = plan.StopsClocks ?? !plan.HasLeases,
        PipelineOrder = plan.PipelineOrder,
    };

    public static RunResult Run(int seed) => Run(new RunPlan(seed));

    public static RunResult Run(RunPlan plan)
    {
        var world = new SimulatedWorld(plan.Seed) { Echo = plan.Echo };
        string? failure = null;
        try
        {
            new Simulator(world, plan).Run();
        }
        catch (ViolationException violation)
        {
            failure = violation.Message;
        }
        catch (Exception unexpected)
        {
            // A bug all the same: its seed is told like that of any other, and the seeds behind it are run.
            failure = unexpected.ToString();
        }
        return new RunResult(
            plan.Seed, failure, world.Trace.Value, world.Counters, world.NowMicros / 1e6, [.. world.LastLines])
        {
            WithReshards = plan.WithReshards,
            WithJobs = plan.WithJobs,
        };
    }

    private static void WatchDisk(SimulatedNode node, RunPlan plan)
    {
        var disk = node.Disk;
        if (plan.OnDiskOperation is { } listener)
            disk.OnOperation = (number, operation) => listener(node, number, operation);
        if (plan.Cut is not { } cut || cut.Node != node.Number)
            return;
        disk.Moment = cut.Moment;
        disk.CutAfter(cut.Operation);
    }

    private JobPlan NewJobs(RunPlan plan, int nodes) =>
        new(_cluster, _world.Chance(0.25) ? 4 : 3, Math.Max(nodes, _world.Random.Next(4, 6)))
        {
            JudgesHealth = plan.JudgesHealth,
        };

    private SimulatedClient NewProbe(int number)
    {
        var probe = new SimulatedClient(_cluster, _history, _draw, number) { Stopping = true };
        _clients.Add(probe);
        return probe;
    }

    private void OnStarted(SimulatedNode node, StateChecker checker)
    {
        // The node would repair such a store from its peers, which would hide that a crash has destroyed it.
        var unopened = node.Core!.Hosts.Groups.Select(group => group.Machine.Store.OpenFailure).OfType<Exception>();
        if (!node.Disk.Damage.WasEverCorrupt && unopened.FirstOrDefault() is { } failure)
            SimulatedWorld.Fail($"node {node.Number} has lost a store on a healthy disk: {failure.Message}");
        checker.Watch(node);
        foreach (var loop in node.Core.Loops)
            Watch(node, loop);
    }

    private void Watch(SimulatedNode node, LoopCore loop)
    {
        loop.Host.RaftEvents += (group, raftEvent) =>
        {
            _world.Trace.Add(raftEvent.Name);
            _plays.OnEvent(node, group, raftEvent);
            if (raftEvent.Name == "restored-checkpoint")
                _world.Counters.Count("snapshots installed");
            if (raftEvent.Name == "fell-asleep" && _world.NowMicros < _safetyMicros)
                _world.Counters.Count("groups fell asleep among faults");
        };
        loop.Scrub.FoundDamage += what => OnScrub(node, "damage: found while running", what);
        loop.Scrub.RepairedDamage += what => OnScrub(node, "damage: repaired while running", what);
        loop.Host.Damage.Repaired += (group, _, isEqual) => OnReplaced(node, group, isEqual);
    }

    private void OnReplaced(SimulatedNode node, ReplicaGroup group, bool? isEqual)
    {
        _world.Counters.Count(isEqual is null
            ? "damage: stores replaced" : "damage: stores replaced and brought up to date from the own log");
        if (isEqual == false)
            SimulatedWorld.Fail($"node {node.Number}: the copy for group {group.Id} has another content");
    }

    private void OnScrub(SimulatedNode node, string count, string what)
    {
        _world.Counters.Count(count);
        _world.Note(what);
    }

    private void Run()
    {
        _world.Note($"{_cluster.Shape}");
        foreach (var client in _clients.Where(client => !client.Stopping))
            client.Start();
        _counters.Start();
        _pipelines.Start();
        _signals.Start();
        _transactions.Start();
        _queue.Start();
        _changes.Start();
        _world.Events.RunUntil(_safetyMicros);
        _world.Note("all faults end");
        if (_withFaults)
            _faults.Heal();
        _moves.Stop();
        _reshards.Stop();
        _membership?.Stop();
        _jobs?.Stop();
        _archive?.Heal();
        _probe.IsOver = _counters.Stopping = _pipelines.Stopping = _transactions.Stopping = _queue.Stopping = true;
        _signals.Stopping = _changes.Stopping = true;
        foreach (var client in _clients)
            client.Stopping = true;
        ComeToRest();
        _jobs?.End();
        var (restMicros, restMs) = (_world.NowMicros, SimulatedClock.TrueMs(_world));
        ReadEverything();
        _pipelines.ReadEverything();
        _transactions.Check();
        if (_withChanges)
            _changes.Check();
        CheckExpiry();
        // A job can come back only after its timeout, which is too long to wait for in every run.
        var drainMicros = _withFaults && _world.Seed % 8 == 0 ? Deliveries.TimeoutMs * 1_500 : 0;
        _queue.Drain(restMicros + drainMicros - _world.NowMicros);
        // Idle groups are checkpointed, so a crash point may lie in the last moments of a run.
        if (_cluster.Present.Any(node => !node.IsAlive))
            ComeToRest();
        CheckHistory();
        _pipelines.Check();
        _signals.Check();
        CountMoves();
        _reshards.Count();
        _archive?.Check(restMs);
        if (_archive is not null && _withFaults)
            new DisasterPlan(_cluster, _archive).Run(_withReshards);
        else if (_withFaults)
            OutlastFault();
    }

    private void OutlastFault()
    {
        new LastingFault(_cluster).Run();
        ComeToRest();
    }

    private void ComeToRest()
    {
        var convergence = new Convergence(_cluster);
        string? missing = null;
        var deadline = _world.NowMicros + LivenessMicrosMax;
        while (_world.NowMicros < deadline)
        {
            _world.Events.RunUntil(_world.NowMicros + LookMicros);
            missing = _counters.IsIdle && _pipelines.IsIdle && _signals.IsIdle && _changes.IsIdle
                && _clients.All(client => client.IsIdle)
                ? _upgrade?.Missing ?? _membership?.Missing ?? _jobs?.Missing ?? _transactions.Missing
                    ?? convergence.Missing()
                : "clients wait for answers";
            if (missing is null)
                return;
        }
        convergence.NoteGroups();
        SimulatedWorld.Fail($"not at rest {LivenessMicrosMax / 1_000_000} s after the last fault: {missing}");
    }

    private void ReadEverything()
    {
        var reader = new SimulatedClient(_cluster, _history, _draw, Clients + 1) { Stopping = true };
        foreach (var key in _draw.Keys)
        {
            var read = new Operation { Key = key, Kind = OperationKind.Get };
            reader.Do(read);
            _world.Events.RunUntil(_world.NowMicros + LivenessMicrosMax, () => reader.IsIdle);
            if (!read.IsKnown)
                SimulatedWorld.Fail($"key {key} cannot be read after all faults are over");
        }
    }

    /// <summary>Whatever the clocks have been through, what is written for a moment is gone soon.</summary>
    private void CheckExpiry()
    {
        const int lifeMs = 300;
        const int patienceMs = 3_000;
        var client = new SimulatedClient(_cluster, _history, _draw, Clients + 4) { Stopping = true };
        foreach (var key in _draw.Registers)
        {
            // A crash point may hit this write, but a run has only one.
            for (var attempt = 0; attempt < 2; attempt++)
            {
                var write = _draw.WriteTo(key) with { LifeMs = lifeMs };
                client.Do(write);
                _world.Events.RunUntil(_world.NowMicros + LivenessMicrosMax, () => client.IsIdle);
                if (write.IsKnown)
                    break;
            }
        }
        _world.Events.RunUntil(_world.NowMicros + (patienceMs * 1_000));
        foreach (var key in _draw.Registers)
        {
            var read = new Operation { Key = key, Kind = OperationKind.Get };
            client.Do(read);
            _world.Events.RunUntil(_world.NowMicros + LivenessMicrosMax, () => client.IsIdle);
            if (read.Result is not null)
                SimulatedWorld.Fail($"key {key}, written for {lifeMs} ms, is still there after {patienceMs}");
        }
    }

    private void CheckHistory()
    {
        foreach (var (key, operations) in _history.ByKey)
        {
            _world.Counters.Count("histories checked");
            var result = LinearizabilityChecker.Check(operations);
            if (result != CheckResult.Linearizable)
                SimulatedWorld.Fail($"key {key}: {result}\n{HistoryText.Of(operations)}");
        }
        _world.Counters.Count("operations in histories", _history.Count);
    }

    private void CountMoves()
    {
        foreach (var migration in _cluster.Present.First().Core!.Meta.State.Migrations.Values)
        {
            var kind = migration.Kind switch
            {
                MoveKind.ReplicaMove => "replica moves",
                MoveKind.AddReplica => "replica additions",
                MoveKind.RemoveReplica => "replica removals",
                _ => "leader transfers",
            };
            _world.Counters.Count($"{kind} {migration.Stage.ToString().ToLowerInvariant()}");
        }
        _world.Counters.Count("entries read from disk", _cluster.Present.Sum(node => node.Log!.Counters.DiskReads));
        _world.Counters.Count("log bytes moved", _cluster.Present.Sum(node => node.Log!.Counters.BytesCopied));
        _world.Counters.Count("forwarded requests repeated", _cluster.Alive.Sum(node => node.Core!.Gateway.RetryCount));
        _world.Counters.Count("replica reads", _cluster.Alive.Sum(node => node.Core!.Gateway.ReplicaReadCount));
        _world.Counters.Count("sectors lost", _cluster.Nodes.Sum(node => node.Disk.SectorsLost));
        _world.Counters.Count("sectors torn", _cluster.Nodes.Sum(node => node.Disk.SectorsTorn));
        var replaced = _cluster.Nodes.Sum(node => node.Disk.Damage.Replaced);
        _world.Counters.Count("damage: replaced before it was read", replaced);
        _world.Counters.Count("damage: silent", 0);
        _world.Counters.Count("events", _world.Events.Executed);
    }
}
