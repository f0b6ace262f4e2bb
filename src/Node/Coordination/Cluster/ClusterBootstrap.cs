using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Creates the cluster when this node leads an empty metadata group, and then records the replica count that
/// the initial nodes were started with, and those of them that do not start. It runs on the first loop.</summary>
public sealed class ClusterBootstrap(
    ReplicaHost host, MetaGroup meta, QuestionExchange questions, NodeRecord self, FoundCluster command)
{
    /// <summary>The zone of a node that was given none.</summary>
    public const string DefaultZone = "default";

    private const long AskMicros = 100_000;
    private const long RetryMicros = 500_000;

    /// <summary>How long to wait for the zones of all initial nodes. Without them, the planner spreads the replicas
    /// over the zones later.</summary>
    private const long ZonePatienceMicros = 10_000_000;

    /// <summary>How long to wait for the zones of the connected nodes, if this one has none.</summary>
    private const long AnswerPatienceMicros = 2_000_000;

    /// <summary>How many election timeouts an initial node gets to register, unless it is down sooner.</summary>
    private const int RegistrationTimeouts = 10;

    private readonly Dictionary<int, string?> _zones = new() { [self.Number] = self.Zone };
    private readonly HashSet<int> _asking = [];
    private long? _leadingSinceMicros;
    private long? _createdMicros;
    private long _nextMicros;
    private bool _isProposing;
    private bool _hasAllNodes;

    /// <summary>Nobody chose the number of shards, so a cluster that this node creates may change it. That can be
    /// recorded only once all nodes have registered, so the command must have the same id after a restart.</summary>
    public bool SplitsByDefault { get; init; }

    /// <inheritdoc cref="BootstrapAtLevel.StandbyOf"/>
    public BackupSettings? StandbyOf { get; init; }

    /// <summary>False while an initial node may belong to an existing cluster.</summary>
    public Func<bool> MayCreate { get; set; } = () => true;

    /// <summary>An operator has asked this node to bootstrap the cluster without the missing initial nodes.</summary>
    public bool IsForced { get; set; }

    /// <summary>The initial nodes that this node has no connection to, while there is no cluster yet.</summary>
    public IEnumerable<int> Awaited => meta.State.Cluster is null
        ? Others.Where(node => host.Transport.Link(node) is not { Connected: true })
        : [];

    private IEnumerable<int> Others => Enumerable.Range(1, command.NodeCount).Where(node => node != self.Number);

    public void Tick(long nowMicros)
    {
        if (_isProposing || nowMicros < _nextMicros)
            return;
        if (SplitsByDefault && meta.State.Cluster is { SplitsByDefault: false } created
            && created.ClusterId == command.ClusterId && meta.State.HasAllInitialNodes)
            Propose(new EnableSplits());
        else if (AreNodesOverdue(nowMicros))
            Propose(new RegisterAbsentNodes(DefaultZone));
        else if (meta.State.Cluster is { } cluster)
            RecordReplicaCount(cluster);
        else if ((meta.IsLeader || IsForced) && MayCreate())
            Create(nowMicros);
    }

    private bool AreNodesOverdue(long nowMicros)
    {
        if (_hasAllNodes || meta.State.FinalizedLevel < CommandLevel.Previous)
            return false;
        _createdMicros ??= nowMicros;
        _hasAllNodes = meta.State.HasAllInitialNodes;
        var patienceMs = Math.Min(RegistrationTimeouts * host.Options.Raft.ElectionTimeoutMs, NodeHealth.DownAfterMs);
        return !_hasAllNodes && nowMicros - _createdMicros > 1000 * patienceMs && meta.IsLeader
            && meta.State.Nodes.ContainsKey(self.Number);
    }

    private void Create(long nowMicros)
    {
        _leadingSinceMicros ??= nowMicros;
        var unknown = Others.Where(node => !_zones.ContainsKey(node)).ToArray();
        var waitedMicros = nowMicros - _leadingSinceMicros;
        var awaitsZones = self.Zone != DefaultZone && unknown.Length > 0 && waitedMicros <= ZonePatienceMicros
            && !IsForced;
        var awaitsAnswers = unknown.Except(Awaited).Any() && waitedMicros <= AnswerPatienceMicros;
        if (!awaitsZones && !awaitsAnswers)
        {
            var bootstrap = new BootstrapAtLevel(
                command.ClusterId, command.NodeCount, command.Shards, command.Replicas, CommandLevel.Current);
            Propose(bootstrap with { Zones = KnownZones(), StandbyOf = StandbyOf });
            return;
        }
        _nextMicros = nowMicros + AskMicros;
        foreach (var node in unknown.Where(_asking.Add))
            questions.Ask(node, NodeQuestions.Describe, default, OnAnswer(node));
    }

    private Action<Answer<NodeDescription>> OnAnswer(int node) => reply =>
    {
        _asking.Remove(node);
        if (reply.Value is null)
            return;
        _zones[node] = reply.Value.Zone;
        _nextMicros = 0;
    };

    /// <summary>Null unless every node has named its zone.</summary>
    private string[]? KnownZones()
    {
        string[] zones = [.. Enumerable.Range(1, command.NodeCount).Select(_zones.GetValueOrDefault).OfType<string>()];
        return zones.Length == command.NodeCount && zones.Distinct().Count() > 1 ? zones : null;
    }

    /// <summary>Shards that were created on every initial node may have been asked to have more replicas than that.
    /// Only an initial node knows how many: a node that joined later was not started for this.</summary>
    private void RecordReplicaCount(ClusterRecord cluster)
    {
        if (cluster.ReplicaCount > 0 || self.Number > cluster.FoundingNodes || !meta.State.HasAllInitialNodes)
            return;
        var created = meta.State.ReplicaCount;
        var count = created < cluster.FoundingNodes ? created : Math.Max(created, command.Replicas);
        Propose(new SetReplicaCount(count) { IsInitial = true });
    }

    private void Propose(MetaCommand proposal)
    {
        _isProposing = true;
        _nextMicros = host.NowMicros + RetryMicros;
        meta.Propose(proposal, _ => _isProposing = false);
    }
}
