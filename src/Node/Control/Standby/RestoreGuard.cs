using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Control.Standby;

/// <summary>Does what a restore needs beyond the work of a standby. The restored shards replace the cluster's, so it
/// proves that those are empty before any is loaded. It abandons a restore that fails, which leaves the cluster as it
/// was. Owned by the controller's first loop.</summary>
internal sealed class RestoreGuard(MetadataAccess access, long roundMicros, long id)
{
    /// <summary>A problem may last so many rounds, because the nodes repeat what has failed.</summary>
    private const int ProblemRoundsMax = 4;

    private readonly QuietSurvey _survey = new(access, id);
    private long? _problemMicros;
    private long _nextMicros;
    private bool _isBusy;

    public void Tick(long nowMicros, RoleRecord role, string? problem)
    {
        if (_isBusy || nowMicros < _nextMicros)
            return;
        _nextMicros = nowMicros + (roundMicros / 32);
        var isChecked = role.Standby!.Restore!.IsTargetEmpty;
        problem ??= isChecked ? null : _survey.Awaited;
        _problemMicros = problem is null ? null : _problemMicros ?? nowMicros;
        if (nowMicros - _problemMicros > ProblemRoundsMax * roundMicros)
            Propose(RoleRequests.AbandonRestore(role, problem!));
        else if (!isChecked)
            Check(role, role.Standby);
    }

    private void Check(RoleRecord role, StandbyRecord standby)
    {
        _isBusy = true;
        _survey.Run(() =>
        {
            _isBusy = false;
            if (_survey.Awaited is not null)
                return;
            // The cluster may have issued fencing tokens of its own before its keys were deleted.
            var floor = Math.Max(standby.Promotion!.VersionFloor, _survey.Version);
            var next = standby with
            {
                Restore = standby.Restore! with { IsTargetEmpty = true },
                Promotion = standby.Promotion with { VersionFloor = floor },
            };
            Propose(_survey.HasKeys ? RoleRequests.AbandonRestore(role, "this cluster contains keys")
                : new SetRole(role.Version, role with { Standby = next }));
        });
    }

    private void Propose(SetRole change)
    {
        _isBusy = true;
        access.Meta.Propose(change, _ => _isBusy = false);
    }
}
