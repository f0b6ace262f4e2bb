using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ShardStore.Balancer;
using ShardStore.Balancer.Gains;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace ShardStore.Node.ClusterState.Events;

/// <summary>What happened, as fields. Code reads these and never the wording of an event, so the wording can change.
/// Each of the <see cref="EventTypes"/> sets only the fields that apply to it.</summary>
public sealed record EventFields(string Type)
{
    /// <summary>The name of the node that the event is about.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public string? Node { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public int? NodeNumber { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public long? Migration { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public EventMove? Move { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public EventReshard? Reshard { get; init; }

    /// <summary>One recommendation, or both halves of a swap.</summary>
    [JsonIgnore(Condition = WhenWritingDefault)]
    public ImmutableList<long>? Recommendations { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public MoveHelp? Help { get; init; }

    /// <summary>How long a veto or a maintenance lasts.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public int? Minutes { get; init; }

    /// <summary>When an overload occurred or was expected, or when an alert started firing.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public long? AtMs { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public OverloadCounts? Overloads { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public EventAlert? Alert { get; init; }

    /// <summary>The forecast model that is active after the event.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public EventModel? ActiveModel { get; init; }

    /// <summary>The model that became the shadow model, or was dropped.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public EventModel? OtherModel { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public EventCluster? Cluster { get; init; }

    /// <summary>The new version of the policy or of the users.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public long? Version { get; init; }

    /// <summary>The number of users, the new replica count or the new number of nodes.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public int? Count { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public int? PreviousCount { get; init; }

    /// <summary>The version of the program that a node restarted with.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public string? Release { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public EventElections? Elections { get; init; }

    /// <summary>How long a stall lasted.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public long? DurationMs { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public EventReplica? Replica { get; init; }

    [JsonIgnore(Condition = WhenWritingNull)]
    public EventAudit? Audit { get; init; }

    /// <summary>A reason, an error, a file or the phase of an event loop, for people only.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public string? Detail { get; init; }
}

/// <summary>A move between two node numbers. <paramref name="SwappedFor"/> is the other shard of a swap, or 0.
/// </summary>
public sealed record EventMove(MoveKind Kind, int Shard, int From, int To, int SwappedFor = 0);

/// <summary>A split has one parent, and a merge has one child.</summary>
public sealed record EventReshard(long Id, ImmutableList<int> Parents, ImmutableList<int> Children);

/// <summary>The totals after an overload event, so that the newest event is enough to continue counting.</summary>
public sealed record OverloadCounts(long SinceMs, int Avoided, int Foreseen, int Missed, int InVain)
{
    /// <summary>Null until <c>Features.BalancingTotals</c> is enabled.</summary>
    [JsonIgnore(Condition = WhenWritingNull)]
    public BalancingTotals? Totals { get; init; }
}

/// <summary>The time in overload, and what the balancer's moves that ended by <paramref name="UntilMs"/> have cost.
/// </summary>
public sealed record BalancingTotals(long UntilMs)
{
    public OverloadSeconds OverLimit { get; init; }
    public OverloadSeconds OverCapacity { get; init; }
    public int LeaderTransfers { get; init; }
    public int Copies { get; init; }
    public int Reshards { get; init; }
    public int Failures { get; init; }
    public long CopiedBytes { get; init; }
    public double CopySeconds { get; init; }
}

public sealed record EventAlert(string Kind, string Severity, int? Shard)
{
    [JsonIgnore(Condition = WhenWritingNull)]
    public string? Tenant { get; init; }
}

/// <summary>The fields of a line of the audit log. All of them are printable ASCII.</summary>
public sealed record EventAudit(string User, string Address, string Action, string Target, string Outcome)
{
    public string Error { get; init; } = "";
}

/// <summary>Number 0 is the model that the nodes were started with.</summary>
public sealed record EventModel(long Number, string Note = "");

public sealed record EventCluster(string Id, int Nodes, int Shards);

/// <summary>The nodes that led the affected shards before and after a burst of elections.</summary>
public sealed record EventElections(ImmutableList<EventLeader> Before, ImmutableList<EventLeader> After);

public sealed record EventLeader(string Node, int Shards);

/// <summary>A corrupt or repaired replica. Shard 0 is the metadata group. After a repair, <paramref name="Index"/> is
/// the applied index, and <paramref name="IsIdentical"/> is null if the contents could not be compared.</summary>
public sealed record EventReplica(int Shard, long Index = 0, bool? IsIdentical = null);

/// <summary>Something that people should be able to look up later.</summary>
public sealed record EventRecord(long Id, long AtMs, string Kind, string Text)
{
    /// <summary>Null for free text, and for events that were stored before all nodes ran 1.2.0. Those are shown as
    /// their text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public EventFields? Data { get; init; }
}
