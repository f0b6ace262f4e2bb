using System.Text.Json;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Control.Recovery;

/// <summary>Carries out a <see cref="RecoveryOrder"/> while the node is stopped. A replica applies its whole log, and
/// then gets a checkpoint in a much later term that names it as the only voter. To Raft, that looks like an installed
/// snapshot, so the consensus code has no unsafe operation.</summary>
internal sealed class ForcedRecovery(AppendLog log, IStoreEngine stores, long nowMs)
{
    /// <summary>Other replicas may have reached later terms and positions than this one.</summary>
    private const ulong TermMargin = 1 << 16;
    private const ulong PositionMargin = 1 << 20;

    public void RecoverShards(RecoveryOrder order)
    {
        var parents = new List<ShardStateMachine>();
        try
        {
            // A split or merge may have finished since the plan was made. Its children then have checkpoints.
            var hasParents = order.Shards.All(shard => !shard.IsParent || IdentityOf((ulong)shard.Range.Id) != null);
            foreach (var shard in order.Shards.Where(shard => hasParents || !shard.IsParent))
            {
                var machine = Recover(shard, parents, order.Versions);
                if (shard.IsParent)
                    parents.Add(machine);
                else
                    machine.Store.Dispose();
            }
        }
        finally
        {
            parents.ForEach(parent => parent.Store.Dispose());
        }
    }

    /// <summary>Returns the position after which DotNext's log must continue, or null for the built-in control
    /// plane.</summary>
    public ulong? RecoverMetadata(RecoverCluster command, ControlPlaneKind kind)
    {
        var identity = IdentityOf(BootstrapLayout.MetaGroup)!;
        using var store = Open(identity, out var checkpoint);
        var metadata = new MetaStateMachine(store, checkpoint?.ClockMs ?? 0);
        var ordered = kind == ControlPlaneKind.DotNext ? new OrderedMachine(metadata) : null;
        var (machine, index) = ((IGroupMachine?)ordered ?? metadata, checkpoint?.AppliedIndex ?? 0);
        foreach (var payload in RaftLogAdapter.Payloads(log, identity.Group, index))
        {
            index++;
            if (!payload.IsEmpty)
                machine.Apply(index, payload.Span, waiting: null);
        }
        var json = JsonSerializer.SerializeToUtf8Bytes(new MetaEnvelope(nowMs, command), MetaJson.Default.MetaEnvelope);
        var entry = ordered is null ? json : OrderedMachine.Entry(ordered.Position + PositionMargin, json);
        machine.Apply(++index, entry, waiting: null);
        MakeSoleVoter(identity, store, index, machine.ClockMs);
        return ordered?.Position;
    }

    private ShardStateMachine Recover(ShardRecovery shard, List<ShardStateMachine> parents, VersionBound unknown)
    {
        var identity = IdentityOf((ulong)shard.Range.Id);
        if (identity?.Replica.Value != shard.Replica.Replica)
            identity = Create(shard);
        var store = Open(identity, out var checkpoint);
        var machine = new ShardStateMachine(
            store, checkpoint?.ClockMs ?? 0, startsClosed: ReplicaFactory.StartsClosed(identity));
        var replay = new LogReplay(machine, checkpoint?.AppliedIndex ?? 0);
        if (machine.Lifecycle.IsClosed && parents.Count == 0)
            throw new IOException($"the recovery needs the parents of shard {shard.Range.Id}, which this node lacks");
        var opening = machine.Lifecycle.IsClosed ? replay.Inherit(shard.Range, parents) : default;
        foreach (var payload in RaftLogAdapter.Payloads(log, identity.Group, replay.Index))
            replay.TryApply(payload);
        if (machine.Lifecycle.IsClosed)
            replay.TryApply(ShardLifecycle.EncodeOpen(opening));
        if (!shard.IsParent)
            machine.Lifecycle.Unseal();
        var bound = shard.IsEmpty ? unknown : new VersionBound(machine.VersionAt(replay.Index + 1), shard.LastMs);
        replay.TryApply(ShardLifecycle.EncodeVersionFloor(bound.FloorAt(nowMs)));
        MakeSoleVoter(identity, store, replay.Index, machine.ClockMs);
        return machine;
    }

    private ReplicaIdentity? IdentityOf(ulong group) =>
        log.State(group) is { IsEmpty: false } state
            ? ReplicaIdentity.Of(group, ReplicaState.Decode(group, state)) : null;

    private ReplicaIdentity Create(ShardRecovery shard)
    {
        if (!shard.IsEmpty)
            throw new IOException($"the recovery needs a replica of shard {shard.Range.Id} that this node lacks");
        var identity = new ReplicaIdentity(
            (ulong)shard.Range.Id, new(shard.Replica.Replica), 1, ConfigurationCodec.Encode(Configuration.Empty));
        var batch = new LogBatch();
        batch.DropStream(identity.Group);
        batch.SetState(identity.Group, identity.ToState(default).Encode());
        log.Commit(batch);
        return identity;
    }

    private IKeyValueStore Open(ReplicaIdentity identity, out CheckpointState? checkpoint)
    {
        checkpoint = null;
        return stores.Exists(identity.Directory)
            ? stores.Open(identity.Directory, out checkpoint) : stores.Create(identity.Directory);
    }

    private void MakeSoleVoter(ReplicaIdentity identity, IKeyValueStore store, ulong index, long clockMs)
    {
        if (index <= log.LastPosition(identity.Group))
            throw new StorageCorruptException(identity.Directory, 0, "a checkpoint that the log continues");
        var term = ReplicaState.Decode(identity.Group, log.State(identity.Group)).HardState.Term.Value + TermMargin;
        var alone = ConfigurationCodec.Encode(new Configuration { Voters = [identity.Replica] });
        store.WriteCheckpoint(new CheckpointState(index, term, alone, clockMs));
        var batch = new LogBatch();
        batch.SetBase(identity.Group, index, term);
        batch.SetState(identity.Group, identity.ToState(new HardState(new(term), default, new(index))).Encode());
        log.Commit(batch);
    }
}
