using System.Collections.Immutable;
using System.Text.Json;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>The cluster's own state as group 0 of the same core, log and disk as the shards.</summary>
public sealed class BuiltinConsensus : IMetaConsensus
{
    private readonly ReplicaHost _host;
    private readonly ReplicaGroup _group;
    private readonly LogIndex _recoveredLast;
    private readonly Term _recoveredTerm;
    private readonly List<PeerProgress> _progress = [];

    private BuiltinConsensus(ReplicaHost host, ReplicaGroup group)
    {
        (_host, _group) = (host, group);
        _recoveredLast = group.Raft.LastIndex;
        host.Log.TryGetTag(group.Id, _recoveredLast.Value, out var tag);
        _recoveredTerm = new Term(tag);
    }

    public bool IsLeader => _group.IsReadyLeader;

    public int LeaderNode => _group.Raft.Leader.IsNone ? 0 : ReplicaHost.NodeOf(_group.Raft.Leader);

    public ulong Applied => _group.Machine.Store.OpenFailure is null ? _group.Raft.AppliedIndex.Value : 0;

    /// <summary>A later leader may have replaced the end of the log by fewer entries. Once one of its entries is
    /// applied, so is everything that was ever committed before.</summary>
    public bool HasRecovered => Applied >= _recoveredLast.Value
        || (_host.Log.TryGetTag(_group.Id, Applied, out var appliedTerm) && appliedTerm > _recoveredTerm.Value);

    public int VotersMax => BootstrapLayout.MetaVotersMax;

    /// <summary>A corrupt state stays as it is while entries are counted as applied.</summary>
    public bool IsCurrent => HasRecovered && !_group.IsBroken;

    public MetaMembers Members
    {
        get
        {
            var members = _group.Raft.Configuration;
            return new MetaMembers(Nodes(members.Voters), Nodes(members.Learners), members.IsJoint);
        }
    }

    /// <param name="host">Of the first loop.</param>
    /// <param name="nodes">How many found the cluster.</param>
    /// <param name="control">Takes proposals to the leader.</param>
    public static MetaGroup Open(ReplicaHost host, int nodes, QuestionExchange questions)
    {
        var (group, machine) = new ReplicaFactory(host).OpenMeta(BootstrapLayout.MetaConfiguration(nodes), nodes);
        return new MetaGroup(host.Options.Node, new BuiltinConsensus(host, group), machine, questions);
    }

    public void Propose(MetaCommand command, Action<MetaResult> done)
    {
        var envelope = new MetaEnvelope(_host.Clock.WallMs, command);
        var payload = JsonSerializer.SerializeToUtf8Bytes(envelope, MetaJson.Default.MetaEnvelope);
        var result = _group.Propose(payload, new MetaProposal(done), out _);
        if (result != ProposeResult.Ok)
            done(MetaResult.Undecided($"the metadata group rejected the proposal: {result}"));
    }

    public void ApplyRecovered()
    {
        while (_group.ProcessReady())
        {
        }
    }

    public IEnumerable<ReadOnlyMemory<byte>> ReadPending() => new MetaLogReader(_host.Log, _group).ReadPending();

    public int FindFurthest(IReadOnlySet<int> nodes)
    {
        _progress.Clear();
        _group.Raft.CopyProgress(_progress);
        return _progress
            .Where(peer => nodes.Contains(ReplicaHost.NodeOf(peer.Peer)) && peer.Peer != _group.Raft.Self
                && peer.State == ProgressState.Replicate
                && _host.Transport.Link(ReplicaHost.NodeOf(peer.Peer)) is { Connected: true })
            .OrderByDescending(peer => peer.Match).ThenBy(peer => peer.Peer)
            .Select(peer => ReplicaHost.NodeOf(peer.Peer))
            .FirstOrDefault();
    }

    public void Change(MetaMemberChange change)
    {
        var steps = ImmutableArray.CreateBuilder<MembershipStep>();
        Add(MembershipStepKind.Remove, change.Remove);
        Add(MembershipStepKind.AddVoter, change.AddVoter);
        Add(MembershipStepKind.AddLearner, change.AddListener);
        _group.Raft.ProposeMembership(new MembershipChange(steps.ToImmutable()), out _);
        _host.MarkDirty(_group);

        void Add(MembershipStepKind kind, int node)
        {
            if (node != 0)
                steps.Add(new MembershipStep(kind, BootstrapLayout.MetaReplica(node)));
        }
    }

    public void HandOver(int node)
    {
        _group.Raft.TransferLeadership(BootstrapLayout.MetaReplica(node), _host.NowMicros);
        _host.MarkDirty(_group);
    }

    /// <summary>Its group ends with the loop.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static int[] Nodes(ImmutableArray<ReplicaId> replicas) => [.. replicas.Select(ReplicaHost.NodeOf)];
}
