using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Coordination.Cluster;

/// <param name="Telemetry">The samples of all nodes.</param>
/// <param name="Clock">The clock of those samples.</param>
/// <param name="SyncingSince">When the current write of the log began, or 0 if there is none.</param>
internal sealed record HealthSeams(ClusterTelemetry Telemetry, IClock Clock, Func<long> SyncingSince);

/// <summary>Watches whether this node makes progress, and lets <see cref="NodeHealth"/> observe the others. Owned by
/// the first loop.</summary>
internal sealed class HealthMonitor(MetaGroup meta, PeerRouter? router, HealthSeams seams)
{
    private const long PeriodMs = 250;

    /// <summary>A longer gap is a pause of the whole process, which says nothing about its disk or metadata.</summary>
    private const long StepMsMax = 1_000;

    /// <summary>Shorter waits are normal on a busy node.</summary>
    private const long ReportedMsMin = 2_000;

    /// <summary>A node that has failed must apply the metadata up to here before it serves again.</summary>
    private ulong _missedPosition;
    private long _checkedMs;
    private (long Since, long StalledMs) _sync;
    private (ulong Position, long StalledMs) _applied;
    private (ulong Position, long SampledMs) _controller;

    /// <summary>Is raised with the new value of <see cref="Failure"/>.</summary>
    public event Action<string?>? Changed;

    public HealthReport Report { get; private set; }

    /// <summary>The <see cref="HealthReport.Problem"/> for which the others count this node as down, or null. Any
    /// thread.</summary>
    public string? Failure { get; private set; }

    public void Tick()
    {
        var nowMs = seams.Clock.MonotonicMicros / 1000;
        if (nowMs - _checkedMs < PeriodMs)
            return;
        var (stepMs, wallMs) = (Math.Min(nowMs - _checkedMs, StepMsMax), seams.Clock.WallMs);
        _checkedMs = nowMs;
        seams.Telemetry.Health.Observe(
            meta.State.Nodes.Values.Where(node => !node.IsInMaintenance(wallMs)).Select(node => node.Number), nowMs);
        var since = seams.SyncingSince();
        _sync = (since, since != 0 && since == _sync.Since ? _sync.StalledMs + stepMs : 0);
        FollowMetadata(nowMs, stepMs);
        Report = NewReport();
        // A single node cannot miss a change, and its clients have nowhere else to go.
        var failure = Report.StalledMs > NodeHealth.DownAfterMs && meta.State.Nodes.Count > 1 ? Report.Problem : null;
        if (failure is not null)
            _missedPosition = _controller.Position;
        else if (_applied.Position < _missedPosition && IsBehind(_applied.Position, nowMs))
            return;
        if (failure == Failure)
            return;
        Failure = failure;
        Changed?.Invoke(failure);
    }

    /// <summary>Only a controller that is still heard proves that this node is behind. Without one, the shards must
    /// continue to serve, and an operator must be able to start a recovery.</summary>
    private bool IsBehind(ulong position, long nowMs) =>
        position < _controller.Position && nowMs - _controller.SampledMs <= NodeHealth.DownAfterMs;

    private void FollowMetadata(long nowMs, long stepMs)
    {
        foreach (var node in seams.Telemetry.Nodes())
        {
            if (node.Utilization.Health is { ControllerPosition: > 0 } health && node.SampledMs > _controller.SampledMs)
                _controller = (health.ControllerPosition, node.SampledMs);
        }
        // A corrupt state counts entries as applied without changing.
        var position = meta.Consensus is { HasRecovered: true, IsCurrent: false }
            ? _applied.Position : meta.Consensus.Applied;
        if (position != _applied.Position || !IsBehind(position, nowMs))
            _applied = (position, 0);
        else if (nowMs - _controller.SampledMs < NodeHealth.FreshMs)
            _applied.StalledMs += stepMs;
    }

    private HealthReport NewReport()
    {
        var stalledMs = (uint)Math.Min(Math.Max(_sync.StalledMs, _applied.StalledMs), uint.MaxValue);
        var cause = _sync.StalledMs >= ReportedMsMin ? StallCause.Disk
            : _applied.StalledMs >= ReportedMsMin ? StallCause.Metadata : StallCause.None;
        var relayed = router?.RelayedPeers ?? [];
        return new HealthReport(cause, cause == StallCause.None ? 0 : stalledMs)
        {
            ControllerPosition = meta.IsLeader ? _applied.Position : 0,
            RelayedCount = relayed.Length,
            RelayedPeer = relayed.FirstOrDefault(),
        };
    }
}
