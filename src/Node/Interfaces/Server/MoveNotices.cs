using System.Globalization;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Tells clients that want to hear of maintenance where slots of this node have gone, so that they need no
/// redirect to follow. As in the "smart client handoffs" of Redis 8: SMIGRATED, a number, and [from, to, slots] of each
/// move. Only the node that had them tells, once it knows who leads them: after a crash clients have to look around.
/// </summary>
internal sealed class MoveNotices(ServerState server)
{
    /// <summary>Above the highest id of a shard: the number must be another one for each notice, whoever gives it.
    /// </summary>
    private const int ShardBits = 16;

    /// <summary>Moves in between are told together. Clients handle notices side by side: node-redis 5.12 fails when two
    /// of them take the last slots of one node away.</summary>
    private const long PauseMs = 500;

    private readonly Lock _gate = new();
    private readonly HashSet<int> _led = [];
    private readonly SortedDictionary<int, ShardEntry> _left = [];
    private ShardMap _seen = ShardMap.Empty;
    private long _nextMs;

    /// <summary>Now and then; any thread.</summary>
    public void Look()
    {
        var map = server.Cluster.Map;
        if (map == _seen && _left.Count == 0)
            return;
        lock (_gate)
        {
            if (map.Retired.Count != _seen.Retired.Count)
                FollowSuccessors(map);
            _seen = map;
            foreach (var shard in map.Shards)
                Look(map, shard);
            if (_left.Count == 0 || server.NowMs < _nextMs
                || map.Node(server.Cluster.SelfNode) is not { } from)
                return;
            _nextMs = server.NowMs + PauseMs;
            Push(writer => Write(writer, map, from));
            _left.Clear();
        }
    }

    /// <summary>Sends a RESP3 push to every client that asked for maintenance notifications. Returns how many.
    /// </summary>
    public int Push(Action<RespWriter> write)
    {
        var writer = new RespWriter { Protocol = 3 };
        write(writer);
        var message = writer.Written.ToArray();
        var count = 0;
        foreach (var connection in server.Connections.Open)
        {
            if (connection.IsStandalone || !connection.Session.WantsMaintenance || connection.Session.Protocol < 3)
                continue;
            connection.Push(connection.IsSecure ? SecurePorts.In(message, server.Cluster.Map) : message);
            count++;
        }
        return count;
    }

    /// <summary>The slots of a shard that was split or merged have left this node if a successor is led elsewhere.
    /// </summary>
    private void FollowSuccessors(ShardMap map)
    {
        foreach (var id in _led.Concat(_left.Keys).Where(map.Retired.ContainsKey).ToArray())
        {
            _led.Remove(id);
            _left.Remove(id);
            _led.UnionWith(map.Successors(id).Select(shard => shard.Id));
        }
    }

    private void Look(ShardMap map, ShardEntry shard)
    {
        if (shard.LeaderNode == server.Cluster.SelfNode)
        {
            _led.Add(shard.Id);
            _left.Remove(shard.Id);
        }
        else if (map.Node(shard.LeaderNode) is not null && (_led.Remove(shard.Id) || _left.ContainsKey(shard.Id)))
        {
            _left[shard.Id] = shard;
        }
    }

    private void Write(RespWriter writer, ShardMap map, NodeEntry from)
    {
        var first = _left.Values.First();
        writer.WritePushHeader(3);
        writer.WriteBulk("SMIGRATED"u8);
        writer.WriteInteger((long)(first.LeaderTerm << ShardBits) | (uint)first.Id);
        writer.WriteArrayHeader(_left.Count);
        foreach (var shard in _left.Values)
        {
            var to = map.Node(shard.LeaderNode)!;
            writer.WriteArrayHeader(3);
            writer.WriteBulk($"{from.Host}:{from.Port}");
            writer.WriteBulk($"{to.Host}:{to.Port}");
            writer.WriteBulk(shard.FirstSlot == shard.LastSlot
                ? shard.FirstSlot.ToString(CultureInfo.InvariantCulture)
                : string.Create(CultureInfo.InvariantCulture, $"{shard.FirstSlot}-{shard.LastSlot}"));
        }
    }
}
