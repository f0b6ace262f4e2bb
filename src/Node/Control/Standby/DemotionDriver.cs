using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Standby;

/// <summary>Runs a demotion, or undoes it, on the controller. First, every node must confirm that it rejects writes,
/// because any of them could become a leader. Only then does it count that a shard's leader has applied all that it
/// has accepted. The continuous backup records the resulting time, and reaches it. Owned by the first loop.</summary>
internal sealed class DemotionDriver(MetadataAccess access, ContinuousBackup backup, long roundMicros, long id)
{
    private readonly HashSet<int> _confirmed = [];
    private readonly HashSet<int> _quiet = [];
    private long _quietMs;
    private long _nextMicros;
    private bool _isBusy;

    public long Id => id;

    /// <summary>What the demotion waits for before its writes can be archived.</summary>
    public string? Awaited { get; private set; }

    private MetaState State => access.Meta.State;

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
        int[] nodes = [.. State.Nodes.Keys];
        var isClosed = _confirmed.IsSupersetOf(nodes) && State.Reshards.Active is null;
        _isBusy = true;
        access.Questions.Gather(nodes, StandbyQuestions.Quiet, id, answers =>
        {
            _isBusy = false;
            _confirmed.UnionWith(answers.Where(each => each.Answer.Ok).Select(each => each.Node));
            if (isClosed)
                NoteQuiet([.. answers.SelectMany(each => each.Answer.Value ?? [])]);
            Awaited = State.Nodes.Values.FirstOrDefault(node => !_confirmed.Contains(node.Number)) is { } silent
                ? $"{silent.Name} has not confirmed that it rejects writes; start it, or remove it"
                : State.Reshards.Active is { } reshard ? $"{ReshardRules.Name(reshard)} is still in progress"
                : State.Shards.Keys.FirstOrDefault(shard => !_quiet.Contains(shard)) is > 0 and var busy
                ? $"shard {busy} has not finished its writes" : null;
            if (Awaited is null)
                Propose(role with { Demotion = role.Demotion! with { QuietMs = _quietMs } });
        });
    }

    private void NoteQuiet(QuietReport[] reports)
    {
        foreach (var shard in reports.GroupBy(report => report.Replica.Shard).Where(each => !_quiet.Contains(each.Key)))
        {
            var leader = ReplicaReport.ConfirmedLeader(shard.Select(report => report.Replica));
            if (!shard.Any(report => report.IsQuiet && report.Replica == leader))
                continue;
            _quiet.Add(shard.Key);
            _quietMs = Math.Max(_quietMs, Math.Max(leader!.ClockMs, access.Host.Clock.WallMs));
        }
    }

    private void Propose(RoleRecord role)
    {
        _isBusy = true;
        access.Meta.Propose(new SetRole(role.Version, role), _ => _isBusy = false);
    }
}
