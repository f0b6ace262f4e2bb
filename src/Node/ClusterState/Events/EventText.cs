using System.Globalization;
using ShardStore.Balancer;
using static ShardStore.Node.ClusterState.Events.EventTypes;

namespace ShardStore.Node.ClusterState.Events;

/// <summary>The wording of events for people. It is produced when an event is shown and is never stored or parsed.
/// </summary>
internal static class EventText
{
    public static string Of(EventRecord record, NodeNames names) =>
        (record.Data is { } data ? Of(data, names) : null) ?? record.Text;

    /// <summary>Null for a type from a later release, whose stored text is shown instead.</summary>
    public static string? Of(EventFields data, NodeNames names) => data.Type switch
    {
        NodeDown => $"{data.Node} went down",
        NodeUp => $"{data.Node} came back",
        NodeJoined => $"{data.Node} joined the cluster",
        NodeRemoved => $"{data.Node} was removed from the cluster",
        DrainStarted => $"Started draining {data.Node}",
        DrainStopped => $"Stopped draining {data.Node}",
        MigrationStarted => $"Migration m{data.Migration} started{To(data.Move, names)}{Detail(data, names)}",
        MigrationDone => $"Migration m{data.Migration} {Completed(data.Move, names)}{Detail(data, names)}",
        MigrationFailed => $"Migration m{data.Migration} failed{To(data.Move, names)}{Detail(data, names)}",
        ReshardStarted => $"Started to {Reshard(data.Reshard!, "split", "merge")}{Detail(data, names)}",
        ReshardSwitched => Reshard(data.Reshard!, "Split", "Merged"),
        ReshardFailed => $"Failed to {Reshard(data.Reshard!, "split", "merge")}{Detail(data, names)}",
        ReadsSpread => $"Spread the reads of shard {data.Replica!.Shard} over its replicas{Detail(data, names)}",
        ReadsReturned => $"Returned the reads of shard {data.Replica!.Shard} to its leader{Detail(data, names)}",
        RecommendationApproved => $"Approved {Recommendations(data)}{To(data.Move, names)}",
        ApprovalExpired =>
            $"The approval of {Recommendations(data)}{To(data.Move, names)} expired before the move started",
        // The reason is the operator's own text, so it is shown unchanged.
        RecommendationVetoed => $"Vetoed {Recommendations(data)}{To(data.Move, names)} for {data.Minutes} min"
            + (string.IsNullOrEmpty(data.Detail) ? "" : $": {data.Detail}"),
        RecommendationEvaluated => $"Evaluated {Recommendations(data)}{To(data.Move, names)}: {Verdict(data.Help)}",
        OverloadAvoided => $"Avoided an overload of {data.Node} at {Time(data.AtMs)}",
        OverloadAsForecast => $"{data.Node} was overloaded at {Time(data.AtMs)}, as forecast",
        OverloadMissed => $"{data.Node} was overloaded at {Time(data.AtMs)}, which was not forecast",
        OverloadFalseAlarm => $"False alarm: {data.Node} was not overloaded at {Time(data.AtMs)} as forecast, "
            + "and would not have been without moves",
        OverloadTotals => Totals(data.Overloads!),
        AlertSent => $"Notified the webhook that {Alert(data)} is firing",
        AlertResolutionSent => $"Notified the webhook that {Alert(data)} is resolved",
        ModelLoaded => $"Loaded {Model(data.OtherModel!)} as the shadow model; {Model(data.ActiveModel!)} stays active",
        ModelPromoted => $"Promoted {Model(data.ActiveModel!)}; {Model(data.OtherModel!)} is now the shadow model"
            + Detail(data, names),
        ModelRolledBack =>
            $"Rolled back to {Model(data.ActiveModel!)} and dropped {Model(data.OtherModel!)}{Detail(data, names)}",
        ModelDropped =>
            $"Dropped {Model(data.OtherModel!)}; {Model(data.ActiveModel!)} stays active{Detail(data, names)}",
        ClusterBootstrapped => $"Bootstrapped cluster {data.Cluster!.Id} with {Count(data.Cluster.Nodes, "node")} and "
            + Count(data.Cluster.Shards, "shard"),
        PolicyChanged => $"Changed the policy to version {data.Version}",
        UsersChanged => $"Changed the users to version {data.Version}, which has {Count(data.Count, "user")}",
        UserAction => Action(data.Audit!, data.Node),
        ReplicaCountChanged => $"Changed the replica count from {data.PreviousCount} to {data.Count}",
        MaintenanceStarted => $"Started maintenance of {data.Node} for {data.Minutes} min",
        MaintenanceEnded => $"Ended the maintenance of {data.Node}",
        NodeRestarted => $"{data.Node} restarted with version {data.Release}",
        UpgradeFinalized => $"Finalized the upgrade to release {data.Release}",
        BackupStarted => $"Started a continuous backup to {data.Detail}",
        BackupStopped => "Stopped the continuous backup",
        RoleChanged => $"Changed the role of the cluster to {data.Detail}",
        NodeLost => $"{data.Node} was declared lost and removed with its replicas",
        ScalingRecommended => $"The cluster has {data.PreviousCount} nodes and needs {data.Count}: {data.Detail}",
        ScaleOutStarted => $"Scaling out from {data.PreviousCount} to {data.Count} nodes: {data.Detail}",
        ScaleInStarted => $"Scaling in to {data.Count} nodes by removing {data.Node}: {data.Detail}",
        ScalingDone => $"Finished scaling to {data.Count} nodes",
        ScalingCanceled => $"Canceled the scale operation: {data.Detail}",
        ScalingFailed => $"Scaling failed: {data.Detail}",
        LeadersElected => $"{data.Elections!.Before.Sum(leader => leader.Shards)} shards elected a new leader; they "
            + $"were led by {Leaders(data.Elections.Before)} and are now led by {Leaders(data.Elections.After)}",
        ProcessPaused or RequestsSlow or EventLoopStalled or LogWriteStalled => $"{data.Node}: {Stall(data)}",
        ReplicaCorrupt or ReplicaUnrepairable or ReplicaRepaired or LogCorrupt or LogRepaired => Corruption(data),
        _ => null,
    };

    /// <summary>Without the node's name, for the node's own log.</summary>
    public static string Stall(EventFields data, bool isOver = true)
    {
        var time = string.Create(CultureInfo.InvariantCulture, $"{data.DurationMs / 1000.0:0.0} s");
        var took = isOver ? $"took {time}" : $"has taken {time} so far";
        return data.Type switch
        {
            ProcessPaused => $"the process was paused or starved of CPU for {time}",
            RequestsSlow => $"requests took up to {time}",
            EventLoopStalled => $"an event loop iteration ({data.Detail}) {took}",
            _ => $"a write to the log {took}",
        };
    }

    public static string Corruption(EventFields data)
    {
        var group = data.Replica is { Shard: > 0 and var shard } ? $"shard {shard}" : "the metadata group";
        return $"{data.Node}: " + data.Type switch
        {
            ReplicaCorrupt => $"{group}: {data.Detail}; fetching the replica again from a peer",
            ReplicaUnrepairable => $"{group} has no other replica and cannot be repaired; restore it from a backup",
            ReplicaRepaired => $"{group}: replaced by a copy from a peer, at index {data.Replica!.Index}"
                + data.Replica.IsIdentical switch
                {
                    true => ", with identical content",
                    false => "; its content differed, so reads from this replica may have been wrong while it was "
                        + "corrupt",
                    null => "",
                },
            LogCorrupt => $"the log: {data.Detail}; repairing it",
            _ => $"the log: {data.Detail} was discarded; no live data was lost",
        };
    }

    public static string Totals(OverloadCounts counts) => $"Overloads since {Time(counts.SinceMs)}: "
        + $"{counts.Avoided} avoided, {counts.Foreseen} occurred as forecast, {counts.Missed} missed, "
        + $"{counts.InVain} false alarm{(counts.InVain == 1 ? "" : "s")}";

    private static string Action(EventAudit audit, string? node) =>
        $"User \"{audit.User}\" at {audit.Address} ran {audit.Action}"
        + (audit.Target.Length > 0 ? $" for \"{audit.Target}\"" : "")
        + $" on {node}: {audit.Outcome} {audit.Error}".TrimEnd();

    private static string To(EventMove? move, NodeNames names) => move is null ? "" : " to " + move.Kind switch
    {
        MoveKind.LeaderTransfer => "transfer",
        MoveKind.AddReplica => "add",
        MoveKind.RemoveReplica => "remove",
        _ => "move",
    } + Subject(move, names);

    private static string Completed(EventMove? move, NodeNames names) => move is null ? "completed" : move.Kind switch
    {
        MoveKind.LeaderTransfer => "transferred",
        MoveKind.AddReplica => "added",
        MoveKind.RemoveReplica => "removed",
        _ => "moved",
    } + Subject(move, names);

    private static string Subject(EventMove move, NodeNames names) => move.Kind switch
    {
        MoveKind.AddReplica => $" a replica of shard {move.Shard} on {names.Of(move.To)}",
        MoveKind.RemoveReplica => $" the replica of shard {move.Shard} from {names.Of(move.From)}",
        _ => $" {(move.Kind == MoveKind.LeaderTransfer ? "the leadership of " : "")}shard {move.Shard} from "
            + $"{names.Of(move.From)} to {names.Of(move.To)}"
            + (move.SwappedFor > 0 ? $" in a swap with shard {move.SwappedFor}" : ""),
    };

    private static string Reshard(EventReshard reshard, string split, string merge) => reshard.Parents.Count == 1
        ? $"{split} shard {reshard.Parents[0]} into shards {string.Join(", ", reshard.Children.SkipLast(1))} and "
            + reshard.Children[^1]
        : $"{merge} shards {string.Join(" and ", reshard.Parents)} into shard {reshard.Children[0]}";

    private static string Recommendations(EventFields data) =>
        $"recommendation{(data.Recommendations!.Count > 1 ? "s" : "")} {string.Join(" and ", data.Recommendations)}";

    private static string Verdict(MoveHelp? help) => help switch
    {
        MoveHelp.Yes => "it helped",
        MoveHelp.No => "it did not help",
        MoveHelp.NotNeeded => "it was not needed",
        MoveHelp.Ordered or MoveHelp.Placement => "it was not made to reduce load",
        _ => "there are too few measurements to determine whether it helped",
    };

    private static string Alert(EventFields data) => string.Concat(
        $"alert {data.Alert!.Kind}",
        data.Node is null ? "" : $" on {data.Node}",
        data.Alert.Tenant is null ? "" : $" for the tenant {data.Alert.Tenant}",
        data.Alert.Shard is null ? "" : $" for shard {data.Alert.Shard}",
        data.Migration is null ? "" : $" (migration m{data.Migration})");

    private static string Model(EventModel model) => model.Number == 0 ? "the initial model"
        : model.Note.Length == 0 ? $"model {model.Number}" : $"model {model.Number} ({model.Note})";

    private static string Leaders(IEnumerable<EventLeader> leaders) =>
        string.Join(", ", leaders.Select(leader => $"{leader.Node} ({leader.Shards})"));

    private static string Count(int? count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    private static string Detail(EventFields data, NodeNames names) =>
        string.IsNullOrEmpty(data.Detail) ? "" : $": {names.In(data.Detail)}";

    private static string Time(long? unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs ?? 0)
        .ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
