using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Explains why a drain, a repair or a higher replica count cannot be completed. It covers the reasons that
/// last until an operator acts; `ctl why` knows those that pass.</summary>
internal sealed class PlacementObstacles(ClusterReading reading)
{
    private readonly MetaView _view = reading.View;
    private readonly string[] _excluded = TopologyNames.Excluded(reading, reading.Policy.Topology);
    private readonly Dictionary<int, DiskRoom> _rooms = [];

    private enum Obstacle { None, Nodes, Regions, Zones, Pin, Room }

    public static IEnumerable<AlertView> Alerts(ClusterReading reading) =>
        from node in reading.View.Nodes
        where node.Draining
        let problem = new PlacementObstacles(reading).OfDrain(node)
        where problem is not null
        select new AlertView
        {
            Kind = "drainBlocked",
            Severity = "warning",
            Node = node.Name,
            Text = $"The drain of {node.Name} cannot finish: {problem}",
            SinceUnixMs = 0,
        };

    public string? OfDrain(NodeRecord node) => Explain(
        _view.Shards.Where(shard => Voters(shard).Contains(node.Number) && Voters(shard).Count() <= _view.ReplicaCount),
        node);

    /// <param name="countsDownNodes">Whether a replica on a node that is down counts as present.</param>
    public string? OfMissingReplicas(bool countsDownNodes = false) => Explain(
        _view.Shards.Where(shard => Voters(shard).Count(node => countsDownNodes || !reading.IsDown(node))
            < Math.Min(_view.ReplicaCount, _view.Nodes.Length)),
        leaving: null);

    private string? Explain(IEnumerable<ShardRecord> shards, NodeRecord? leaving)
    {
        var (obstacle, count) = shards.CountBy(shard => Find(shard, leaving))
            .OrderBy(each => each.Key).FirstOrDefault(each => each.Key != Obstacle.None);
        var (blocked, have) = count == 1 ? ("1 shard", "has") : ($"{count} shards", "have");
        return obstacle switch
        {
            Obstacle.Nodes => $"{blocked} {have} a replica on every other node that is not being drained. "
                + $"{(leaving is null ? "Add" : "The drain continues when you add")} a node or lower the replica count "
                + "(ctl replicas).",
            Obstacle.Regions => $"{blocked} {have} a replica on every node that topology.replicaRegions allows. Add a "
                + "node in one of those regions, or change the policy.",
            Obstacle.Zones => $"{blocked} would be spread over fewer zones. Add a node in the zone {leaving!.Zone} or "
                + "in a new one, or move these replicas with ctl migrate.",
            Obstacle.Pin => $"{blocked} cannot move because of the policy's pinnedShards. Change the policy, or move "
                + "these replicas with ctl migrate.",
            Obstacle.Room => $"{blocked} {have} no room on another node, because a move may fill at most "
                + $"{100 * reading.Policy.Limits.TargetFillMax:0}% of a node's maxmemory, disk and memory "
                + "(limits.targetFillMax). Add a node, raise these limits, or delete data.",
            _ => null,
        };
    }

    private Obstacle Find(ShardRecord shard, NodeRecord? leaving)
    {
        if (_view.Active.Any(move => move.Shard == shard.Id))
            return Obstacle.None;
        var voters = Voters(shard).ToHashSet();
        var targets = _view.Nodes.Where(node => !node.Draining && !voters.Contains(node.Number)).ToList();
        if (targets.Count == 0)
            return Obstacle.Nodes;
        targets.RemoveAll(node => _excluded.Contains(reading.Regions.Of(node.Zone)));
        if (targets.Count == 0)
            return Obstacle.Regions;
        var zones = voters.Where(node => node != leaving?.Number).Select(node => reading.Find(node)?.Zone).ToHashSet();
        if (leaving is not null && !zones.Contains(leaving.Zone))
            targets.RemoveAll(node => zones.Contains(node.Zone));
        if (targets.Count == 0)
            return Obstacle.Zones;
        if (Pinned.Contains(shard.Id))
            return Obstacle.Pin;
        // A move in progress may be making room.
        return _view.Active.Any(move => move.Kind.CopiesData()) || targets.Exists(node => HasRoom(node, shard))
            ? Obstacle.None : Obstacle.Room;
    }

    private HashSet<int> Pinned => field ??= [.. PolicyInForce.Resolve(reading.Policy, _view).PinnedShards];

    private bool HasRoom(NodeRecord node, ShardRecord shard)
    {
        if (!_rooms.TryGetValue(node.Number, out var room))
        {
            var load = reading.WithStorage(new NodeLoad
            {
                Id = new NodeId(node.Number),
                CapacityCores = node.CapacityCores,
                Utilization = new() { Memory = reading.Known(node.Number)?.Utilization.MemoryShare ?? 0 },
            });
            _rooms[node.Number] = room = new DiskRoom([load], reading.Policy.Limits.TargetFillMax);
        }
        return room.Fits(node: 0, incomingBytes: 0, reading.BytesOf(shard.Id));
    }

    private static IEnumerable<int> Voters(ShardRecord shard) =>
        shard.Replicas.Where(replica => replica.IsVoter).Select(replica => replica.Node);
}
