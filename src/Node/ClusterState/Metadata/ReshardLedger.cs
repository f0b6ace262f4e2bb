using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Applies the commands of splits and merges.</summary>
internal static class ReshardLedger
{
    /// <summary>As long as the load history.</summary>
    private const long OriginsKeptMs = 15 * 86_400_000L;

    public static MetaResult Start(MetaChange change, StartReshard start)
    {
        var state = change.State;
        if (ReshardRules.Refuse(state, start, change.NowMs) is { } refusal)
            return MetaResult.Refused(refusal);
        ImmutableArray<ShardRange> parents = [.. start.Shards.Select(id => state.Shards[id].Range())];
        var children = ChildrenOf(parents, start.Kind == ReshardKind.Split ? start.Cuts : [], state.LastShard);
        change.Set(state.Cluster! with
        {
            LastShard = children[^1].Id,
            FoundingShards = state.FoundingShards,
            FoundingReplicas = state.FoundingReplicas,
        });
        var number = Math.Max(state.Reshards.LastId, state.Cluster.NumberFloor) + 1;
        var record = new ReshardRecord(number, start.Kind, parents, children)
        {
            Stage = AreAligned(state, parents) ? ReshardStage.Copying : ReshardStage.Aligning,
            StartedMs = change.NowMs,
            Reason = start.Reason,
            IsPlanned = start.IsPlanned,
            IsForced = start.IsForced,
        };
        Enter(change, record);
        change.Record(EventOf(EventTypes.ReshardStarted, record, start.Reason));
        return new MetaResult(true, "", record.Id);
    }

    public static MetaResult Advance(MetaChange change, AdvanceReshard advance)
    {
        var state = change.State;
        if (state.Reshards.Active is not { } record || record.Id != advance.Id)
            return MetaResult.Refused($"split or merge {advance.Id} is not in progress");
        var name = ReshardRules.Name(record);
        if (record.Stage != advance.Expected || !ReshardRules.IsLegal(record.Stage, advance.Next))
            return MetaResult.Refused($"{name} is in stage {record.Stage}, and cannot go to {advance.Next}");
        if (advance.Next == ReshardStage.Copying && (!AreAligned(state, record.Parents)
            || state.ActiveMigrations.Any(migration => record.Shards.Contains(migration.Shard))))
            return MetaResult.Refused($"the shards of {name} are not on the same nodes yet");
        record = record with { Stage = advance.Next, Error = advance.Error };
        // A copy can take minutes, during which clients may have begun to cross a cut.
        var cuts = record.Children.Skip(1).Select(child => child.FirstSlot);
        if (record is { Stage: ReshardStage.Sealing, IsForced: false }
            && ReshardRules.RefuseCrossed(cuts, state.Reshards.Crossings, change.NowMs) is { } why)
            record = record with { Stage = ReshardStage.Failed, Error = why };
        if (record.Stage == ReshardStage.Retiring)
            record = Switch(change, record, advance.Children);
        Enter(change, record.IsOver ? record with { EndedMs = change.NowMs } : record);
        return record.Stage is not (ReshardStage.Retiring or ReshardStage.Failed) ? MetaResult.Success : change.Record(
            EventOf(record.IsOver ? EventTypes.ReshardFailed : EventTypes.ReshardSwitched, record, record.Error));
    }

    /// <summary>Brings the split or merge in progress into line with the replicas that have survived. If it has lost
    /// its majority and its seals, the parents return to the slot map.</summary>
    public static void Recover(MetaChange change, bool isSealed, bool isBroken, string reason)
    {
        var state = change.State;
        var record = state.Reshards.Active!;
        if (isSealed && record.Stage == ReshardStage.Copying)
            Enter(change, record with { Stage = ReshardStage.Sealing });
        // Shards that have lost different numbers of replicas cannot be aligned.
        if (isSealed || (!isBroken && record.Stage != ReshardStage.Aligning))
            return;
        foreach (var parent in record.Stage == ReshardStage.Retiring ? record.Parents : [])
        {
            change.Set(state.Reshards.Unmapped[parent.Id]);
            state.Reshards = state.Reshards.WithoutRetired(change, parent.Id);
        }
        foreach (var child in record.Stage == ReshardStage.Retiring ? record.Children : [])
        {
            state.RemoveShard(change.Store, change.Index, child.Id);
            state.Reshards = state.Reshards.WithRetired(change, child);
        }
        Enter(change, record with { Stage = ReshardStage.Failed, Error = reason, EndedMs = change.NowMs });
        change.Record(EventOf(EventTypes.ReshardFailed, record, reason));
    }

    public static MetaResult Note(MetaChange change, NoteCrossings crossings)
    {
        var reshards = change.State.Reshards;
        change.State.Reshards = reshards.With(change, reshards.Crossings.With(crossings.Ranges, change.NowMs));
        return MetaResult.Success;
    }

    public static MetaResult Enable(MetaChange change)
    {
        change.Set(change.State.Cluster! with { SplitsByDefault = true });
        return MetaResult.Success;
    }

    public static MetaResult Spread(MetaChange change, SpreadReads spread)
    {
        if (!change.State.Shards.TryGetValue(spread.Shard, out var shard))
            return MetaResult.Refused($"shard {spread.Shard} does not exist");
        if (spread.IsOn == shard.SpreadSinceMs > 0)
            return MetaResult.Success;
        change.Set(shard with { SpreadSinceMs = spread.IsOn ? change.NowMs : 0 });
        return change.Record(new EventFields(spread.IsOn ? EventTypes.ReadsSpread : EventTypes.ReadsReturned)
        {
            Replica = new EventReplica(shard.Id),
            Detail = spread.Reason,
        });
    }

    private static bool AreAligned(MetaState state, ImmutableArray<ShardRange> parents) =>
        ReshardRules.AreAligned(state.Shards[parents[0].Id], state.Shards[parents[^1].Id]);

    private static ImmutableArray<ShardRange> ChildrenOf(
        ImmutableArray<ShardRange> parents, ImmutableArray<int> cuts, int lastId)
    {
        int[] edges = [parents.Min(range => range.FirstSlot), .. cuts, parents.Max(range => range.LastSlot) + 1];
        return [.. edges[..^1].Select((first, i) => new ShardRange(lastId + i + 1, first, edges[i + 1] - 1))];
    }

    private static void Enter(MetaChange change, ReshardRecord record)
    {
        var state = change.State;
        state.Reshards = state.Reshards.With(change, record);
        if (record.IsOver)
            state.Reshards = state.Reshards.WithoutUnmapped(change);
        if (record.Stage != ReshardStage.Copying)
            return;
        var parent = state.Shards[record.Parents[0].Id];
        foreach (var child in record.Children)
        {
            var cluster = state.Cluster!;
            change.Set(cluster with { NextReplica = cluster.NextReplica + 1 });
            // The first replica of a new shard campaigns at once.
            ImmutableArray<ReplicaRecord> replicas =
            [
                .. parent.Replicas.OrderBy(replica => replica.Node != parent.LeaderNode).Select(replica =>
                    new ReplicaRecord(
                        BootstrapLayout.ReplicaIdOf(cluster.NextReplica, replica.Node).Value, replica.Node,
                        IsVoter: true, ReadWeight: 0)),
            ];
            ImmutableArray<ulong> founders = [.. replicas.Select(each => each.ReplicaId)];
            state.Reshards = state.Reshards.WithUnmapped(
                change, new ShardRecord(child.Id, child.FirstSlot, child.LastSlot, replicas, founders, 0, 0));
        }
    }

    /// <summary>Puts the children into the slot map in place of the parents.</summary>
    private static ReshardRecord Switch(MetaChange change, ReshardRecord record, ImmutableArray<ChildMeasures> measures)
    {
        var state = change.State;
        var (children, bytes) = (state.Reshards.Unmapped, measures.Sum(child => child.Bytes));
        var next = state.Reshards.WithoutUnmapped(change).WithoutOriginsBefore(change, change.NowMs - OriginsKeptMs);
        foreach (var parent in record.Parents)
        {
            next = next.WithUnmapped(change, state.Shards[parent.Id]).WithRetired(change, parent);
            state.RemoveShard(change.Store, change.Index, parent.Id);
        }
        ImmutableArray<int> parents = [.. record.Parents.Select(each => each.Id)];
        foreach (var (child, measured) in record.Children.Zip(measures))
        {
            next = next.With(change, new ShardOrigin(child.Id, parents, change.NowMs)
            {
                LoadShares = measured.LoadShares,
                BytesShare = measured.Bytes / Math.Max(1.0, bytes),
            });
        }
        foreach (var child in children.Values)
            change.Set(child);
        state.Reshards = next;
        return record with { Bytes = bytes };
    }

    private static EventFields EventOf(string type, ReshardRecord record, string detail) => new(type)
    {
        Reshard = new EventReshard(
            record.Id, [.. record.Parents.Select(range => range.Id)], [.. record.Children.Select(range => range.Id)]),
        Detail = detail,
    };
}
