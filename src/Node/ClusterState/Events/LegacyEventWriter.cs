using System.Globalization;
using ShardStore.Balancer;
using static ShardStore.Node.ClusterState.Events.EventTypes;

namespace ShardStore.Node.ClusterState.Events;

/// <summary>Writes an event's stored text exactly as releases 1.0.0 and 1.1.0 do. This is a storage format, not a
/// message: during a rolling upgrade, all replicas of the metadata must store the same bytes, and older nodes parse
/// these sentences. Types that were added in 1.2.0 are also stored as text only until the upgrade is complete.
/// <see cref="EventText"/> has the wording that people see.</summary>
internal static class LegacyEventWriter
{
    public const string AlertTimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";
    public const string OverloadTimeFormat = "yyyy-MM-dd HH:mm:ss'Z'";
    public const string SameContent = ", with equal content";
    public const string OtherContent =
        "; its content is another: reads at this replica may have been wrong while it was damaged";

    public static string Text(EventFields data) => KindOf(data.Type) switch
    {
        EventKinds.Migration => Migration(data),
        // These occur only after the upgrade, when their fields are stored too.
        EventKinds.Reshard or EventKinds.Reads or EventKinds.Upgrade or EventKinds.Backup or EventKinds.Recovery
            or EventKinds.Scaling or EventKinds.Audit => data.Type,
        EventKinds.Recommendation => Recommendation(data),
        EventKinds.Overload => Overload(data, data.Overloads!),
        EventKinds.Notice => Notice(data, data.Alert!),
        EventKinds.Model => Model(data, Name(data.ActiveModel!), data.OtherModel!),
        EventKinds.Stall => $"{data.Node}: {Stall(data)}",
        EventKinds.Corruption or EventKinds.Repair => $"{data.Node}: {Corruption(data)}",
        EventKinds.Node or EventKinds.Drain or EventKinds.Maintenance or EventKinds.Restart => Member(data),
        _ => Cluster(data),
    };

    public static string Verdict(MoveHelp? help) => help switch
    {
        MoveHelp.Yes => "it helped",
        MoveHelp.No => "it did not help",
        MoveHelp.NotNeeded => "it was not needed",
        MoveHelp.CannotTell => "too little was measured to tell whether it helped",
        MoveHelp.Ordered => "it was ordered, which is not judged by load",
        MoveHelp.Placement => "it maintained the placement, which is not judged by load",
        _ => "whether it helped cannot be told yet",
    };

    private static string Member(EventFields data) => data.Type switch
    {
        NodeDown => $"{data.Node} went down",
        NodeUp => $"{data.Node} came back",
        NodeJoined => $"{data.Node} entered as node {data.NodeNumber}",
        NodeRemoved => $"{data.Node} (node {data.NodeNumber}) was removed",
        DrainStarted => $"node {data.Node} is drained",
        DrainStopped => $"node {data.Node} takes shards again",
        MaintenanceStarted => $"{data.Node} is in maintenance for {data.Minutes} min",
        MaintenanceEnded => $"the maintenance of {data.Node} was ended",
        _ => $"{data.Node} restarted with version {data.Release}",
    };

    private static string Cluster(EventFields data) => data.Type switch
    {
        ClusterBootstrapped => $"cluster {data.Cluster!.Id}: {data.Cluster.Nodes} nodes, {data.Cluster.Shards} shards",
        PolicyChanged => $"version {data.Version} set",
        UsersChanged => $"version {data.Version} set: {data.Count} users",
        ReplicaCountChanged => $"the replica count was changed from {data.PreviousCount} to {data.Count}",
        _ => $"{data.Elections!.Before.Sum(leader => leader.Shards)} shards elected a new leader; they were led by "
            + $"{Leaders(data.Elections.Before)} and are now led by {Leaders(data.Elections.After)}",
    };

    private static string Leaders(IEnumerable<EventLeader> leaders) =>
        string.Join(", ", leaders.Select(leader => $"{leader.Node} ({leader.Shards})"));

    private static string Stall(EventFields data)
    {
        var time = string.Create(CultureInfo.InvariantCulture, $"{data.DurationMs / 1000.0:0.0} s");
        return data.Type switch
        {
            ProcessPaused => $"the process stood still for {time}, or got no core",
            RequestsSlow => $"requests took up to {time}",
            EventLoopStalled => $"a turn of the loop ({data.Detail}) took {time}",
            _ => $"a write to the log's disk took {time}",
        };
    }

    private static string Corruption(EventFields data)
    {
        var group = data.Replica is { Shard: > 0 and var shard } ? $"shard {shard}" : "the meta group";
        return data.Type switch
        {
            ReplicaCorrupt => $"{group}: {data.Detail}; the replica is fetched anew from a peer",
            ReplicaUnrepairable => $"{group} has no other copy and cannot be repaired; restore it from a backup",
            ReplicaRepaired => $"{group}: replaced by a copy from a peer, at index {data.Replica!.Index}"
                + data.Replica.IsIdentical switch { true => SameContent, false => OtherContent, null => "" },
            LogCorrupt => $"the log: {data.Detail}; what is live is moved away from it",
            _ => $"the log: {data.Detail} is given up, nothing that was live is lost",
        };
    }

    private static string Migration(EventFields data) => data is { Type: MigrationStarted, Move: { } move }
        ? $"#{data.Migration} {move.Kind} of shard {move.Shard} from node {move.From} to node {move.To}: {data.Detail}"
        : $"#{data.Migration} {(data.Type == MigrationDone ? "Done" : "Failed")}{Suffix(data.Detail)}";

    private static string Recommendation(EventFields data)
    {
        var numbers = string.Join(" and ", data.Recommendations!.Select(id => $"#{id}"));
        var who = data.Recommendations!.Count > 1 ? "both shards stay" : "the shard stays";
        return data.Type switch
        {
            RecommendationApproved => $"{numbers} approved: {Move(data.Move!)}",
            ApprovalExpired => $"{numbers} ran out although it was approved: it was not due, or not proposed any more "
                + $"({Move(data.Move!)})",
            RecommendationVetoed =>
                $"{numbers} vetoed: {Move(data.Move!)}; {who} for {data.Minutes} min{Suffix(data.Detail)}",
            _ => $"{numbers} judged: {Verdict(data.Help)}",
        };
    }

    private static string Move(EventMove move)
    {
        var isTransfer = move.Kind == MoveKind.LeaderTransfer;
        var swap = move.SwappedFor > 0 ? $" for {(isTransfer ? "that" : "leadership")} of shard {move.SwappedFor}" : "";
        var what = isTransfer ? "leadership of shard" : "shard";
        return $"{what} {move.Shard} from node {move.From} to node {move.To}{swap}";
    }

    private static string Overload(EventFields data, OverloadCounts counts)
    {
        var at = Time(data.AtMs ?? 0, OverloadTimeFormat);
        var what = data.Type switch
        {
            OverloadAvoided => $"{data.Node}: the overload that was forecast for {at} was avoided",
            OverloadAsForecast => $"{data.Node}: an overload came at {at} as forecast",
            OverloadMissed => $"{data.Node}: an overload came at {at} that was not forecast",
            OverloadFalseAlarm =>
                $"{data.Node}: the overload that was forecast for {at} did not come, and nothing was moved",
            _ => "overloads",
        };
        return $"{what}; since {Time(counts.SinceMs, OverloadTimeFormat)}: {counts.Avoided} avoided, "
            + $"{counts.Foreseen} came as forecast, {counts.Missed} came unforeseen, {counts.InVain} forecast in vain";
    }

    private static string Notice(EventFields data, EventAlert alert) => string.Concat(
        $"told {(data.Type == AlertSent ? "of" : "the end of")} {alert.Severity} {alert.Kind}",
        data.Node is null ? "" : $" node {data.Node}",
        alert.Shard is null ? "" : $" shard {alert.Shard}",
        data.Migration is null ? "" : $" move m{data.Migration}",
        $" since {Time(data.AtMs ?? 0, AlertTimeFormat)}");

    private static string Model(EventFields data, string active, EventModel other) => data.Type switch
    {
        ModelLoaded => $"{Name(other)} runs along beside {active}",
        ModelPromoted => $"{active} acts, {Name(other)} runs along: {data.Detail}",
        ModelRolledBack => $"back to {active}: model {other.Number} is gone: {data.Detail}",
        _ => $"model {other.Number} is gone, {active} stays: {data.Detail}",
    };

    private static string Name(EventModel model) => model.Number == 0 ? "the model of the start"
        : model.Note.Length == 0 ? $"model {model.Number}" : $"model {model.Number} ({model.Note})";

    private static string Suffix(string? detail) => string.IsNullOrEmpty(detail) ? "" : $": {detail}";

    private static string Time(long unixMs, string format) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString(format, CultureInfo.InvariantCulture);
}
