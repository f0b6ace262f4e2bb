using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>What can be done to the cluster's own state. Each is checked when applied, so that two proposers cannot
/// both win.</summary>
[JsonDerivedType(typeof(FoundCluster), "found")]
[JsonDerivedType(typeof(ReportLeaders), "leaders")]
[JsonDerivedType(typeof(StartMigration), "migrate")]
[JsonDerivedType(typeof(AdvanceMigration), "advance")]
[JsonDerivedType(typeof(SetReadPercent), "reads")]
[JsonDerivedType(typeof(SetPolicy), "policy")]
[JsonDerivedType(typeof(SetDraining), "drain")]
[JsonDerivedType(typeof(AppendHistory), "history")]
[JsonDerivedType(typeof(RecordEvent), "event")]
[JsonDerivedType(typeof(ReportNode), "node")]
[JsonDerivedType(typeof(AdmitNode), "admit")]
[JsonDerivedType(typeof(ReplaceNode), "replace")]
[JsonDerivedType(typeof(RegisterAbsentNodes), "absent")]
[JsonDerivedType(typeof(RemoveNode), "remove")]
[JsonDerivedType(typeof(LoadModel), "load-model")]
[JsonDerivedType(typeof(MoveModel), "move-model")]
[JsonDerivedType(typeof(SetLearning), "learning")]
[JsonDerivedType(typeof(NoteProposals), "proposals")]
[JsonDerivedType(typeof(ApproveRecommendation), "approve")]
[JsonDerivedType(typeof(KeepApproval), "keep-approval")]
[JsonDerivedType(typeof(EndApproval), "end-approval")]
[JsonDerivedType(typeof(VetoRecommendation), "veto")]
[JsonDerivedType(typeof(JudgeRecommendation), "judge")]
[JsonDerivedType(typeof(SetUsers), "users")]
[JsonDerivedType(typeof(SetPeerSecret), "peer-secret")]
[JsonDerivedType(typeof(SetReplicaCount), "replica-count")]
[JsonDerivedType(typeof(SetMaintenance), "maintenance")]
[JsonDerivedType(typeof(StartReshard), "reshard")]
[JsonDerivedType(typeof(AdvanceReshard), "advance-reshard")]
[JsonDerivedType(typeof(NoteCrossings), "crossings")]
[JsonDerivedType(typeof(EnableSplits), "enable-splits")]
[JsonDerivedType(typeof(SpreadReads), "spread-reads")]
[JsonDerivedType(typeof(StoreScript), "store-script")]
[JsonDerivedType(typeof(FlushScripts), "flush-scripts")]
[JsonDerivedType(typeof(AddLibraries), "add-libraries")]
[JsonDerivedType(typeof(DeleteLibrary), "delete-library")]
[JsonDerivedType(typeof(SetParameters), "parameters")]
[JsonDerivedType(typeof(BootstrapAtLevel), "bootstrap")]
[JsonDerivedType(typeof(FinalizeUpgrade), "finalize")]
[JsonDerivedType(typeof(SetBackup), "backup")]
[JsonDerivedType(typeof(RecoverCluster), "recover")]
[JsonDerivedType(typeof(SetScaling), "scaling")]
[JsonDerivedType(typeof(CreateChangeStream), "create-changes")]
[JsonDerivedType(typeof(DeleteChangeStream), "delete-changes")]
[JsonDerivedType(typeof(SetRole), "role")]
[JsonDerivedType(typeof(ReseedCluster), "role-reseed")]
[JsonDerivedType(typeof(CompletePromotion), "role-promote")]
[JsonDerivedType(typeof(BeginPurge), "purge")]
public abstract record MetaCommand
{
    /// <summary>A node exits when it applies a command that it does not know, so a command is proposed only if the
    /// cluster has enabled this feature. Null for the commands that the previous release knows.</summary>
    public virtual Feature? RequiredFeature() => null;
}

/// <summary>Stores values of CONFIG SET that apply to all nodes.</summary>
public sealed record SetParameters(ImmutableSortedDictionary<string, string> Values) : MetaCommand;

/// <summary>The first command of a cluster: shards spread evenly over the slots and the nodes 1 to
/// <paramref name="NodeCount"/>, which report their addresses themselves.</summary>
public record FoundCluster(string ClusterId, int NodeCount, int Shards, int Replicas) : MetaCommand
{
    /// <summary>The zone of each of these nodes, in the order of their numbers. Null places replicas without regard to
    /// zones, as releases before 1.2.0 do.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Zones { get; init; }
}

public sealed record LeaderReport(int Shard, int Node, ulong Term);

/// <summary>Who won elections; an older term than the known one is ignored.</summary>
public sealed record ReportLeaders(ImmutableArray<LeaderReport> Leaders) : MetaCommand;

public sealed record StartMigration(MoveKind Kind, int Shard, int From, int To, string Reason, double Urgency)
    : MetaCommand
{
    /// <summary>Version of the policy that called for it; null: an operator did.</summary>
    public long? PolicyVersion { get; init; }

    /// <summary>The recommendation that it carries out; null: an operator asked for it.</summary>
    public RecommendedStart? Recommended { get; init; }

    /// <summary>The other half of a swap: both start or none. Null: the move stands alone.</summary>
    public StartMigration? Return { get; init; }

    /// <summary>It brings the second shard of a merge to the nodes of the first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsForMerge { get; init; }
}

/// <summary>Refused unless the migration is in <paramref name="Expected"/> and the step is legal.</summary>
public sealed record AdvanceMigration(
    long Id, MigrationStage Expected, MigrationStage Next, long Bytes, ulong ContentHash, string Error) : MetaCommand
{
    public long WireBytes { get; init; }
}

/// <summary>Share of a moving shard's reads that clients should send to the destination.</summary>
public sealed record SetReadPercent(long Id, int Percent) : MetaCommand;

public sealed record SetPolicy(string Json) : MetaCommand
{
    /// <summary>Version that it takes the place of, refused when another came first; null = whichever is there.
    /// </summary>
    public long? Replaces { get; init; }
}

public sealed record SetDraining(int Node, bool Draining) : MetaCommand;

/// <summary>Sets how many replicas each shard should have. The planner then adds or removes replicas.</summary>
public sealed record SetReplicaCount(int Count) : MetaCommand
{
    public const int CountMax = 7;

    /// <summary>The count comes from an initial node's settings, and must not replace one that is set.</summary>
    public bool IsInitial { get; init; }
}

/// <summary>Puts a node into maintenance for the given time from now; 0 ends its maintenance.</summary>
public sealed record SetMaintenance(int Node, long DurationMs) : MetaCommand;

/// <summary>A compact batch of load roll-ups.</summary>
public sealed record AppendHistory(byte[] Batch) : MetaCommand
{
    /// <summary>From before, given by an operator; not what the controller has measured.</summary>
    public bool IsImport { get; init; }
}

public sealed record RecordEvent(string Kind, string Text) : MetaCommand
{
    /// <inheritdoc cref="EventRecord.Data"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public EventFields? Data { get; init; }

    public static RecordEvent Of(EventFields data) => new(EventTypes.KindOf(data.Type), data.Type) { Data = data };
}

/// <summary>A node's addresses, zone or capacity as it has started now.</summary>
public sealed record ReportNode(NodeRecord Node) : MetaCommand;

/// <summary>Takes a node into a founded cluster. Its number and id are the cluster's to give: the result's id is the
/// number. <paramref name="Nonce"/>: drawn by the node for this one entry, so that asking again is no second entry,
/// while a node that comes back with another disk is refused: it would have forgotten what it voted for.</summary>
public sealed record AdmitNode(NodeRecord Node, string Nonce) : MetaCommand;

/// <summary>Like <see cref="AdmitNode"/>, for a node whose name still belongs to the member with the number
/// <paramref name="Lost"/>. That member is renamed and drained.</summary>
public sealed record ReplaceNode(NodeRecord Node, string Nonce, int Lost) : MetaCommand;

/// <summary>Creates a record in <paramref name="Zone"/> for each initial node that has not registered, so that it is
/// repaired, drained and removed like any member that is down.</summary>
public sealed record RegisterAbsentNodes(string Zone) : MetaCommand;

/// <summary>Ends the membership of a node that holds nothing any more. Its number is never used again.</summary>
public sealed record RemoveNode(int Node) : MetaCommand;

/// <summary>A model for the demand forecaster, which first runs along beside the one that acts. The result's id is
/// its number.</summary>
/// <param name="Onnx">Its bytes, known to be a model that works.</param>
/// <param name="Note">What people call it.</param>
/// <param name="ByHand">True: the cluster neither promotes nor drops it by itself.</param>
public sealed record LoadModel(byte[] Onnx, string Note, bool ByHand) : MetaCommand;

/// <summary>Changes which model acts.</summary>
/// <param name="Step">What is done.</param>
/// <param name="Number">Model that the step is about, refused when it is another by now.</param>
/// <param name="Reason">For the record of events.</param>
public sealed record MoveModel(ModelStep Step, long Number, string Reason) : MetaCommand;

/// <summary>Replaces the <see cref="LearningRecord"/>. It is stored verbatim, so that replicas of different releases
/// store the same bytes whatever its format is.</summary>
public sealed record SetLearning(JsonElement Learning) : MetaCommand;

/// <summary>Who may use the cluster from now on: the rules of each user by name. Refused unless it takes the place of
/// version <paramref name="Replaces"/>; the result's id is the new one.</summary>
public sealed record SetUsers(ImmutableSortedDictionary<string, string> Rules, long Replaces) : MetaCommand;

/// <summary>What a proposer hears. <paramref name="Id"/> is the migration's where one was started, of a swap
/// that of the half which was named first.</summary>
public sealed record MetaResult(bool Ok, string Error, long Id)
{
    public static readonly MetaResult Success = new(true, "", 0);

    /// <summary>False when nobody decided: there was no leader, or the outcome is not known.</summary>
    public bool IsFinal { get; init; } = true;

    /// <summary>True when the command reached no leader, so that it is safe to propose it again.</summary>
    [JsonIgnore]
    public bool WasNotProposed { get; private init; }

    public static MetaResult NotProposed(string error) => Undecided(error) with { WasNotProposed = true };

    public static MetaResult Refused(string error) => new(false, error, 0);

    public static MetaResult Undecided(string error) => new(false, error, 0) { IsFinal = false };
}

/// <summary>A command and the proposer's wall clock, so that applying needs none.</summary>
public sealed record MetaEnvelope(long AtMs, MetaCommand Command);
