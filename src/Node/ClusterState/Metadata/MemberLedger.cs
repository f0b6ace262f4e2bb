using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Applies the commands that change the cluster's members.</summary>
internal static class MemberLedger
{
    /// <summary>Leaves room for a suffix within the 64 characters of a name.</summary>
    private const int ReplacedNameMax = 53;

    public static MetaResult Report(MetaChange change, NodeRecord reported)
    {
        var known = change.State.Nodes.GetValueOrDefault(reported.Number);
        if (change.State.Removed.ContainsKey(reported.Number) || known is { IsReplaced: true })
            return MetaResult.Refused($"{reported.Name} (node {reported.Number}) was removed from this cluster");
        if (known is { DiskId.Length: > 0 } && known.DiskId != reported.DiskId)
        {
            return MetaResult.Refused(
                $"{known.Name} is registered with disk {known.DiskId}, but reported disk {reported.DiskId}");
        }
        change.Set(Merge(change.State, reported, known));
        return MetaResult.Success;
    }

    public static MetaResult RegisterAbsent(MetaChange change, string zone)
    {
        var state = change.State;
        var cores = state.Nodes.Values.Select(node => node.CapacityCores).DefaultIfEmpty(1).Min();
        foreach (var number in state.UnregisteredNodes.ToArray())
        {
            var name = $"node-{number}";
            while (state.Nodes.Values.Any(node => node.Name == name))
                name += "-absent";
            var hexId = BootstrapLayout.HexIdOf(state.Cluster!.ClusterId, name, number);
            change.Set(new NodeRecord(number, name, hexId, Host: "", 0, 0, 0, zone, cores, Draining: false)
            {
                IsAbsent = true,
                Level = state.FinalizedLevel,
            });
        }
        return MetaResult.Success;
    }

    /// <summary>What a node reports about itself, with the fields that only the cluster knows.</summary>
    public static NodeRecord Merge(MetaState state, NodeRecord reported, NodeRecord? known) => reported with
    {
        Level = Math.Max(reported.Level, state.FinalizedLevel),
        Draining = known?.Draining ?? false,
        EntryNonce = known?.EntryNonce ?? "",
        MaintenanceUntilMs = known?.MaintenanceUntilMs ?? 0,
    };

    public static MetaResult Admit(MetaChange change, NodeRecord joining, string nonce, int lost = 0)
    {
        var (state, name) = (change.State, joining.Name);
        var known = state.Nodes.Values.FirstOrDefault(node => node.Name == name);
        if (known is not null && known.Number != lost)
        {
            return known.EntryNonce == nonce
                ? new MetaResult(true, "", known.Number)
                : MetaResult.Refused($"{name} is already a member; start it with its data, or use another --id. "
                    + $"If its data is lost, join under another --id, then run ctl drain {name} and ctl remove {name}");
        }
        if (change.NowMs < state.Cluster!.Scaling?.Operation?.ClosedUntilMs)
            return MetaResult.Undecided("no node can join while automatic scaling is stopping nodes; try again");
        var number = state.NextNode;
        if (number > ushort.MaxValue)
            return MetaResult.Refused($"all {ushort.MaxValue} node numbers are used; restore into a new cluster");
        if (known is not null)
            Retire(change, known);
        var hexId = BootstrapLayout.HexIdOf(state.Cluster!.ClusterId, name, number);
        var level = Math.Max(joining.Level, state.FinalizedLevel);
        change.Set(
            joining with { Number = number, HexId = hexId, Draining = false, EntryNonce = nonce, Level = level });
        change.Record(new EventFields(EventTypes.NodeJoined) { Node = name, NodeNumber = number });
        return new MetaResult(true, "", number);
    }

    public static MetaResult Remove(MetaChange change, int number)
    {
        var state = change.State;
        if (!state.Nodes.TryGetValue(number, out var node))
            return Unknown(number);
        var held = state.Shards.Values.Concat(state.Reshards.Unmapped.Values)
            .Count(shard => shard.Replicas.Any(replica => replica.Node == number));
        if (held > 0)
        {
            return MetaResult.Refused(
                $"{node.Name} holds replicas of {held} shards; drain it first: ctl drain {node.Name}");
        }
        if (state.Nodes.Count == 1)
            return MetaResult.Refused($"{node.Name} is the last member");
        state.Remove(change.Store, change.Index, node);
        return change.Record(new EventFields(EventTypes.NodeRemoved) { Node = node.Name, NodeNumber = number });
    }

    public static MetaResult Drain(MetaChange change, SetDraining drain)
    {
        if (!change.State.Nodes.TryGetValue(drain.Node, out var node))
            return Unknown(drain.Node);
        change.Set(node with { Draining = drain.Draining });
        var type = drain.Draining ? EventTypes.DrainStarted : EventTypes.DrainStopped;
        return change.Record(new EventFields(type) { Node = node.Name });
    }

    public static MetaResult Maintain(MetaChange change, SetMaintenance maintenance)
    {
        if (!change.State.Nodes.TryGetValue(maintenance.Node, out var node))
            return Unknown(maintenance.Node);
        if (maintenance.DurationMs > 0)
        {
            change.Set(node with { MaintenanceUntilMs = change.NowMs + maintenance.DurationMs });
            var minutes = (int)(maintenance.DurationMs / 60_000);
            return change.Record(
                new EventFields(EventTypes.MaintenanceStarted) { Node = node.Name, Minutes = minutes });
        }
        change.Set(node with { MaintenanceUntilMs = 0 });
        return node.IsInMaintenance(change.NowMs)
            ? change.Record(new EventFields(EventTypes.MaintenanceEnded) { Node = node.Name })
            : MetaResult.Success;
    }

    private static void Retire(MetaChange change, NodeRecord lost)
    {
        var name = $"{lost.Name[..Math.Min(lost.Name.Length, ReplacedNameMax)]}-lost-{lost.Number}";
        change.Set(lost with { Name = name, IsReplaced = true, Draining = true, MaintenanceUntilMs = 0 });
        change.Record(new EventFields(EventTypes.DrainStarted) { Node = name });
    }

    private static MetaResult Unknown(int number) => MetaResult.Refused($"node {number} does not exist");
}
