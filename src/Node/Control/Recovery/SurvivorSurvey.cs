using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Recovery;

/// <summary>Builds this node's <see cref="SurvivorReport"/>, without changing any replica.</summary>
internal sealed class SurvivorSurvey(ReplicaHosts hosts, MetaGroup meta)
{
    /// <summary>Must be called on the first loop.</summary>
    public void Report(Action<Answer<SurvivorReport>> done) => hosts.Collect(
        host => host.Groups
            .Where(group => group is { Shard: not null, IsBroken: false, Raft.Configuration.Voters.IsEmpty: false })
            .Select(Describe),
        shards =>
        {
            var (replica, preview) = ReadMetadata();
            hosts.First.Background.Compute<Answer<SurvivorReport>>(
                () => Complete(shards, replica, preview?.Invoke()), done,
                failure => done(new Refusal(failure.Message)));
        });

    /// <summary>The metadata as it is after all entries of this node's log, or null if it is corrupt.</summary>
    public async Task<MetaState?> PreviewAsync()
    {
        var preview = await hosts.First.AskAsync(() => hosts.First.Group(BootstrapLayout.MetaGroup)!.IsBroken
            ? null : PreparePreview([.. meta.Consensus.ReadPending()]));
        return preview?.Invoke().State;
    }

    private static SurvivingReplica Describe(ReplicaGroup group)
    {
        group.Raft.TryGetTerm(group.Raft.LastIndex, out var term);
        var state = ReplicaReport.Of(group);
        var intents = group.Shard?.Commands.Intents.All ?? [];
        return new(state, term.Value, state.ClockMs)
        {
            HasSeal = state.IsSealed,
            IsClosed = group.IsClosed,
            NamedShards = [.. intents.SelectMany(intent => intent.Participants.Append(intent.Home)).Distinct()],
        };
    }

    private SurvivorReport Complete(
        SurvivingReplica[] shards, SurvivingReplica metadata, (ClusterLayout? Layout, long ClockMs)? preview)
    {
        SurvivingReplica[] own = preview is var (_, clockMs) ? [WithNewestEntry(metadata, clockMs)] : [];
        return new(hosts.First.Options.Node, preview?.Layout, [.. own, .. shards.Select(WithUnappliedEntries)]);
    }

    private SurvivingReplica WithUnappliedEntries(SurvivingReplica replica)
    {
        var (state, lastMs, hasSeal) = (replica.State, replica.LastMs, replica.HasSeal);
        foreach (var payload in RaftLogAdapter.Payloads(hosts.First.Log, (ulong)state.Shard, state.Applied))
        {
            hasSeal |= EntryCodec.KindOf(payload.Span) == ShardEntryKind.Seal;
            lastMs = hasSeal ? lastMs : Math.Max(lastMs, EntryCodec.TimeOf(payload.Span) ?? 0);
        }
        return WithNewestEntry(replica, lastMs) with { HasSeal = hasSeal };
    }

    /// <summary>An entry that is not known to be committed may be from a leader whose successor was already
    /// acknowledging writes. Such a leader steps down within two election timeouts.</summary>
    private SurvivingReplica WithNewestEntry(SurvivingReplica applied, long entryMs) => applied with
    {
        LastMs = Math.Max(applied.LastMs, entryMs - (2L * hosts.First.Options.Raft.ElectionTimeoutMs)),
    };

    /// <summary>Runs on the first loop. The function, which is null for corrupt metadata, does the rest
    /// elsewhere.</summary>
    private (SurvivingReplica Replica, Func<(ClusterLayout?, long)>? Preview) ReadMetadata()
    {
        var group = hosts.First.Group(BootstrapLayout.MetaGroup)!;
        var replica = meta.Consensus is DotNextConsensus ? AsOrdered(Describe(group)) : Describe(group);
        var pending = meta.Consensus.ReadPending().ToArray();
        var (layout, clockMs) = (ClusterLayout.Of(meta.State), meta.Machine.ClockMs);
        if (pending.Length == 0 || group.IsBroken)
            return (replica, group.IsBroken ? null : () => (layout, clockMs));
        var preview = PreparePreview(pending);
        return (replica, () => LayoutOf(preview()));

        static (ClusterLayout?, long) LayoutOf((MetaState State, long ClockMs) found) =>
            (ClusterLayout.Of(found.State), found.ClockMs);
    }

    private Func<(MetaState State, long ClockMs)> PreparePreview(ReadOnlyMemory<byte>[] pending)
    {
        var (copy, clockMs) = (new MetadataCopy(), meta.Machine.ClockMs);
        for (var cursor = 0UL; (cursor = meta.Machine.Store.Scan(cursor, int.MaxValue, copy)) != 0;)
            continue;
        var directory = $"preview-{hosts.First.NextSeed():x16}";
        return () => Preview(directory, copy, clockMs, pending);
    }

    /// <summary>With DotNext, each node's own log is local, and only the positions of commands can be
    /// compared.</summary>
    private SurvivingReplica AsOrdered(SurvivingReplica replica) => replica with
    {
        LastTerm = 0,
        State = replica.State with
        {
            Term = 0,
            Applied = meta.Consensus.Applied,
            Last = meta.Consensus.Applied,
            IsLeader = meta.IsLeader,
            Voters = [.. meta.Consensus.Members.Voters.Select(node => BootstrapLayout.MetaReplica(node).Value)],
        },
    };

    private (MetaState, long) Preview(string directory, MetadataCopy copy, long clockMs, ReadOnlyMemory<byte>[] pending)
    {
        var stores = hosts.First.Stores;
        try
        {
            using var store = stores.Create(directory);
            copy.Records.ForEach(record => store.Put(KeySpace.User, record.Key, record.Value, 0, sequence: 1));
            var machine = new MetaStateMachine(store, clockMs);
            foreach (var command in pending)
                machine.Apply(index: 1, command.Span, waiting: null);
            return (machine.State, machine.ClockMs);
        }
        finally
        {
            stores.Delete(directory);
        }
    }

    /// <summary>Leaves out the load history, which is large and affects no command.</summary>
    private sealed class MetadataCopy : IRecordVisitor
    {
        public List<(byte[] Key, byte[] Value)> Records { get; } = [];

        public void Visit(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
        {
            if (!key.StartsWith("history/"u8))
                Records.Add((key.ToArray(), value.ToArray()));
        }
    }
}
