using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Migration;

/// <summary>Advances migrations, splits and merges on the meta leader, one observed step at a time. It keeps no state
/// that matters: a successor reads the stage from the metadata, asks the replicas how things stand, and continues.
/// </summary>
public sealed class MigrationRunner(
    ReplicaHosts hosts, MetaGroup meta, QuestionExchange questions, MigrationTiming pace, Func<int, bool> isDown)
{
    private readonly Dictionary<long, MigrationDriver> _running = [];
    private PolicyRecord? _policy;
    private ReshardDriver? _reshard;

    /// <summary>For the gate on reads.</summary>
    public ClientLoad Clients { get; init; } = new();

    public void Tick(long nowMicros)
    {
        FollowPolicy();
        if (!meta.IsLeader)
        {
            _running.Clear();
            _reshard = null;
            return;
        }
        if (meta.State.Reshards.Active?.Id is var active && active != _reshard?.Id)
            _reshard = active is null ? null : NewReshard(active.Value);
        _reshard?.Tick(nowMicros);
        if (meta.State.ActiveMigrations.Count == 0 && _running.Count == 0)
            return;
        foreach (var migration in meta.State.ActiveMigrations)
        {
            if (!_running.TryGetValue(migration.Id, out var steps))
                _running[migration.Id] = steps = New(migration.Id);
            steps.Tick(nowMicros);
        }
        foreach (var id in _running.Keys.ToArray())
        {
            if (!meta.State.Migrations.TryGetValue(id, out var migration) || migration.IsOver)
                _running.Remove(id);
        }
    }

    /// <summary>Gives a migration up: it rolls back unless the switch has begun.</summary>
    public void Cancel(long id, Action<MetaResult> done)
    {
        if (!meta.State.Migrations.TryGetValue(id, out var migration) || migration.IsOver)
            done(MetaResult.Refused($"migration {id} is not in progress"));
        else if (!MigrationRules.CreatesReplica(migration.Kind) || migration.Stage >= MigrationStage.SwitchingOver)
            done(MetaResult.Refused($"migration {id} is {migration.Stage}: too late to cancel"));
        else
            meta.Propose(
                new AdvanceMigration(id, migration.Stage, MigrationRules.AfterGivingUp(migration), 0, 0, "cancelled")
                {
                    WireBytes = _running.GetValueOrDefault(id)?.WireBytes ?? 0,
                },
                done);
    }

    /// <summary>Every node sends copies, so each keeps to the limits.</summary>
    private void FollowPolicy()
    {
        if (ReferenceEquals(meta.State.Policy, _policy))
            return;
        _policy = meta.State.Policy;
        try
        {
            var limits = _policy is null ? new MoveLimits() : PolicyDocument.Parse(_policy.Json).Limits;
            foreach (var host in hosts.All)
                hosts.First.Tell(host, () => host.Snapshots.Limits = limits);
        }
        catch (PolicyException)
        {
            // Set by a newer program: what was in force before still holds here.
            return;
        }
    }

    private MigrationDriver New(long id) =>
        new(hosts.First, meta, questions, pace, id) { Clients = Clients, IsDown = isDown };

    private ReshardDriver NewReshard(long id) => new(hosts.First, meta, questions, pace, id) { IsDown = isDown };
}

/// <summary>What is known of clients on other nodes, too; null = nothing.</summary>
public sealed record ClientLoad
{
    /// <summary>A node's request p99. Unit: ms.</summary>
    public Func<int, double?> MsP99 { get; init; } = _ => null;

    /// <summary>Reads of a shard.</summary>
    public Func<int, double?> ReadsPerSecond { get; init; } = _ => null;
}
