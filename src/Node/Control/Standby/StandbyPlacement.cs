using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;

namespace ShardStore.Node.Control.Standby;

/// <summary>Chooses the nodes that replay each archived shard. A new shard starts on the nodes of its parent, which
/// need not download it. Further replicas go to the zone that has the fewest of the shard, and there to the node that
/// is least full, by its bytes or by the CPU that the primary's peaks would take. Deterministic.</summary>
internal sealed class StandbyPlacement
{
    /// <summary>Spreads empty shards too.</summary>
    private const long ShardBytesMin = 1 << 20;

    /// <summary>CPU counts as if the nodes used at least this share, because a lighter load is worth no download.
    /// </summary>
    private const double CpuShareMin = 0.25;

    /// <summary>A replica moves if its node is fuller than another by the first part of the mean, and the other then
    /// stays below it by the second.</summary>
    private const double GapMin = 0.3, GainMin = 0.05;

    private readonly Dictionary<int, NodeRecord> _nodes;
    private readonly NodeRecord[] _targets;
    private readonly int _replicas;
    private readonly Replica[] _weights;
    private readonly NodeCores _cores;
    private readonly Dictionary<int, double> _bytes;
    private readonly double _bytesMean;
    private readonly double _cpuShareMean;

    /// <param name="nodes">The nodes that may keep shards. Those that are being drained get no more.</param>
    /// <param name="replicaCount">The cluster's replica count.</param>
    /// <param name="standby">Has the present placement.</param>
    /// <param name="archived">The shards that exist now, with their sizes.</param>
    /// <param name="load">What the primary expects.</param>
    public StandbyPlacement(
        NodeRecord[] nodes, int replicaCount, StandbyRecord standby, (ArchivedShard Shard, long Bytes)[] archived,
        PrimaryLoad load)
    {
        _nodes = nodes.ToDictionary(node => node.Number);
        _targets = Array.FindAll(nodes, node => !node.Draining) is [_, ..] staying ? staying : nodes;
        (_replicas, _cores) = (Math.Min(replicaCount, _targets.Length), new NodeCores(nodes));
        _bytes = nodes.ToDictionary(node => node.Number, _ => 0.0);
        // The leaders are chosen only at the promotion, so each replica counts with an equal part of the load.
        _weights = Array.ConvertAll(archived, each => new Replica(
            ShardBytesMin + each.Bytes,
            Array.ConvertAll(load.Of(each.Shard.Range).Total(_replicas), cores => cores / _replicas)));
        _bytesMean = _weights.Sum(each => each.Bytes) * _replicas / _targets.Length;
        _cpuShareMean = Math.Max(CpuShareMin, _replicas * PeakOf(_weights) / _targets.Sum(node => node.CapacityCores));
        var known = standby.Shards.ToDictionary(shard => (shard.Timeline, shard.Source));
        var shards = Array.ConvertAll(archived, each => Keep(
            known.GetValueOrDefault((each.Shard.Timeline, each.Shard.Range)) ?? Inherit(each.Shard, standby)));
        foreach (var (shard, weight) in shards.Zip(_weights))
        {
            foreach (var node in shard.Nodes.Remove(shard.Leaving))
                Add(node, weight);
        }
        foreach (var at in LargestFirst(Enumerable.Range(0, shards.Length)))
        {
            while (shards[at] is var shard && shard.Nodes.Length < _replicas)
                shards[at] = shard with { Nodes = shard.Nodes.Add(Add(Target(shard, at), _weights[at])) };
        }
        Shards = shards.SequenceEqual(standby.Shards) ? standby.Shards : [.. shards];
    }

    /// <summary>Is the same array as before if nothing changes.</summary>
    public ImmutableArray<StandbyShard> Shards { get; }

    /// <summary>Returns the shards with one move begun, or null if none is needed.</summary>
    /// <param name="mayEven">Otherwise, only nodes that are being drained lose replicas.</param>
    public ImmutableArray<StandbyShard>? BeginMove(bool mayEven)
    {
        var held = Shards.Index().SelectMany(each => each.Item.Nodes, (each, node) => (each.Index, Node: node))
            .ToLookup(each => each.Node, each => each.Index);
        var sources = _nodes.Values.Where(node => mayEven || node.Draining)
            .OrderByDescending(node => (node.Draining, Fullness(node.Number)));
        foreach (var (source, at) in sources.SelectMany(node => LargestFirst(held[node.Number]), (n, at) => (n, at)))
        {
            var shard = Shards[at] with { Leaving = source.Number };
            var target = Target(shard, at);
            if (target != 0 && (source.Draining || IsBetter(shard, target, _weights[at])))
                return Shards.SetItem(at, shard with { Nodes = shard.Nodes.Add(target) });
        }
        return null;
    }

    private static StandbyShard Inherit(ArchivedShard shard, StandbyRecord standby) => new(
        standby.Upcoming.FirstOrDefault(each => (each.Timeline, each.Source) == (shard.Timeline, shard.Range))?.Id ?? 0,
        shard.Timeline, shard.Range,
        standby.Shards.FirstOrDefault(old => old.Source.Holds(shard.Range.FirstSlot))?.Nodes ?? []);

    private static double PeakOf(Replica[] weights) =>
        Enumerable.Range(0, weights[0].Cores.Length).Max(hour => weights.Sum(each => each.Cores[hour]));

    /// <summary>A move is abandoned if one of the shard's nodes fails.</summary>
    private StandbyShard Keep(StandbyShard shard)
    {
        ImmutableArray<int> kept = [.. shard.Nodes.Where(_nodes.ContainsKey)];
        var leaving = kept.Length == _replicas + 1 && kept.Contains(shard.Leaving) ? shard.Leaving : 0;
        if (kept.Length > _replicas && leaving == 0)
            kept = [.. kept.OrderBy(node => _nodes[node].Draining).Take(_replicas)];
        return kept.Length == shard.Nodes.Length && leaving == shard.Leaving ? shard
            : shard with { Nodes = kept, Leaving = leaving };
    }

    private IEnumerable<int> LargestFirst(IEnumerable<int> shards) =>
        shards.OrderByDescending(at => (_weights[at].Cores.Max(), _weights[at].Bytes));

    /// <summary>Returns 0 if every node has the shard.</summary>
    private int Target(StandbyShard shard, int at) => _targets.Where(node => !shard.Nodes.Contains(node.Number))
        .MinBy(node => (InZoneOf(node.Number, shard), Fullness(node.Number, _weights[at])))?.Number ?? 0;

    private bool IsBetter(StandbyShard shard, int target, Replica weight)
    {
        var (source, zones) = (Fullness(shard.Leaving), InZoneOf(target, shard) - InZoneOf(shard.Leaving, shard));
        return zones < 0 || (zones == 0 && source - Fullness(target) > GapMin
            && Math.Max(Fullness(target, weight), Fullness(shard.Leaving, weight, factor: -1)) < source - GainMin);
    }

    private int InZoneOf(int node, StandbyShard shard) =>
        shard.Nodes.Count(other => other != shard.Leaving && _nodes[other].Zone == _nodes[node].Zone);

    /// <summary>It is 1 for an average node.</summary>
    private double Fullness(int node, Replica? added = null, int factor = 1) => Math.Max(
        (_bytes[node] + (factor * (added?.Bytes ?? 0))) / _bytesMean,
        _cores.PeakShare(node, added?.Cores, factor) / _cpuShareMean);

    private int Add(int node, Replica weight)
    {
        _bytes[node] += weight.Bytes;
        _cores.Add(node, weight.Cores);
        return node;
    }

    private sealed record Replica(double Bytes, float[] Cores);
}
