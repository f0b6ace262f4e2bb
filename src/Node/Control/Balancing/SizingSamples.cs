using ShardStore.Balancer;
using ShardStore.Balancer.Scaling;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Balancing;

/// <summary>The current load and the cost of its requests, as the last rounds measured them. It is not
/// thread-safe.</summary>
internal sealed class SizingSamples
{
    /// <summary>The current load is the median of this many rounds, so that a short burst starts no node.</summary>
    private const int CurrentRounds = 5;

    /// <summary>Bytes per request are measured within single seconds, so the costs are the median of this many
    /// rounds.</summary>
    private const int CostRounds = 9;
    private const int CostRoundsMin = 3;
    private const long CostAgeMsMax = 60_000;

    /// <summary>A process that has just started uses its CPU to compile code and to load its data.</summary>
    private const int WarmUpSeconds = 20;

    private readonly Queue<double> _ops = [];
    private readonly Queue<NodeSizing> _sizings = [];
    private long? _measuredMs;
    private int _warmUpLeft = WarmUpSeconds;

    public bool IsCalibrated => _sizings.Count >= CostRoundsMin;

    public double CurrentOps => _ops.Order().ElementAt(_ops.Count / 2);

    /// <summary>Called each second.</summary>
    public void NoteSecond() => _warmUpLeft = Math.Max(0, _warmUpLeft - 1);

    public void AddLoad(ClusterSnapshot snapshot)
    {
        _ops.Enqueue(snapshot.Shards.Sum(shard => shard.LatelyOpsPerSecond ?? shard.Demand.OpsPerSecond));
        if (_ops.Count > CurrentRounds)
            _ops.Dequeue();
    }

    public void AddCosts(MetaView view, ClusterSnapshot snapshot, long unixMs)
    {
        _measuredMs ??= unixMs;
        if (_warmUpLeft > 0 || snapshot.Nodes.Any(node => node.BackgroundCores is null)
            || (IsChanging(view, snapshot, unixMs) && unixMs - _measuredMs <= CostAgeMsMax))
            return;
        _sizings.Enqueue(new NodeSizing(snapshot, unixMs));
        if (IsCalibrated)
            _measuredMs = unixMs;
        if (_sizings.Count > CostRounds)
            _sizings.Dequeue();
    }

    /// <summary>The costs must be calibrated.</summary>
    public NodeSizing MedianSizing(PeakUse? peak) =>
        _sizings.OrderBy(each => each.NodesFor(CurrentOps, peak)).ElementAt(_sizings.Count / 2);

    public void Clear()
    {
        _measuredMs = null;
        _sizings.Clear();
        _ops.Clear();
    }

    /// <summary>Copying shards and starting a node use CPU that no further node would relieve.</summary>
    private bool IsChanging(MetaView view, ClusterSnapshot snapshot, long unixMs)
    {
        var settledMs = unixMs - (1000 * snapshot.Policy.Limits.SettleSeconds);
        var restart = view.Events.LastOrDefault(happened => happened.Kind == EventKinds.Restart);
        return view.Scaling.Operation is { Stage: ScaleStage.Starting or ScaleStage.Filling }
            || (IsCalibrated && unixMs - restart?.AtMs < 1000 * WarmUpSeconds)
            || snapshot.InFlight.Any(move => move.Kind != MoveKind.LeaderTransfer)
            || snapshot.RecentMoves.Any(move => move.Kind != MoveKind.LeaderTransfer && move.EndedMs > settledMs);
    }
}
