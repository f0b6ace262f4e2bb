using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using ShardStore.Balancer;
using static ShardStore.Node.ClusterState.Events.EventTypes;

namespace ShardStore.Node.ClusterState.Events;

/// <summary>Recovers the fields of events that were stored as text only, by an earlier release or during a rolling
/// upgrade. It is the inverse of <see cref="LegacyEventWriter"/>, and the only code that parses event text.</summary>
internal static class LegacyEventReader
{
    private const string Node = @"(?<node>\S+)";
    private const string Migration = @"#(?<migration>\d{1,18})";
    private const string Ids = @"#(?<id>\d{1,18})(?: and #(?<id>\d{1,18}))?";
    private const string Route = @"shard (?<shard>\d{1,9}) from node (?<from>\d{1,9}) to node (?<to>\d{1,9})";
    private const string Move =
        $@"(?<leadership>leadership of )?{Route}(?: for (?:that|leadership) of shard (?<swap>\d{{1,9}}))?";
    private const string Detail = "(?:: (?<detail>.*))?";
    private const string At = @"(?<at>\S+ \S+)";
    private const string Counts = @"; since (?<since>\S+ \S+): (?<count>\d{1,9}) avoided, (?<count>\d{1,9}) came as "
        + @"forecast, (?<count>\d{1,9}) came unforeseen, (?<count>\d{1,9}) forecast in vain";
    private const string Alert = $@"(?<severity>\w+) (?<alert>\w+)(?: node {Node})?(?: shard (?<shard>\d{{1,9}}))?"
        + @"(?: move m(?<migration>\d{1,18}))? since (?<at>\S+)";
    private const string Active = @"(?<active>the model of the start|model (?<activeId>\d{1,18})"
        + @"(?: \((?<activeNote>.*?)\))?)";
    private const string Other = @"(?<other>the model of the start|model (?<otherId>\d{1,18})"
        + @"(?: \((?<otherNote>.*?)\))?)";
    private const string Seconds = @"(?<seconds>\d{1,12})\.(?<tenths>\d) s";
    private const string Group = @"(?<replica>the meta group|shard (?<group>\d{1,9}))";
    private const string Before = @"(?:(?<before>\S+) \((?<beforeShards>\d{1,6})\)(?:, )?)+";
    private const string After = @"(?:(?<after>\S+) \((?<afterShards>\d{1,6})\)(?:, )?)+";

    /// <summary>A node that had not learned its name yet called itself by its number.</summary>
    private const string Self = @"(?<node>node \d+|\S+)";

    private static readonly string[] TimeFormats =
        [LegacyEventWriter.AlertTimeFormat, LegacyEventWriter.OverloadTimeFormat];

    private static readonly ILookup<string, (string Type, Regex Pattern)> Patterns = new[]
    {
        Pattern(NodeDown, $"{Node} went down"),
        Pattern(NodeUp, $"{Node} came back"),
        Pattern(NodeJoined, $@"{Node} entered as node (?<number>\d{{1,9}})"),
        Pattern(NodeRemoved, $@"{Node} \(node (?<number>\d{{1,9}})\) was removed"),
        Pattern(DrainStarted, $"node {Node} is drained"),
        Pattern(DrainStopped, $"node {Node} takes shards again"),
        Pattern(MigrationStarted, $@"{Migration} (?<kind>\w+) of {Route}{Detail}"),
        Pattern(MigrationDone, $"{Migration} Done{Detail}"),
        Pattern(MigrationFailed, $"{Migration} Failed{Detail}"),
        Pattern(RecommendationApproved, $"{Ids} approved: {Move}"),
        Pattern(ApprovalExpired, $@"{Ids} ran out although it was approved: [^(]*\({Move}\)"),
        Pattern(RecommendationVetoed, $@"{Ids} vetoed: {Move}; [a-z ]+ for (?<minutes>\d{{1,9}}) min{Detail}"),
        Pattern(RecommendationEvaluated, $"{Ids} judged: (?<verdict>.+)"),
        Pattern(OverloadAvoided, $"{Node}: the overload that was forecast for {At} was avoided{Counts}"),
        Pattern(OverloadAsForecast, $"{Node}: an overload came at {At} as forecast{Counts}"),
        Pattern(OverloadMissed, $"{Node}: an overload came at {At} that was not forecast{Counts}"),
        Pattern(OverloadFalseAlarm, $"{Node}: the overload that was forecast for {At} did not come[^;]*{Counts}"),
        Pattern(OverloadTotals, $"overloads{Counts}"),
        Pattern(AlertSent, $"told of {Alert}"),
        Pattern(AlertResolutionSent, $"told the end of {Alert}"),
        Pattern(ModelLoaded, $"{Other} runs along beside {Active}"),
        Pattern(ModelPromoted, $"{Active} acts, {Other} runs along{Detail}"),
        Pattern(ModelRolledBack, $"back to {Active}: {Other} is gone{Detail}"),
        Pattern(ModelDropped, $"{Other} is gone, {Active} stays{Detail}"),
        Pattern(ClusterBootstrapped, @"cluster (?<cluster>\S+): (?<nodes>\d{1,9}) nodes, (?<shards>\d{1,9}) shards"),
        Pattern(PolicyChanged, @"version (?<version>\d{1,18}) set"),
        Pattern(UsersChanged, @"version (?<version>\d{1,18}) set: (?<total>\d{1,9}) users"),
        Pattern(ReplicaCountChanged, @"the replica count was changed from (?<previous>\d{1,9}) to (?<total>\d{1,9})"),
        Pattern(MaintenanceStarted, $@"{Node} is in maintenance for (?<minutes>\d{{1,9}}) min"),
        Pattern(MaintenanceEnded, $"the maintenance of {Node} was ended"),
        Pattern(NodeRestarted, $"{Node} restarted with version (?<release>.+)"),
        Pattern(LeadersElected, $"[^;]+; they were led by {Before} and are now led by {After}"),
        Pattern(ProcessPaused, $"{Node}: the process stood still for {Seconds}, or got no core"),
        Pattern(RequestsSlow, $"{Node}: requests took up to {Seconds}"),
        Pattern(EventLoopStalled, $@"{Node}: a turn of the loop \((?<detail>.*)\) took {Seconds}"),
        Pattern(LogWriteStalled, $"{Node}: a write to the log's disk took {Seconds}"),
        Pattern(ReplicaCorrupt, $"{Self}: {Group}: (?<detail>.*); the replica is fetched anew from a peer"),
        Pattern(ReplicaUnrepairable, $"{Self}: {Group} has no other copy and cannot be repaired; .*"),
        Pattern(ReplicaRepaired, $@"{Self}: {Group}: replaced by a copy from a peer, at index (?<index>\d{{1,18}})"
            + $"(?<content>{LegacyEventWriter.SameContent}|{LegacyEventWriter.OtherContent})?"),
        Pattern(LogCorrupt, $"{Self}: the log: (?<detail>.*); what is live is moved away from it"),
        Pattern(LogRepaired, $"{Self}: the log: (?<detail>.*) is given up, nothing that was live is lost"),
    }.ToLookup(entry => KindOf(entry.Type));

    /// <summary>The event's fields, or null if its text has no known form.</summary>
    public static EventFields? Fields(this EventRecord record) => record.Data ?? Parse(record.Kind, record.Text);

    public static EventFields? Parse(string kind, string text)
    {
        foreach (var (type, pattern) in Patterns[kind])
        {
            if (pattern.Match(text) is { Success: true } match)
                return DataOf(type, match);
        }
        return null;
    }

    /// <summary>In .NET, \d also matches non-ASCII digits, which long.Parse rejects.</summary>
    private static (string Type, Regex Pattern) Pattern(string type, string pattern) =>
        (type, new Regex($@"^{pattern.Replace(@"\d", "[0-9]")}\z", RegexOptions.Singleline));

    private static EventFields DataOf(string type, Match match) => new(type)
    {
        Node = Text(match, "node"),
        NodeNumber = (int?)Number(match, "number"),
        Migration = Number(match, "migration"),
        Move = MoveOf(match),
        Recommendations = Numbers(match, "id") is [_, ..] ids ? [.. ids] : null,
        Help = Text(match, "verdict") is { } verdict ? HelpOf(verdict) : null,
        Minutes = (int?)Number(match, "minutes"),
        AtMs = Time(match, "at"),
        Overloads = Numbers(match, "count") is [var avoided, var foreseen, var missed, var inVain]
            ? new OverloadCounts(Time(match, "since") ?? 0, (int)avoided, (int)foreseen, (int)missed, (int)inVain)
            : null,
        Alert = Text(match, "alert") is { } alert
            ? new EventAlert(alert, Text(match, "severity")!, (int?)Number(match, "shard"))
            : null,
        ActiveModel = ModelOf(match, "active"),
        OtherModel = ModelOf(match, "other"),
        Cluster = Text(match, "cluster") is { } cluster
            ? new EventCluster(cluster, (int)Number(match, "nodes")!, (int)Number(match, "shards")!)
            : null,
        Version = Number(match, "version"),
        Count = (int?)Number(match, "total"),
        PreviousCount = (int?)Number(match, "previous"),
        Release = Text(match, "release"),
        Elections = match.Groups["before"].Success
            ? new EventElections(LeadersOf(match, "before"), LeadersOf(match, "after"))
            : null,
        DurationMs = (Number(match, "seconds") * 1000) + (Number(match, "tenths") * 100),
        Replica = ReplicaOf(match),
        Detail = Text(match, "detail"),
    };

    private static ImmutableList<EventLeader> LeadersOf(Match match, string group) =>
    [
        .. match.Groups[group].Captures.Zip(
            Numbers(match, group + "Shards"), (node, shards) => new EventLeader(node.Value, (int)shards)),
    ];

    private static EventReplica? ReplicaOf(Match match) => match.Groups["replica"].Success
        ? new EventReplica(
            (int)(Number(match, "group") ?? 0), Number(match, "index") ?? 0,
            Text(match, "content") is { } content ? content == LegacyEventWriter.SameContent : null)
        : null;

    private static EventMove? MoveOf(Match match)
    {
        if (Number(match, "from") is not { } from)
            return null;
        var kind = Enum.TryParse<MoveKind>(Text(match, "kind"), out var named) ? named
            : match.Groups["leadership"].Success ? MoveKind.LeaderTransfer : MoveKind.ReplicaMove;
        var swappedFor = (int)(Number(match, "swap") ?? 0);
        return new EventMove(kind, (int)Number(match, "shard")!, (int)from, (int)Number(match, "to")!, swappedFor);
    }

    private static MoveHelp HelpOf(string verdict) => Enum.GetValues<MoveHelp>()
        .FirstOrDefault(help => LegacyEventWriter.Verdict(help) == verdict, MoveHelp.CannotTell);

    private static EventModel? ModelOf(Match match, string group) => match.Groups[group].Success
        ? new EventModel(Number(match, group + "Id") ?? 0, Text(match, group + "Note") ?? "")
        : null;

    private static string? Text(Match match, string group) =>
        match.Groups[group] is { Length: > 0 } found ? found.Value : null;

    private static long? Number(Match match, string group) => Numbers(match, group) is [var number] ? number : null;

    private static long[] Numbers(Match match, string group) =>
        [.. match.Groups[group].Captures.Select(capture => long.Parse(capture.Value, CultureInfo.InvariantCulture))];

    private static long? Time(Match match, string group) => DateTimeOffset.TryParseExact(
        Text(match, group), TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        ? time.ToUnixTimeMilliseconds()
        : null;
}
