using System.Collections.Immutable;
using ShardStore.Engine;

namespace ShardStore.Node.Shards.Routing;

/// <summary>A member of the cluster. <paramref name="Number"/> is small, stable and never reused; 1 is the first.
/// <paramref name="HexId"/> is the 40-digit id that Redis Cluster clients see. <paramref name="Host"/> is what clients
/// dial; <paramref name="PeerHost"/> what other nodes dial when that differs (containers), else empty.</summary>
public sealed record NodeEntry(
    int Number, string Name, string HexId, string Host, int Port, int PeerPort, int AdminPort, string Zone,
    double CapacityCores, string PeerHost = "")
{
    /// <summary>What clients dial to speak TLS; 0 = nothing.</summary>
    public int TlsPort { get; init; }
}

/// <summary>One copy of a shard. <paramref name="ReadWeight"/>: percent of reads that clients should send
/// here.</summary>
public sealed record ReplicaEntry(ulong ReplicaId, int Node, bool IsVoter, int ReadWeight);

/// <summary>A contiguous slot range, both ends included, and who holds it. <paramref name="LeaderNode"/> 0 = not
/// known. Shard ids start at 1; 0 is the meta group.</summary>
public sealed record ShardEntry(
    int Id, int FirstSlot, int LastSlot, ImmutableArray<ReplicaEntry> Replicas, int LeaderNode, ulong LeaderTerm)
{
    public bool Holds(int slot) => slot >= FirstSlot && slot <= LastSlot;

    public ShardRange Range => new(Id, FirstSlot, LastSlot);

    /// <summary>Whether more than half of the voters are on nodes that are up.</summary>
    public bool HasMajority(Func<int, bool> isUp)
    {
        var lead = 0;
        foreach (var replica in Replicas)
            lead += !replica.IsVoter ? 0 : isUp(replica.Node) ? 1 : -1;
        return lead > 0;
    }
}

/// <summary>Slots → shard → replicas, immutable and versioned: replaced as a whole, read without a lock.</summary>
public sealed class ShardMap
{
    public const int SlotCount = 16384;

    /// <summary>Splits and merges use up ids, which are never reused.</summary>
    public const int ShardIdMax = ushort.MaxValue;

    public static readonly ShardMap Empty = new(0, "", [], []) { Level = CommandLevel.Previous };

    // Places in Shards from 1, 0 for no shard. A map is made at every change of a leader, so maps with the same ranges
    // share these tables.
    private readonly ushort[] _placeOfSlot;
    private readonly ushort[] _placeOfId;
    private readonly Dictionary<int, NodeEntry> _nodesByNumber = [];
    private ShardMap? _secure;

    public ShardMap(
        long epoch, string clusterId, ImmutableArray<NodeEntry> nodes, ImmutableArray<ShardEntry> shards,
        ShardMap? previous = null)
    {
        Epoch = epoch;
        ClusterId = clusterId;
        Nodes = nodes;
        Shards = shards;
        foreach (var node in nodes)
            _nodesByNumber[node.Number] = node;
        if (previous is not null && previous.Shards.SequenceEqual(shards, (one, other) => one.Range == other.Range))
        {
            (_placeOfSlot, _placeOfId) = (previous._placeOfSlot, previous._placeOfId);
            return;
        }
        _placeOfSlot = new ushort[SlotCount];
        _placeOfId = new ushort[shards.IsEmpty ? 0 : shards.Max(shard => shard.Id) + 1];
        for (var place = 0; place < shards.Length; place++)
        {
            var shard = shards[place];
            _placeOfId[shard.Id] = (ushort)(place + 1);
            _placeOfSlot.AsSpan(shard.FirstSlot..(shard.LastSlot + 1)).Fill((ushort)(place + 1));
        }
    }

    public long Epoch { get; }
    public string ClusterId { get; }

    /// <summary>Which commands every node may find in a log.</summary>
    public int Level { get; init; } = CommandLevel.Current;

    public ChangeCatalog Changes { get; init; } = ChangeCatalog.Empty;

    /// <summary>Sorted by number.</summary>
    public ImmutableArray<NodeEntry> Nodes { get; }

    /// <summary>The same with the nodes' ports for TLS clients.</summary>
    internal ShardMap Secure => _secure ??= new ShardMap(
        Epoch, ClusterId, [.. Nodes.Select(node => node with { Port = node.TlsPort })], Shards, this)
    {
        Retired = Retired,
        Level = Level,
        Changes = Changes,
    };

    /// <summary>Sorted by first slot.</summary>
    public ImmutableArray<ShardEntry> Shards { get; }

    /// <summary>The shards that splits and merges have replaced, by id. Two maps with as many have the same ranges.
    /// </summary>
    public ImmutableDictionary<int, ShardRange> Retired { get; init; } = ImmutableDictionary<int, ShardRange>.Empty;

    /// <summary>The shard itself, or those that hold its slots now if it is retired.</summary>
    public IEnumerable<ShardEntry> Successors(int id) => Shard(id) is { } shard ? [shard]
        : Retired.TryGetValue(id, out var range) ? Shards.Where(each => range.Overlaps(each.Range))
        : [];

    public ShardEntry? ShardOfSlot(int slot) => _placeOfSlot[slot] is > 0 and var place ? Shards[place - 1] : null;
    public NodeEntry? Node(int number) => _nodesByNumber.GetValueOrDefault(number);

    /// <summary>Whether a node that joined later has this node's client address. A redirect would reach that node.
    /// </summary>
    public bool HasLostAddress(int number) => Node(number) is { } old
        && Nodes.Any(node => node.Number > number && node.Port == old.Port && node.Host == old.Host);

    public ShardEntry? Shard(int id) =>
        (uint)id < _placeOfId.Length && _placeOfId[id] is > 0 and var place ? Shards[place - 1] : null;
}
