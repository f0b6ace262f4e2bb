using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Serving;

namespace ShardStore.Node.Control.Standby;

/// <summary>What a standby and a demotion need from the rest of the node.</summary>
internal sealed record StandbySeams
{
    /// <summary>Is set if a cluster that this node bootstraps is to be a standby.</summary>
    public BackupSettings? Source { get; init; }

    /// <summary>The document of the policy that applies while none has been set.</summary>
    public Func<string> DefaultPolicy { get; init; } = () => PolicyDocument.Write(BalancingPolicy.Default);

    /// <summary>The effective policy. It is null until the controller's first round.</summary>
    public Func<BalancingPolicy?> Policy { get; init; } = () => null;

    /// <summary>Null on a node that keeps no load history.</summary>
    public LoadKeeper? Loads { get; init; }

    public Func<int, bool> IsDown { get; init; } = _ => false;

    /// <summary>Must be called on that loop.</summary>
    public Func<ReplicaHost, IEnumerable<ShardRequests>> ShardsOf { get; init; } = _ => [];
}

/// <summary>A node's part in the <see cref="ClusterRole"/>: it closes the gate unless the cluster is a primary, follows
/// the repository in a standby, and changes the role while it is the controller. Owned by the first loop, but any
/// thread may use the public properties.</summary>
public sealed class ClusterRoles
{
    private const string FencedReason = "a standby has been promoted in place of this cluster";

    private readonly ReplicaHosts _hosts;
    private readonly MetadataAccess _access;
    private readonly ContinuousBackup _backup;
    private readonly BackupSeams _seams;
    private readonly StandbySeams _node;
    private StandbyDriver? _standby;
    private volatile DemotionDriver? _demotion;
    private volatile StandbyProgress? _progress;
    private bool _isRolePending;
    private long _nextFenceMicros;

    internal ClusterRoles(
        ReplicaHosts hosts, MetadataAccess access, ContinuousBackup backup, BackupSeams seams, StandbySeams node)
    {
        (_hosts, _access, _backup, _seams, _node) = (hosts, access, backup, seams, node);
        Follower = new StandbyFollower(access, seams);
        foreach (var host in hosts.All)
            host.GroupAdded += Follower.OnGroupAdded;
        // The node may have confirmed a demotion that it applies again only once the metadata has a leader.
        _isRolePending = access.Meta.Consensus.ReadPending().Any(entry => entry.Span.IndexOf("$type\":\"role"u8) >= 0);
        access.Questions.Serve(StandbyQuestions.Report, progress => Report(progress));
        access.Questions.Serve(StandbyQuestions.Quiet, ReportQuiet);
        access.Meta.Machine.Changed += _ => UpdateGate();
        backup.Superseded += UpdateGate;
        UpdateGate();
    }

    /// <summary>Why this node serves no data, or null if it does.</summary>
    public string? ClosedBecause => _hosts.Gate.Reason;

    /// <inheritdoc cref="DemotionDriver.Awaited"/>
    public string? DemotionAwaits => _demotion?.Awaited;

    internal StandbyFollower Follower { get; }

    private RoleRecord Role => RoleRecord.Of(_access.Meta.State.Cluster);

    /// <summary>Returns null until the controller of that standby has reported.</summary>
    public StandbyProgress? ProgressOf(StandbyRecord standby) =>
        _progress is { } progress && progress.StartedMs == standby.Source.StartedMs ? progress : null;

    internal void Tick(long nowMicros)
    {
        if (_isRolePending && _access.Meta.Consensus.HasRecovered)
        {
            _isRolePending = false;
            UpdateGate();
        }
        var role = Role;
        Follower.Tick(nowMicros, role);
        if (_backup.IsSuperseded && nowMicros >= _nextFenceMicros)
        {
            _nextFenceMicros = nowMicros + (_seams.RoundMicros / 4);
            var fenced = new SetRole(role.Version, role with { Role = ClusterRole.Fenced }) { StopsBackup = true };
            _access.Meta.Propose(fenced, static _ => { });
        }
        Drive(nowMicros, role.Role != ClusterRole.Primary && _access.Meta.IsLeader ? role : RoleRecord.Initial);
    }

    private void Drive(long nowMicros, RoleRecord role)
    {
        var source = role.IsStandby ? role.Standby!.Source : null;
        if (_standby is { IsBusy: false } && _standby.Source != source)
        {
            _standby.Close();
            _standby = null;
        }
        if (source is not null && (_standby ??= new StandbyDriver(_access, _seams, _node, source)).Source == source)
            _standby.Tick(nowMicros, role);
        var id = role.Role is ClusterRole.Demoting or ClusterRole.Resuming ? role.Demotion!.Id : (long?)null;
        if (_demotion?.Id != id)
            _demotion = id is null ? null : new DemotionDriver(_access, _backup, _seams.RoundMicros, id.Value);
        _demotion?.Tick(nowMicros, role);
    }

    private void UpdateGate() => _hosts.Gate.Set(GateReason(), isTemporary: Role.Role == ClusterRole.Restoring);

    private string? GateReason() => Role.Role switch
    {
        ClusterRole.Standby or ClusterRole.Promoting => "this cluster is a standby",
        ClusterRole.Restoring => "this cluster is being restored",
        ClusterRole.Fenced => FencedReason,
        not ClusterRole.Primary => "this cluster has been demoted",
        _ when _backup.IsSuperseded => FencedReason,
        _ => _isRolePending ? "this node has not yet learned whether its cluster is the primary" : null,
    };

    private FollowerReport Report(StandbyProgress progress)
    {
        // A new controller knows nothing at first, and a shard that is being split has no time for a moment.
        var known = _progress?.StartedMs == progress.StartedMs ? _progress : null;
        _progress = progress with
        {
            ArchivedMs = progress.ArchivedMs > 0 ? progress.ArchivedMs : known?.ArchivedMs ?? 0,
            ReplayedMs = progress.ReplayedMs > 0 ? progress.ReplayedMs : known?.ReplayedMs ?? 0,
        };
        return Follower.Report();
    }

    private void ReportQuiet(long id, Action<Answer<QuietReport[]>> done)
    {
        if (Role.QuietId != id)
        {
            done(new Refusal("this node has not applied the change of the role"));
            return;
        }
        _hosts.Collect(
            host => _node.ShardsOf(host).Where(shard => !shard.Group.IsBroken).Select(shard => new QuietReport(
                ReplicaReport.Of(shard.Group),
                shard is { AreWritesApplied: true, Group: { Applier.IsBehind: false, Raft: var raft } }
                && raft.AppliedIndex == raft.LastIndex,
                HasKeys: shard.Group.Machine.Store.KeyCount > 0)),
            reports => done(reports));
    }
}
