using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Tells every loop of the node what is on record about the shards, when it has changed. On the first loop.
/// </summary>
public sealed class RecordPublisher
{
    private readonly List<MetaLink> _links = [];
    private ShardMap? _published;
    private long? _policyVersion;
    private bool _isCurrent;

    public RecordPublisher(ReplicaHost first, MetaGroup meta)
    {
        Host = first;
        Meta = meta;
    }

    public ReplicaHost Host { get; }

    public MetaGroup Meta { get; }

    public void Add(MetaLink link) => _links.Add(link);

    /// <summary>Cheap when nothing changed.</summary>
    public void PublishIfStale()
    {
        var wasCurrent = _isCurrent;
        _isCurrent = wasCurrent || Meta.Consensus.IsCurrent;
        // The map is made anew whenever something about shards or nodes changes.
        if (_published == Meta.Machine.Map && _isCurrent == wasCurrent && _policyVersion == Meta.State.Policy?.Version)
            return;
        (_published, _policyVersion) = (Meta.Machine.Map, Meta.State.Policy?.Version);
        var record = ShardsOnRecord.Of(Meta.State, Host.Options.Node) with { IsCurrent = _isCurrent };
        foreach (var link in _links)
            Host.Tell(link.Host, () => link.Update(record));
    }
}
