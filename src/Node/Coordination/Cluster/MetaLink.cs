using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>What a loop has of the meta group, which is on the first one: the shards on record, and the way to ask and
/// to propose. One a loop, owned by it.</summary>
public sealed class MetaLink
{
    private readonly RecordPublisher _records;
    private readonly ControlPlane _control;

    public MetaLink(ReplicaHost host, RecordPublisher records, ControlPlane control)
    {
        (Host, _records, _control) = (host, records, control);
        records.Add(this);
    }

    public ReplicaHost Host { get; }

    private ReplicaHost First => _records.Host;

    public ShardsOnRecord Record { get; private set; } = ShardsOnRecord.None;

    /// <summary>On this loop: there is another <see cref="Record"/>.</summary>
    public event Action? Changed;

    /// <summary>Changes the cluster's state. <paramref name="done"/> is called on this loop, exactly once; where this
    /// node has applied the command, <see cref="Record"/> shows it by then.</summary>
    public void Propose(MetaCommand command, Action<MetaResult> done) =>
        Host.Tell(First, () => _records.Meta.Propose(command, result =>
        {
            _records.PublishIfStale();
            First.Tell(Host, () => done(result));
        }));

    /// <summary>Asks a node, which may be this one. <paramref name="done"/> is called on this loop, exactly once.
    /// </summary>
    public void Ask(int node, ControlRequest request, Action<ControlReply> done) =>
        Host.Tell(First, () => _control.Ask(node, request, reply => First.Tell(Host, () => done(reply))));

    /// <summary>Finds out whether <see cref="Record"/> has every change that the controller has applied. <paramref
    /// name="done"/> is called on this loop, exactly once.</summary>
    public void ConfirmRecord(Action<bool> done) => Host.Tell(First, () =>
    {
        var meta = _records.Meta;
        if (meta.LeaderNode == 0)
        {
            First.Tell(Host, () => done(false));
            return;
        }
        var request = new ControlRequest
        {
            Id = 0,
            Kind = ControlKind.ShardStatus,
            Shard = (int)BootstrapLayout.MetaGroup,
        };
        _control.Ask(meta.LeaderNode, request, reply =>
        {
            _records.PublishIfStale();
            var isCurrent = meta.Consensus.IsCurrent && meta.Consensus.Applied >= reply.Status?.Applied;
            First.Tell(Host, () => done(isCurrent));
        });
    });

    internal void Update(ShardsOnRecord record)
    {
        Record = record;
        Changed?.Invoke();
    }
}
