using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>The cluster as this node knows it at the moment of one request: the meta group's state, and the latest
/// samples beside it.</summary>
internal sealed class ClusterReading
{
    private readonly IAdminSource _source;
    private readonly Dictionary<int, KnownNode> _known;
    private readonly Dictionary<int, NodeRecord> _byNumber;
    private NodeNames? _names;

    public ClusterReading(IAdminSource source, MetaView view)
    {
        _source = source;
        View = view;
        Conflict = source.Conflict;
        RoundFailures = source.RoundFailures;
        NowMs = source.Clock.MonotonicMicros / 1000;
        UnixMs = source.Clock.WallMs;
        _known = source.Telemetry.Nodes().ToDictionary(known => known.Utilization.Node);
        _byNumber = view.Nodes.ToDictionary(node => node.Number);
    }

    public MetaView View { get; }

    /// <inheritdoc cref="IAdminSource.Conflict"/>
    public ClusterConflict? Conflict { get; }

    /// <inheritdoc cref="IAdminSource.RoundFailures"/>
    public RoundFailures RoundFailures { get; }

    /// <summary>Monotonic, as the ages of samples count.</summary>
    public long NowMs { get; }

    public long UnixMs { get; }

    public ArchiveProgress? Backup => _source.BackupProgress;

    public ClusterRoles? Roles => _source.Roles;

    public long UptimeMs => NowMs - _source.StartedMs;

    /// <inheritdoc cref="BackupStart.ProblemOf"/>
    public string? ConfiguredBackupProblem => BackupStart.ProblemOf(_source);

    /// <inheritdoc cref="IAdminSource.LatestChangeStreams"/>
    public IReadOnlyList<Contracts.ChangeStreamView> ChangeStreams =>
        field ??= [.. _source.LatestChangeStreams.Select(Views.ChangeStreamViews.Of)];

    public string? ScalingProvider => _source.Options.Scaling.ProviderKind;

    public string? ScalingWaitsBecause => _source.ScalingWaitsBecause;

    public int SelfNode => _source.SelfNode;

    /// <summary>Also of the past.</summary>
    public LoadKeeper Loads => _source.Loads;

    public int ForecastStepSeconds => _source.Loads.StepSeconds;

    public int ForecastSeasonSteps => _source.Options.ForecastSeasonSteps;

    public int ElectionMs => _source.Options.ElectionMs;

    public string ControlPlane => ControlPlaneKinds.Of(_source.PeerClusterId).ToString().ToLowerInvariant();

    /// <summary>Includes nodes that were removed recently.</summary>
    public NodeNames Names => _names ??= View.Names();

    public Regions Regions => field ??= new Regions(View.Nodes);

    public BalancingPolicy Policy =>
        field ??= View.Policy is { } set ? PolicyDocument.Parse(set.Json) : _source.DefaultPolicy;

    /// <summary>How far the placement is from the desired one; null while the initial nodes are starting.</summary>
    public PlacementHealth? Placement =>
        field ??= PlacementAlerts.Measure(this, BytesOf, _source.LatestRound?.Snapshot);

    /// <summary>The initial nodes that have been assigned replicas, but have never joined.</summary>
    public IReadOnlyList<int> Unregistered => field ??=
    [
        .. View.Shards.SelectMany(shard => shard.Replicas).Select(replica => replica.Node).Distinct()
            .Where(node => Find(node) is null).Order(),
    ];

    /// <summary>What happens next while there are <see cref="Unregistered"/> nodes.</summary>
    public const string InitialNodesAdvice =
        "An initial node has not joined, and the cluster waits up to 10 s before it continues without it.";

    /// <summary>The nodes that a recovery has removed, as far as the replica count still needs replacements.</summary>
    public IEnumerable<int> Unreplaced => View.Removed.Values.Where(node => node.IsLost).Select(node => node.Number)
        .Take(View.ReplicaCount - View.Nodes.Count(node => !node.Draining));

    public IEnumerable<string> NodeNames => View.Nodes.Select(node => node.Name);

    public IReadOnlyList<SlowDisk> SlowDisks => _source.Telemetry.SlowDisks;

    /// <summary>Adds the node's storage limits and the state of its disk, on which its fair share depends.</summary>
    public NodeLoad WithStorage(NodeLoad load) => new StorageWatch(_source.Telemetry).Complete(
        new ResourceWatch(_source.Telemetry).Complete(load, Find(load.Id.Value)?.Limits, Policy.Limits.TargetFillMax));

    public long BytesOf(int shard) => _source.Telemetry.Demand(shard)?.Demand.SizeBytes ?? 0;

    public KnownNode? Known(int node) => _known.GetValueOrDefault(node);

    public NodeRecord? Find(string name) => View.Nodes.FirstOrDefault(node => node.Name == name);

    public NodeRecord? Find(int number) => _byNumber.GetValueOrDefault(number);

    /// <exception cref="AdminProblem">The upgrade that enables the feature is not finalized.</exception>
    public void Require(Feature feature, string action)
    {
        if (!feature.IsEnabledAt(View.Map.Level))
            throw AdminProblem.Refused($"{action} {CommandLevel.Requirement(feature.Level)}.");
    }

    /// <exception cref="AdminProblem">An initial node has not registered.</exception>
    public void RequireInitialNodes(string action)
    {
        if (!View.HasAllInitialNodes)
            throw AdminProblem.Later($"{action} is not possible yet. {InitialNodesAdvice}");
    }

    /// <summary>A founding member is known by its number before it has reported its name.</summary>
    public string NameOf(int number) => Find(number)?.Name ?? Names.Of(number);

    /// <summary>No progress for too long. A node that has just started itself gives the others time to be heard.
    /// </summary>
    public bool IsDown(int node) => node != SelfNode && (OutageMs(node) > NodeHealth.DownAfterMs
        || (Known(node) is null && Find(node) is { IsAbsent: true }));

    /// <inheritdoc cref="KnownNode.OutageMs"/>
    public long OutageMs(int node) => Known(node)?.OutageMs(NowMs) ?? SilentMs(node);

    /// <summary>It is empty for a node that has fallen silent since its last report.</summary>
    public HealthReport HealthOf(int node) =>
        SilentMs(node) > NodeHealth.DownAfterMs ? default : Known(node)?.Utilization.Health ?? default;

    /// <inheritdoc cref="NodeHealth.ProbationOf"/>
    public Probation? ProbationOf(int node) => _source.Telemetry.Health.ProbationOf(node, NowMs);

    /// <inheritdoc cref="Shards.Routing.IClusterView.IsReachable"/>
    public bool IsReachable(int node) => !IsDown(node) && _source.IsReachable(node);

    /// <summary>How long a node that is down has been silent.</summary>
    public long SilentMs(int node) => Known(node)?.AgeMs(NowMs) ?? NowMs - _source.StartedMs;
}
