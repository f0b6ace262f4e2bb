using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Storage;

namespace ShardStore.Simulation.Checks;

/// <summary>Once all faults are over, everything must come to rest: what is still missing, in words.</summary>
public sealed class Convergence(SimulatedCluster cluster)
{
    private readonly Dictionary<NodeCore, long> _passes = [];

    /// <summary>Null when all is well.</summary>
    public string? Missing()
    {
        if (cluster.Present.FirstOrDefault(node => !node.IsAlive) is { } dead)
            return $"node {dead.Number} is down";
        if (cluster.Present.FirstOrDefault(node => node.Core!.Meta.State.Cluster is null) is { } unfounded)
            return $"node {unfounded.Number} knows no cluster";
        var meta = cluster.Present.First().Core!.Meta.State;
        if (meta.ActiveMigrations is [var migration, ..])
            return $"migration {migration}";
        if (meta.Reshards.Active is { } reshard)
            return $"{ReshardRules.Name(reshard)} is in stage {reshard.Stage}";
        if (cluster.Present.Select(node => Replaced(node, meta)).FirstOrDefault(what => what is not null) is { } left)
            return left;
        int[] members = [.. cluster.Present.Select(node => node.Number)];
        if (!meta.Nodes.Keys.SequenceEqual(members))
            return $"the members are {string.Join(',', meta.Nodes.Keys)}, not {string.Join(',', members)}";
        if (Differences(0, members, []) is { } difference)
            return difference;
        foreach (var shard in meta.Shards.Values)
        {
            var holders = shard.Replicas.Select(replica => replica.Node).ToArray();
            var ids = shard.Replicas.Select(replica => replica.ReplicaId).Order().ToArray();
            if (holders.Length != Math.Min(meta.ReplicaCount, members.Length))
                return $"shard {shard.Id} has {holders.Length} replicas on record";
            if ((Differences((ulong)shard.Id, holders, ids) ?? Misrouted(shard.Id, holders)) is { } missing)
                return missing;
        }
        // Every node is examined each time, so that their scrub passes are awaited together.
        var waits = cluster.Present.Select(node => Behind(node) ?? Unscrubbed(node)).ToList();
        if (waits.Find(what => what is not null) is { } wait)
            return wait;
        foreach (var node in cluster.Present)
        {
            if (DamageOf(node) is { } damage)
                SimulatedWorld.Fail($"node {node.Number} overlooks that {damage}");
        }
        return null;
    }

    /// <summary>Adds the state of every replica to the run's log, to show why the cluster does not come to rest.
    /// </summary>
    public void NoteGroups()
    {
        var replicas = cluster.Alive.SelectMany(node => node.Core!.Hosts.Groups.Select(group => (node, group)));
        foreach (var (node, group) in replicas.OrderBy(replica => replica.group.Id))
        {
            var raft = group.Raft;
            cluster.World.Note($"group {group.Id} on node {node.Number}: {raft.Self} is {raft.Role} in term "
                + $"{raft.Term}, applied {raft.AppliedIndex} of {raft.LastIndex}, voters "
                + string.Join(',', raft.Configuration.Voters) + (group.IsBroken ? ", broken" : "")
                + (group.IsClosed ? ", closed" : group.IsServing ? "" : ", sealed"));
        }
        foreach (var migration in cluster.Alive.Take(1).SelectMany(node => node.Core!.Meta.State.ActiveMigrations))
            cluster.World.Note($"{migration}");
    }

    private static string? Replaced(SimulatedNode node, MetaState meta) =>
        node.Core!.Hosts.Groups.FirstOrDefault(group => group.Id != 0 && !meta.Shards.ContainsKey((int)group.Id))
            is { } stray ? $"node {node.Number} holds a replica of shard {stray.Id}, which is not on record" : null;

    private static string? Behind(SimulatedNode node) => node.Core!.Loops.Any(loop => loop.CatchUp.Behind > 0)
        ? $"node {node.Number} reports that it has not caught up"
        : null;

    /// <summary>Null once the node has scrubbed everything since the last fault and reports no corruption. That takes
    /// two passes, because the first may have begun earlier.</summary>
    private string? Unscrubbed(SimulatedNode node)
    {
        var core = node.Core!;
        var scrub = core.Loops.Select(core.ScrubFiguresOf).Aggregate((sum, loop) => sum + loop);
        _passes.TryAdd(core, scrub.Passes);
        if (scrub.Open > 0)
            return $"node {node.Number} says that something is damaged";
        return scrub.Passes < _passes[core] + 2 ? $"node {node.Number} has not read everything again" : null;
    }

    private static string? DamageOf(SimulatedNode node)
    {
        try
        {
            foreach (var group in node.Core!.Hosts.Groups)
                ReadAll(group.Machine.Store.OpenScrub());
            ReadAll(node.Log!.OpenScrub());
            return null;
        }
        catch (StorageCorruptException damage)
        {
            return damage.Message;
        }
    }

    private static void ReadAll(IScrub? scrub)
    {
        while (scrub?.Read(int.MaxValue) > 0)
        {
            // It throws at the first damaged byte.
        }
        scrub?.Dispose();
    }

    private string? Differences(ulong id, int[] holders, ulong[] members)
    {
        if (cluster.Present.FirstOrDefault(n => !holders.Contains(n.Number) && n.Group(id) is not null) is { } stray)
            return $"node {stray.Number} holds a replica of group {id} that is not on record";
        var groups = holders.Select(number => cluster.Node(number).Group(id)).ToArray();
        if (Array.IndexOf(groups, null) is var absent and >= 0)
            return $"node {holders[absent]} has no replica of group {id}";
        var first = groups[0]!;
        foreach (var group in groups)
        {
            if (group!.Raft.AppliedIndex != group.Raft.LastIndex || group.Raft.AppliedIndex != first.Raft.AppliedIndex)
            {
                var applied = groups.Select(g => $"{g!.Raft.AppliedIndex} of {g.Raft.LastIndex}");
                return $"group {id}: applied {string.Join(", ", applied)}";
            }
            if (!group.IsServing)
                return $"group {id}: a replica is closed or sealed";
            if (group.Machine.Store.ContentHash != first.Machine.Store.ContentHash)
                return $"group {id}: replicas differ at index {first.Raft.AppliedIndex}";
            if (group.Machine.Store.ComputeContentHash() != group.Machine.Store.ContentHash)
                return $"group {id}: the content hash is not that of the content";
        }
        var configuration = first.Raft.Configuration;
        var voters = configuration.Voters.Select(voter => voter.Value).Order().ToArray();
        if (members.Length > 0 && !voters.SequenceEqual(members))
            return $"group {id}: voters {string.Join(',', voters)}, on record {string.Join(',', members)}";
        if (members.Length == 0 && !AreMetadataVoters([.. configuration.Voters.Select(ReplicaHost.NodeOf)], holders))
            return $"the metadata group has the voters {string.Join(',', voters)}";
        return configuration.VotersOutgoing.Length > 0 || (members.Length > 0 && configuration.Learners.Length > 0)
            ? $"group {id}: a change of members is not finished: {configuration}"
            : null;
    }

    /// <summary>All members vote, unless only one voter in each of three zones can survive a zone.</summary>
    private bool AreMetadataVoters(int[] voters, int[] members)
    {
        var meta = cluster.Present.First().Core!.Meta.State;
        var zones = members.CountBy(node => meta.Nodes[node].Zone).Select(zone => zone.Value).ToArray();
        return zones.Length == 3 && 2 * zones.Max() >= members.Length && meta.ReplicaCount <= 3
            ? voters.Length == 3 && voters.Intersect(members).DistinctBy(node => meta.Nodes[node].Zone).Count() == 3
            : voters.Order().SequenceEqual(members);
    }

    // Whichever node a client asks, it is sent to who leads the shard.
    private string? Misrouted(int shard, int[] holders)
    {
        var leader = holders.FirstOrDefault(number => cluster.Node(number).Group((ulong)shard)!.IsReadyLeader);
        var lost = cluster.Present.FirstOrDefault(node => leader == 0
            || node.Core!.Routing.Map.Shard(shard)?.LeaderNode != leader);
        return lost is null ? null : $"node {lost.Number} routes shard {shard} to node "
            + $"{lost.Core!.Routing.Map.Shard(shard)?.LeaderNode}, its leader is node {leader}";
    }
}
