using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Makes replicas: new ones, and those found on disk at start.</summary>
public sealed class ReplicaFactory(ReplicaHost host)
{
    /// <summary>A new replica of a shard: a founder starts as a voter of an empty group, anyone else waits empty
    /// for the leader's checkpoint.</summary>
    public void Create(ShardRecord shard, ReplicaId replica)
    {
        var founder = shard.Founders.Contains(replica.Value);
        var configuration = founder ? BootstrapLayout.FoundingConfiguration(shard) : Configuration.Empty;
        var identity = new ReplicaIdentity((ulong)shard.Id, replica, 1, ConfigurationCodec.Encode(configuration));
        var start = new RaftStart
        {
            Self = replica,
            Configuration = configuration,
            ElectionTurn = identity.Group,
            CampaignAtOnce = founder && shard.Founders[0] == replica.Value,
        };
        var store = OpenFresh(identity);
        host.Pump.Batch.SetState(identity.Group, identity.ToState(start.HardState).Encode());
        Attach(identity, MachineOf(identity, store, clockMs: 0), start, new Term(0));
    }

    /// <summary>Creates a founder of a promoted shard. Without a store, it waits for a copy from its leader.</summary>
    internal void Adopt(ShardRecord shard, ReplicaId replica, IKeyValueStore? store)
    {
        var seed = shard.Seed!;
        var configuration = ConfigurationCodec.Encode(BootstrapLayout.FoundingConfiguration(shard));
        var identity = new ReplicaIdentity((ulong)shard.Id, replica, ReplicaIdentity.SeedGeneration, configuration);
        var checkpoint = new CheckpointState(seed.BaseIndex, ShardSeed.Term, configuration, seed.ClockMs);
        var state = new HardState(new Term(ShardSeed.Term), default, new LogIndex(seed.BaseIndex));
        host.Pump.Batch.SetBase(identity.Group, seed.BaseIndex, ShardSeed.Term);
        host.Pump.Batch.SetState(identity.Group, identity.ToState(state).Encode());
        host.Pump.WhenDurable(() =>
        {
            var missing = new StorageCorruptException(identity.Directory, 0, "the content that was promoted");
            var adopted = At(identity, store ?? UnreadableStore.For(missing), checkpoint);
            var isFirst = store is not null && shard.Founders[0] == replica.Value;
            // The group is new, so this replica has made no promise to a leader.
            var start = adopted.Start with { Restarted = false, CampaignAtOnce = isFirst, RepeatsCampaign = true };
            AddShard(adopted with { Start = start });
        });
    }

    /// <summary>The meta group's replica, new or recovered.</summary>
    /// <param name="founding">Members of a new one.</param>
    /// <param name="initialNodes">A node that started alone knows its peers only from the metadata, so it cannot ask
    /// them for a copy of it.</param>
    /// <param name="over">Stands between log and machine where the group only has this node, for good.</param>
    public (ReplicaGroup Group, MetaStateMachine Machine) OpenMeta(
        Configuration founding, int initialNodes, Func<MetaStateMachine, IGroupMachine>? over = null)
    {
        var state = host.Log.State(BootstrapLayout.MetaGroup);
        if (!state.IsEmpty)
        {
            var identity = ReplicaIdentity.Of(BootstrapLayout.MetaGroup, ReplicaState.Decode(0, state));
            var (_, store, start, term, clockMs) = Recover(identity, isCopied: over is not null);
            if (store.OpenFailure is { } corruption && initialNodes == 1)
                throw corruption;
            var recovered = new MetaStateMachine(store, clockMs);
            return (Attach(identity, over?.Invoke(recovered) ?? recovered, start, term, over is not null), recovered);
        }
        var replica = BootstrapLayout.MetaReplica(host.Options.Node);
        var founded = new ReplicaIdentity(
            BootstrapLayout.MetaGroup, replica, 1, ConfigurationCodec.Encode(founding));
        var fresh = new RaftStart
        {
            Self = replica,
            Configuration = founding,
            ElectionTurn = BootstrapLayout.MetaGroup,
            CampaignAtOnce = founding.Voters is [var first, ..] && first == replica,
        };
        var machine = new MetaStateMachine(OpenFresh(founded), 0);
        host.Pump.Batch.SetState(founded.Group, founded.ToState(fresh.HardState).Encode());
        return (Attach(founded, over?.Invoke(machine) ?? machine, fresh, new Term(0), over is not null), machine);
    }

    internal void AddShard(RecoveredReplica replica) => Attach(
        replica.Identity, MachineOf(replica.Identity, replica.Store, replica.ClockMs), replica.Start, replica.Term);

    /// <summary>Opens the replica's store. Any thread may call this.</summary>
    internal RecoveredReplica Recover(ReplicaIdentity identity, bool isCopied = false)
    {
        try
        {
            return Open(identity);
        }
        catch (StorageCorruptException corruption)
        {
            var recovered = WithoutStore(identity, corruption, isCopied);
            if (!isCopied && recovered.Start.Configuration is { Voters: [var only], IsJoint: false }
                && only == identity.Replica)
                throw;
            return recovered;
        }
    }

    /// <summary>A founder that the bootstrap did not create comes from a split or merge. Any other replica of such a
    /// shard starts from a checkpoint, which is open.</summary>
    internal static bool StartsClosed(ReplicaIdentity identity) =>
        BootstrapLayout.IncarnationOf(identity.Replica) != BootstrapLayout.FirstIncarnation
        && !CheckedConfiguration.Decode(identity.Directory, identity.FoundingConfiguration.Span).Voters.IsEmpty;

    private ShardReplica MachineOf(ReplicaIdentity identity, IKeyValueStore store, long clockMs) =>
        new((int)identity.Group, store, clockMs, host.Events, store.OpenFailure is null && StartsClosed(identity))
        {
            Holds = host.Reads.Holds,
            Pages = host.Reads.PagesOf(host.Options.Loop),
            MonotonicMs = () => host.Clock.MonotonicMicros / 1000,
        };

    private ReplicaGroup Attach(
        ReplicaIdentity identity, IGroupMachine machine, RaftStart start, Term appliedTerm, bool isCopied = false)
    {
        var group = new ReplicaGroup(host, identity, machine, start, appliedTerm)
        {
            HasCopiesElsewhere = isCopied,
            Leased = machine is ShardReplica { Meter: var meter } ? host.Reads.Open(meter) : null,
        };
        host.Add(group);
        if (machine.Store.OpenFailure is { } corruption)
            group.Break(corruption, waiting: null);
        return group;
    }

    private IKeyValueStore OpenFresh(ReplicaIdentity identity)
    {
        // A crash between creating the directory and the log's first record leaves an orphan behind.
        if (host.Stores.Exists(identity.Directory))
            host.Stores.Delete(identity.Directory);
        // After the bootstrap the loop serves clients, and a new replica is filled in the background.
        return BootstrapLayout.IncarnationOf(identity.Replica) == BootstrapLayout.FirstIncarnation
            ? host.Stores.Create(identity.Directory)
            : host.Stores.CreateLazily(identity.Directory);
    }

    /// <summary>The votes and the entries are in the log, so the replica remains a full member of its group while it
    /// waits for a copy. Only the membership is part of the checkpoint.</summary>
    private RecoveredReplica WithoutStore(ReplicaIdentity identity, StorageCorruptException corruption, bool isCopied)
    {
        var empty = UnreadableStore.For(corruption);
        var (position, term) = host.Log.Base(identity.Group);
        if (!isCopied && corruption.Checkpoint is { } known && known.AppliedIndex >= position)
            return At(identity, empty, known);
        var atBase = At(identity, empty, new(position, term, identity.FoundingConfiguration.ToArray(), 0));
        return isCopied ? atBase : atBase with
        {
            Start = atBase.Start with { Configuration = Configuration.Empty, IsConfigurationLost = true },
        };
    }

    private RecoveredReplica Open(ReplicaIdentity identity)
    {
        CheckpointState? checkpoint = null;
        // The state record may be durable while the directory, made at the same time, was lost with the power: then
        // nothing was applied yet.
        var store = host.Stores.Exists(identity.Directory)
            ? host.Stores.Open(identity.Directory, out checkpoint)
            : host.Stores.Create(identity.Directory);
        var basePosition = host.Log.Base(identity.Group).Position;
        if ((checkpoint?.AppliedIndex ?? 0) < basePosition)
        {
            store.Dispose();
            throw new StorageCorruptException(
                identity.Directory, 0, $"a checkpoint at index {basePosition} or later, where the log begins; "
                + $"found {checkpoint?.AppliedIndex.ToString() ?? "none"}");
        }
        return At(identity, store, checkpoint);
    }

    private RecoveredReplica At(ReplicaIdentity identity, IKeyValueStore store, CheckpointState? checkpoint)
    {
        var recorded = ReplicaState.Decode(identity.Group, host.Log.State(identity.Group));
        var start = new RaftStart
        {
            Self = identity.Replica,
            ElectionTurn = identity.Group,
            HardState = recorded.HardState,
            Applied = new LogIndex(checkpoint?.AppliedIndex ?? 0),
            Configuration = CheckedConfiguration.Decode(
                identity.Directory, checkpoint?.Configuration ?? identity.FoundingConfiguration.Span),
            Restarted = true,
        };
        return new(identity, store, start, new Term(checkpoint?.AppliedTerm ?? 0), checkpoint?.ClockMs ?? 0);
    }
}

/// <summary>A replica whose store is open, before it is added to its loop.</summary>
internal sealed record RecoveredReplica(
    ReplicaIdentity Identity, IKeyValueStore Store, RaftStart Start, Term Term, long ClockMs);
