using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Puts together what one planning round may know, in the balancer's own words.</summary>
public sealed class SnapshotBuilder(ClusterTelemetry telemetry, LoadKeeper loads)
{
    /// <summary>Demand is the mean of so small a part of a forecast step: it is to be fresh, and no mere moment. Where
    /// steps are short, a longer mean would be the demand of the step before.</summary>
    private const int StepParts = 10;
    private const int DemandSecondsMin = 2;

    /// <summary>What a node's CPU is held against comes from as many seconds as that does; what forecasts are held
    /// against is the time between two decisions at most.</summary>
    private const int DemandSecondsMax = CpuSmoothing.Over;
    private const int LatelySecondsMax = 10;

    /// <summary>A sample takes a second or two to reach the controller, and its decision as long to take effect.
    /// </summary>
    private const double DelaySeconds = 3;

    /// <summary>A new leader reaches the shard map within this time after its transfer has ended. Unit: ms.</summary>
    private const long LeaderReportMs = 2_000;

    /// <summary>The time that a sample covers, less the time in which the end of a move is recorded.</summary>
    private const long SampleMs = 900;

    /// <summary>A backlog that is left this long after a move belongs to the shards that have stayed.</summary>
    private const long RedirectMs = 400;

    private const int UsualSecondsMax = 30;

    /// <summary>A saturation may begin in the middle of a sample, and the CPU for compiling code is not counted.
    /// </summary>
    private const double SaturatedShareMin = 0.6;

    private readonly ResourceWatch _resources = new(telemetry);
    private readonly StorageWatch _storage = new(telemetry);
    private readonly LastingBacklogs _backlogs = new();
    private readonly CopySpeed _copies = new(shard => telemetry.Demand(shard)?.Demand);
    private Dictionary<int, long> _knownSinceMs = [];
    private long _leadingSinceMs;
    private long? _lastSecondMs;

    /// <summary>A fifth of a forecast step, from 1 to 10.</summary>
    public static double DecisionSeconds(int stepSeconds) => Math.Clamp(stepSeconds / 5.0, 1, 10);

    /// <summary>Each second: nodes and shards as it measured them, nothing smoothed. Calibration learns from it.
    /// </summary>
    public ClusterSnapshot OfSecond(MetaView view, long nowMonotonicMs)
    {
        _resources.Observe(view, nowMonotonicMs);
        ObserveStorage(view, nowMonotonicMs);
        NoteTime(view, nowMonotonicMs);
        var second = new ClusterSnapshot
        {
            Nodes = [.. view.Nodes.Select(node => MeasuredOf(node, nowMonotonicMs))],
            Shards = [.. view.Map.Shards.Select(ShardOf)],
            InFlight = MoveRecords.InFlight(view),
            Resharding = ReshardingOf(view),
        };
        _backlogs.Observe(second);
        return second;
    }

    public void ObserveStorage(MetaView view, long nowMonotonicMs) => _storage.Observe(view, nowMonotonicMs);

    public ClusterSnapshot Build(
        MetaView view, IReadOnlyDictionary<int, QuantileForecast> forecasts, BalancingPolicy policy,
        long nowMonotonicMs, long unixMs)
    {
        var (finished, records) = (MoveRecords.Finished(view), view.Shards.ToDictionary(shard => shard.Id));
        var transfers = finished.Where(move => move is { Kind: MoveKind.LeaderTransfer, Succeeded: true }
            && unixMs - move.EndedMs < LeaderReportMs).ToLookup(move => move.Shard);
        var regions = new Regions(view.Nodes);
        // Only the controller records single seconds, so the other nodes cannot smooth their samples.
        return new ClusterSnapshot
        {
            Nodes = [.. view.Nodes.Select(node => _resources.Complete(
                (view.IsLeader ? NodeOf(node, nowMonotonicMs) : MeasuredOf(node, nowMonotonicMs)) with
                {
                    UsualCpu = view.IsLeader
                        ? UsualCpu(node.Number, LastMoveMs(finished, new NodeId(node.Number)), unixMs)
                        : null,
                    Region = regions.Of(node.Zone),
                    InMaintenance = node.IsInMaintenance(unixMs),
                    SilentSeconds = SilentMs(node.Number, nowMonotonicMs) / 1000.0,
                    IsUnstable = telemetry.Health.ProbationOf(node.Number, nowMonotonicMs) is not null
                        || view.Unreachable.Contains(node.Number),
                },
                node.Limits, policy.Limits.TargetFillMax)).Select(_storage.Complete).Select(_backlogs.Complete)],
            Shards = [.. view.Map.Shards.Select(shard => view.IsLeader ? SmoothedOf(shard) : ShardOf(shard))
                .Select(shard => _storage.Complete(shard) with
                {
                    Forecast = forecasts.GetValueOrDefault(shard.Id.Value),
                    Leader = LeaderOf(shard, transfers[shard.Id].LastOrDefault()),
                    DeliberateMoves = records.GetValueOrDefault(shard.Id.Value)?.DeliberateMoves ?? [],
                })],
            InFlight = MoveRecords.InFlight(view),
            Resharding = ReshardingOf(view),
            RecentMoves = finished,
            CopyBytesPerSecond =
                _copies.Observe(view.Migrations, policy.Limits.BytesPerSecondMax, view.Policy?.SetMs ?? 0),
            ReplicaCount = view.ReplicaCount,
            MaintainsPlacement = view.HasAllInitialNodes,
            HasAllSizes = view.Map.Shards.All(shard => telemetry.Demand(shard.Id) is not null),
            Links = [.. view.Links.Where(link => link.RoundTripMicros > 0)
                .Select(link => new ZoneLink(link.From, link.To, link.RoundTripMicros, link.BandwidthBytesPerSecond))],
            DelaySeconds = DelaySeconds,
            DecisionSeconds = DecisionSeconds(loads.StepSeconds),
            Policy = policy,
        };
    }

    /// <summary>Any thread: the last round's snapshot with the present placement and the newest second. Null if the
    /// policy or the members have changed since.</summary>
    public ClusterSnapshot? Refresh(ControllerRound round, MetaView view, long nowMonotonicMs, long unixMs)
    {
        var last = round.Snapshot;
        var nodes = last.Nodes.ToDictionary(node => node.Id.Value);
        if (last.Policy.Version != (view.Policy?.Version ?? 0) || !view.KnowsAllHolders()
            || !view.Nodes.All(node => nodes.ContainsKey(node.Number)))
            return null;
        var (shards, finished) = (last.Shards.ToDictionary(shard => shard.Id), MoveRecords.Finished(view));
        return last with
        {
            Nodes = [.. view.Nodes.Select(node => Refresh(nodes[node.Number], node))],
            Shards = [.. view.Map.Shards.Select(ShardOf).Select(shard => shard with
            {
                AttributedCpuCores = shard.AttributedCpuCores * nodes.GetValueOrDefault(shard.Leader.Value)?.Speed,
                Entry = shards.GetValueOrDefault(shard.Id)?.Entry ?? default,
                Tenants = shards.GetValueOrDefault(shard.Id)?.Tenants ?? TenantMix.None,
            })],
            InFlight = MoveRecords.InFlight(view),
            Resharding = ReshardingOf(view),
            RecentMoves = finished,
            VetoedShards = RecommendationKeeper.VetoedShards(view, unixMs),
        };

        NodeLoad Refresh(NodeLoad known, NodeRecord record)
        {
            var now = MeasuredOf(record, nowMonotonicMs);
            var sampledMs = unixMs - (telemetry.Node(record.Number)?.AgeMs(nowMonotonicMs) ?? 0);
            var isTransferring = view.Active.Any(move =>
                move.Kind == MoveKind.LeaderTransfer && (move.From == record.Number || move.To == record.Number));
            var settledMs = isTransferring ? 0 : sampledMs - LastMoveMs(finished, known.Id);
            // A node that has just stalled has served less than it must, and would seem to have room.
            var cpu = now.UnservedShare > 0 || LastMoveMs(finished, known.Id) > round.AtMs
                ? now.Utilization.Cpu
                : Math.Max(now.Utilization.Cpu, known.Utilization.Cpu);
            return known with
            {
                State = now.State,
                IsLeaving = now.IsLeaving,
                IsStarting = now.IsStarting,
                InMaintenance = record.IsInMaintenance(unixMs),
                // A sample that partly shows an earlier placement understates the load of a target.
                IsUnstable = known.IsUnstable || settledMs < SampleMs || view.Unreachable.Contains(record.Number),
                UnservedShare = settledMs < RedirectMs ? 0 : now.UnservedShare,
                Entry = now.Entry,
                Utilization = known.Utilization with { Cpu = cpu },
                Used = known.Used with { CpuCores = cpu * known.CapacityCores },
            };
        }
    }

    private static long LastMoveMs(ImmutableArray<FinishedMove> finished, NodeId node) =>
        finished.Where(move => move.From == node || move.To == node).Max(move => (long?)move.EndedMs) ?? 0;

    private double? UsualCpu(int node, long movedMs, long unixMs)
    {
        var seconds = (int)Math.Min(UsualSecondsMax, ((unixMs - movedMs) / 1000.0) - DelaySeconds);
        var key = new SeriesKey(SeriesKind.Node, node, LoadMetric.CpuShare);
        return seconds > CpuSmoothing.Over ? Mean(key, seconds) : null;
    }

    private static ImmutableArray<ShardId> ReshardingOf(MetaView view) =>
        [.. (view.Reshards.Active?.Shards ?? []).Select(id => new ShardId(id))];

    /// <summary>Without this, a round that follows a transfer closely would count the shard for its old leader.
    /// </summary>
    private static NodeId LeaderOf(ShardLoad shard, FinishedMove? transfer) =>
        transfer?.From == shard.Leader && shard.Replicas.Any(replica => replica.Node == transfer.To)
            ? transfer.To
            : shard.Leader;

    /// <summary>A node that has just become the controller may have been cut off itself. It takes nobody for lost
    /// until the others have had time to reach it.</summary>
    private long SilentMs(int node, long nowMs)
    {
        var silentMs = telemetry.Health.OutageMs(node, nowMs, _knownSinceMs.GetValueOrDefault(node, nowMs));
        var leadingMs = nowMs - _leadingSinceMs;
        return silentMs > NodeHealth.DownAfterMs && leadingMs < NodeHealth.DownAfterMs ? leadingMs : silentMs;
    }

    private void NoteTime(MetaView view, long nowMs)
    {
        // After a pause of its own, what this node has heard is as old as after an election.
        if (!view.IsLeader || _lastSecondMs is not { } lastMs || nowMs - lastMs > NodeHealth.DownAfterMs)
            _leadingSinceMs = nowMs;
        _lastSecondMs = nowMs;
        _knownSinceMs = view.Nodes.ToDictionary(
            node => node.Number, node => _knownSinceMs.GetValueOrDefault(node.Number, nowMs));
    }

    private NodeLoad NodeOf(NodeRecord node, long nowMs)
    {
        var measured = MeasuredOf(node, nowMs);
        var recent = loads.RecentCpu(node.Number);
        if (recent.IsEmpty)
            return measured;
        var entry = new SeriesKey(SeriesKind.Node, node.Number, LoadMetric.EntryRequestsPerSecond);
        return measured with
        {
            Utilization = measured.Utilization with { Cpu = recent[^1] },
            Used = measured.Used with { CpuCores = recent[^1] * node.CapacityCores },
            RecentCpu = recent,
            Entry = measured.Entry with
            {
                RequestsPerSecond = Mean(entry, MeanOver(DemandSecondsMax)) ?? measured.Entry.RequestsPerSecond,
            },
        };
    }

    private NodeLoad MeasuredOf(NodeRecord node, long nowMs)
    {
        var known = telemetry.Node(node.Number);
        var down = known is null || known.IsDown(nowMs);
        var used = known?.Utilization ?? default;
        var entry = used.Entry.GetValueOrDefault();
        return new NodeLoad
        {
            Id = new NodeId(node.Number),
            CapacityCores = node.CapacityCores,
            State = down ? NodeState.Down : node.Draining ? NodeState.Draining : NodeState.Active,
            IsLeaving = node.Draining,
            Loops = used.Loops,
            LogEntriesPerSecond = used.LogEntriesPerSecond,
            IsStarting = used.IsStarting && !down,
            // Requests also pile up behind a slow disk or a missing leader, which more CPU would not help.
            UnservedShare = !down && used.CpuShare >= SaturatedShareMin ? used.UnservedShare ?? 0 : 0,
            Entry = new EntryLoad(entry.Requests)
            {
                ForwardedPerSecond = entry.Forwarded,
                FollowerReadsPerSecond = entry.FollowerReads,
                TransactionsPerSecond = entry.Transactions,
            },
            Name = node.Name,
            Zone = node.Zone,
            // A node that refuses writes has no room.
            Utilization = new ResourceFractions(
                used.CpuShare, Math.Min(1, used.MemoryShare), used.IsDiskLow ? 1 : 0, 0),
            Used = new ResourceAmounts(
                used.CpuShare * node.CapacityCores, used.MemoryBytes, 0,
                used.NetworkInBytesPerSecond + used.NetworkOutBytesPerSecond),
        };
    }

    private ShardLoad SmoothedOf(Shards.Routing.ShardEntry shard)
    {
        var measured = ShardOf(shard);
        var (now, lately) = (MeanOver(DemandSecondsMax), MeanOver(LatelySecondsMax));
        var (reads, writes) = (
            Mean(shard.Id, LoadMetric.ReadsPerSecond, now), Mean(shard.Id, LoadMetric.WritesPerSecond, now));
        // An op keeps the bytes that it had in the last second.
        var factor = measured.Demand.OpsPerSecond > 0 ? (reads + writes) / measured.Demand.OpsPerSecond ?? 1 : 1;
        return measured with
        {
            WrittenBytesPerSecond = factor * measured.WrittenBytesPerSecond,
            GrowthBytesPerSecond = _resources.GrowthOf(shard.Id),
            GrowthSeconds = _resources.GrowthSecondsOf(shard.Id),
            Demand = measured.Demand with
            {
                BytesPerSecond = factor * measured.Demand.BytesPerSecond,
                ReadsPerSecond = reads ?? measured.Demand.ReadsPerSecond,
                WritesPerSecond = writes ?? measured.Demand.WritesPerSecond,
            },
            LatelyOpsPerSecond = Mean(shard.Id, LoadMetric.ReadsPerSecond, lately)
                + Mean(shard.Id, LoadMetric.WritesPerSecond, lately),
        };
    }

    private int MeanOver(int secondsMax) => Math.Clamp(loads.StepSeconds / StepParts, DemandSecondsMin, secondsMax);

    /// <summary>Over the last seconds; null where none is known.</summary>
    private double? Mean(int shard, LoadMetric metric, int seconds) =>
        Mean(new SeriesKey(SeriesKind.Shard, shard, metric), seconds);

    private double? Mean(SeriesKey key, int seconds)
    {
        var values = loads.Series(key, 1, seconds).Values.Where(float.IsFinite).ToArray();
        return values.Length > 0 ? values.Average() : null;
    }

    private ShardLoad ShardOf(Shards.Routing.ShardEntry shard)
    {
        var known = telemetry.Demand(shard.Id)?.Demand ?? default;
        return new ShardLoad
        {
            Id = new ShardId(shard.Id),
            Replicas = [.. shard.Replicas.Select(replica =>
                new Balancer.ShardReplica(new NodeId(replica.Node), replica.IsVoter))],
            // Leaders and replicas are reported separately, so the last known leader may have lost its replica.
            Leader = shard.Replicas.Any(replica => replica.Node == shard.LeaderNode)
                ? new NodeId(shard.LeaderNode)
                : NodeId.None,
            SizeBytes = known.SizeBytes,
            WrittenBytesPerSecond = known.WritesPerSecond > 0 ? known.BytesInPerSecond : 0,
            Demand = new Balancer.ShardDemand(
                known.ReadsPerSecond, known.WritesPerSecond, known.BytesInPerSecond + known.BytesOutPerSecond)
            {
                FollowerReadShare = known.FollowerReadShare,
            },
            ExecutionCpuSeconds = known.ReadsPerSecond + known.WritesPerSecond is >= 1 and var ops
                ? known.CpuMicrosPerSecond / 1e6 / ops
                : null,
            AttributedCpuCores = known.ShardId == 0 ? null : known.CpuMicrosPerSecond / 1e6,
        };
    }
}
