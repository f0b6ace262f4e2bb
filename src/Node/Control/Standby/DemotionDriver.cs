using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Control.Standby;

/// <summary>Runs a demotion, or undoes it, on the controller. The continuous backup records the time that the
/// <see cref="QuietSurvey"/> finds, and reaches it. Owned by the first loop.</summary>
internal sealed class DemotionDriver(MetadataAccess access, ContinuousBackup backup, long roundMicros, long id)
{
    private readonly QuietSurvey _survey = new(access, id);
    private long _nextMicros;
    private bool _isBusy;

    public long Id => id;

    /// <summary>What the demotion waits for before its writes can be archived.</summary>
    public string? Awaited => _survey.Awaited;

    public void Tick(long nowMicros, RoleRecord role)
    {
        if (_isBusy || nowMicros < _nextMicros)
            return;
        _nextMicros = nowMicros + (roundMicros / 32);
        var (demotion, archived) = (role.Demotion!, backup.Progress);
        if (demotion is { QuietMs: 0, IsUndone: false })
            Survey(role);
        else if (demotion.IsUndone && (demotion.QuietMs == 0 || archived?.Demotion == demotion))
            Propose(role with { Role = ClusterRole.Primary });
        else if (archived?.Demotion == demotion && archived.Windows.Any(each => each.ToUnixMs >= demotion.QuietMs))
            Propose(role with { Role = ClusterRole.Demoted });
    }

    private void Survey(RoleRecord role)
    {
        _isBusy = true;
        _survey.Run(() =>
        {
            _isBusy = false;
            if (_survey.Awaited is null)
                Propose(role with { Demotion = role.Demotion! with { QuietMs = _survey.QuietMs } });
        });
    }

    private void Propose(RoleRecord role)
    {
        _isBusy = true;
        access.Meta.Propose(new SetRole(role.Version, role), _ => _isBusy = false);
    }
}
