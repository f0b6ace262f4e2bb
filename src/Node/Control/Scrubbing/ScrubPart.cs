using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Scrubbing;

/// <summary>All that has to do with damage at rest on one loop, put together: who looks for it, who repairs it, and who
/// tells of it. Owned by the loop.</summary>
public sealed class ScrubPart
{
    private readonly ReplicaHost _host;
    private readonly MetaLink _meta;
    private readonly StoreRepair _stores;
    private readonly LogRepair? _log;
    private readonly Teller _teller;

    /// <summary>They were found to be corrupt before anything could report that.</summary>
    private readonly Queue<(ReplicaGroup Group, StorageCorruptException Failure)> _unopened = new();
    private long _found;
    private long _repaired;

    /// <param name="host">Whose replicas are looked after.</param>
    /// <param name="meta">Where events are told.</param>
    /// <param name="handOver">Gives a leadership away: the group, and how often that was tried.</param>
    /// <param name="log">The node's log, if this loop sees to it.</param>
    public ScrubPart(ReplicaHost host, MetaLink meta, Action<ReplicaGroup, int> handOver, LogRepair? log)
    {
        _host = host;
        _meta = meta;
        Scrubber = new Scrubber(host);
        _stores = new StoreRepair(host, meta, handOver);
        _log = log;
        _teller = new Teller(meta);
        foreach (var group in host.Groups)
        {
            if (group.Machine.Store.OpenFailure is { } failure)
                _unopened.Enqueue((group, failure));
        }
        host.Damage.Found += (group, damage) => OnFound(group, damage.Failure);
        host.Damage.MetadataLogFound += OnFoundInLog;
        host.Damage.MetadataLogRepaired += failure => OnLogRepaired($"the corrupt part of {failure.File}");
        host.Damage.Repaired += OnRepaired;
        _stores.Hopeless += OnHopeless;
        if (log is null)
            return;
        log.Found += damage => OnFoundInLog(damage.Failure);
        log.Repaired += damage => OnLogRepaired(damage.Failure.File);
    }

    public Scrubber Scrubber { get; }

    /// <summary>On the loop: damage was found; the event's text.</summary>
    public event Action<string>? FoundDamage;

    /// <summary>On the loop: damage was repaired; the event's text.</summary>
    public event Action<string>? RepairedDamage;

    public ScrubFigures Figures => new()
    {
        BytesRead = Scrubber.BytesRead,
        Found = _found,
        Repaired = _repaired,
        Open = _host.Damage.StoresNow,
    };

    private string Here => _meta.Record.NodeName is { Length: > 0 } name ? name : $"node {_host.Options.Node}";

    public void Tick(long nowMicros)
    {
        while (_unopened.TryDequeue(out var unopened))
            OnFound(unopened.Group, unopened.Failure);
        Scrubber.Tick(nowMicros);
        for (var i = 0; i < _host.InspectedGroups.Count; i++)
        {
            var group = _host.InspectedGroups[i];
            if (group.Machine.Store.Damage is { } damage)
                _host.Damage.Report(group, damage);
        }
        _log?.Tick(nowMicros);
        _stores.Tick(nowMicros);
        _teller.Tick(nowMicros);
    }

    private void OnFound(ReplicaGroup group, StorageCorruptException failure)
    {
        _found++;
        var found = new EventFields(EventTypes.ReplicaCorrupt) { Replica = new((int)group.Id) };
        Report(found with { Detail = failure.Message }, FoundDamage);
    }

    private void OnFoundInLog(StorageCorruptException failure)
    {
        _found++;
        Report(new EventFields(EventTypes.LogCorrupt) { Detail = failure.Message }, FoundDamage);
    }

    private void OnHopeless(ReplicaGroup group) =>
        Report(new EventFields(EventTypes.ReplicaUnrepairable) { Replica = new((int)group.Id) }, FoundDamage);

    private void OnRepaired(ReplicaGroup group, StoreCorruption damage, bool? hasEqualContent)
    {
        _repaired++;
        var replica = new EventReplica((int)group.Id, (long)group.Raft.AppliedIndex.Value, hasEqualContent);
        Report(new EventFields(EventTypes.ReplicaRepaired) { Replica = replica }, RepairedDamage);
    }

    private void OnLogRepaired(string discarded)
    {
        _repaired++;
        Report(new EventFields(EventTypes.LogRepaired) { Detail = discarded }, RepairedDamage);
    }

    private void Report(EventFields data, Action<string>? log)
    {
        data = data with { Node = Here };
        _teller.Tell(data);
        log?.Invoke(EventText.Corruption(data));
    }
}
