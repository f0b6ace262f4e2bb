using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;
using ShardStore.Raft;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>How a cluster begins: pure rules that every node works out alike from the same join list.</summary>
public static class BootstrapLayout
{
    /// <summary>Voters of the meta group; the other nodes are its learners.</summary>
    public const int MetaVotersMax = 5;

    public const ulong MetaGroup = 0;

    public const ulong FirstIncarnation = 1;

    /// <summary>What the nodes of one join list greet each other with. 16 hex digits.</summary>
    public static string ClusterIdOf(IEnumerable<string> joinList)
    {
        var text = string.Join('\n', joinList.Select(address => address.ToLowerInvariant()));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..16];
    }

    /// <summary>The 40-digit id that Redis Cluster clients see: stable for a node's life.</summary>
    public static string HexIdOf(string clusterId, string nodeName) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{clusterId}/{nodeName}")))[..40];

    /// <summary>Of a node that was admitted later: its name may have been another node's before.</summary>
    public static string HexIdOf(string clusterId, string nodeName, int number) =>
        HexIdOf(clusterId, $"{nodeName}#{number}");

    public static ReplicaId ReplicaIdOf(ulong incarnation, int node) => new((incarnation << 16) | (uint)node);

    public static ulong IncarnationOf(ReplicaId replica) => replica.Value >> 16;

    public static ReplicaId MetaReplica(int node) => ReplicaIdOf(FirstIncarnation, node);

    public static Configuration MetaConfiguration(int nodes) => new()
    {
        Voters = [.. Enumerable.Range(1, Math.Min(nodes, MetaVotersMax)).Select(MetaReplica)],
        Learners = [.. Enumerable.Range(1, nodes).Skip(MetaVotersMax).Select(MetaReplica)],
    };

    /// <summary>Shards of equal slot ranges. The first replica of each becomes its first leader. Every release must
    /// compute the same from the same command, because the command is replayed from the log.</summary>
    public static ImmutableArray<ShardRecord> Shards(FoundCluster found)
    {
        var count = found.Shards;
        var shards = ImmutableArray.CreateBuilder<ShardRecord>(count);
        var replicas = Math.Min(found.Replicas, found.NodeCount);
        var varies = found is BootstrapAtLevel { Level: var level } && Features.VariedFollowers.IsEnabledAt(level);
        var byZone = found.Zones is { } zones ? new ZonePlacement(zones, varies)
            : varies ? new ZonePlacement([.. Enumerable.Repeat("", found.NodeCount)], varies) : null;
        for (var i = 0; i < count; i++)
        {
            var first = (int)((long)i * ShardMap.SlotCount / count);
            var last = (int)(((long)i + 1) * ShardMap.SlotCount / count) - 1;
            var nodes = byZone?.Next(replicas)
                ?? Enumerable.Range(i, replicas).Select(turn => 1 + (turn % found.NodeCount));
            var members = nodes
                .Select(node => new ReplicaRecord(
                    ReplicaIdOf(FirstIncarnation, node).Value, node, IsVoter: true, ReadWeight: 0))
                .ToImmutableArray();
            shards.Add(new ShardRecord(
                i + 1, first, last, members, [.. members.Select(member => member.ReplicaId)], 0, 0));
        }
        return shards.MoveToImmutable();
    }

    public static Configuration FoundingConfiguration(ShardRecord shard) => new()
    {
        Voters = [.. shard.Founders.Order().Select(id => new ReplicaId(id))],
    };
}

/// <summary>Places the shards of a new cluster, one after the other. Leaders take turns. Each further replica goes to
/// the zone that has the fewest of the shard, and there to the node that will hold the least.</summary>
/// <param name="zones">The zone of each node; node 1 comes first.</param>
/// <param name="variesFollowers">The shards of one leader get different followers, so that any node can take load off
/// it.</param>
internal sealed class ZonePlacement(IReadOnlyList<string> zones, bool variesFollowers)
{
    private readonly int[] _followed = new int[zones.Count];
    private readonly int[][] _followedOf = [.. zones.Select(_ => new int[zones.Count])];
    private int _shards;

    /// <summary>The numbers of the nodes for the next shard, its leader first.</summary>
    public IEnumerable<int> Next(int replicas)
    {
        var leader = _shards++ % zones.Count;
        List<int> chosen = [leader];
        while (chosen.Count < replicas)
        {
            var next = Enumerable.Range(leader + 1, zones.Count).Select(turn => turn % zones.Count).Except(chosen)
                .MinBy(node => (chosen.Count(other => zones[other] == zones[node]), _followed[node],
                    variesFollowers ? _followedOf[leader][node] : 0));
            _followed[next]++;
            _followedOf[leader][next]++;
            chosen.Add(next);
        }
        return chosen.Select(node => node + 1);
    }
}
