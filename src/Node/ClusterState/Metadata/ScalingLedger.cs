namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Applies <see cref="SetScaling"/>. The drain and the removal of a node are part of the same entry as the
/// stage that implies them, so a failover cannot separate the two.</summary>
internal static class ScalingLedger
{
    private const int SizesKept = 64;

    public static MetaResult Apply(MetaChange change, SetScaling command)
    {
        var before = change.State.Cluster!.Scaling ?? ScalingRecord.Empty;
        if (command.Replaces != before.Version)
            return MetaResult.Refused($"version {command.Replaces}: scaling is now at version {before.Version}");
        if (ChangeMember(change, before.Operation, command.Record.Operation) is { Ok: false } refusal)
            return refusal;
        var size = new ClusterSize(change.NowMs, change.State.Nodes.Count);
        var sizes = before.Sizes.LastOrDefault()?.Nodes == size.Nodes
            ? before.Sizes
            : [.. before.Sizes.TakeLast(SizesKept - 1), size];
        change.Set(change.State.Cluster with { Scaling = command.Record with { Sizes = sizes } });
        return command.Event is { } happened ? change.Record(happened) : MetaResult.Success;
    }

    private static MetaResult? ChangeMember(MetaChange change, ScaleOperation? before, ScaleOperation? after)
    {
        if (before?.Stage == after?.Stage)
            return null;
        if (after is { Stage: ScaleStage.Draining })
            return MemberLedger.Drain(change, new SetDraining(after.Node, true));
        if (before is not { Stage: ScaleStage.Draining } || !change.State.Nodes.TryGetValue(before.Node, out var node))
            return null;
        if (after is not { Stage: ScaleStage.Stopping })
            return node.Draining ? MemberLedger.Drain(change, new SetDraining(node.Number, false)) : null;
        return node.Draining
            ? MemberLedger.Remove(change, node.Number)
            : MetaResult.Refused($"the drain of {node.Name} was stopped");
    }
}
