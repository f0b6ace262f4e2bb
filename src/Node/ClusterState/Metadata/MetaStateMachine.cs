using System.Security.Cryptography;
using System.Text.Json;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>The machine behind group 0: applies commands to the cluster's state. Deterministic; refuses what is no
/// longer true instead of doing half of it.</summary>
public sealed class MetaStateMachine : IGroupMachine
{
    private const ulong FirstFreeIncarnation = 2;
    private ulong _index;
    private long _nowMs;

    public MetaStateMachine(IKeyValueStore store, long clockMs)
    {
        Store = store;
        ClockMs = clockMs;
        State = MetaState.Load(store);
        Map = State.ToShardMap();
    }

    public IKeyValueStore Store { get; private set; }
    public long ClockMs { get; private set; }
    public MetaState State { get; private set; }
    public ShardMap Map { get; private set; }

    /// <summary>On the loop, after each applied command, with the command; null when a snapshot replaced all.
    /// </summary>
    public event Action<MetaCommand?>? Changed;

    /// <summary>On the loop: a node cannot join yet, because automatic scaling is stopping nodes.</summary>
    public event Action? JoinDeferred;

    private MetaChange Change => new(State, Store, _index, _nowMs);

    /// <summary>The loop reads the state all the time.</summary>
    public bool MayRunInBackground => false;

    public bool Apply(ulong index, ReadOnlySpan<byte> payload, IProposal? waiting, Func<bool>? isOutOfTime = null)
    {
        var envelope = JsonSerializer.Deserialize(payload, MetaJson.Default.MetaEnvelope)!;
        _index = index;
        _nowMs = ClockMs = Math.Max(ClockMs, envelope.AtMs);
        var result = ApplyCommand(envelope.Command);
        if (result.Ok)
        {
            if (ChangesMap(envelope.Command))
            {
                Set(State.Cluster! with { Epoch = State.Cluster!.Epoch + 1 });
                Map = State.ToShardMap(Map);
            }
            Changed?.Invoke(envelope.Command);
        }
        else if (!result.IsFinal && envelope.Command is AdmitNode or ReplaceNode)
        {
            JoinDeferred?.Invoke();
        }
        (waiting as MetaProposal)?.OnApplied(result);
        return true;
    }

    /// <summary>All batches of load history, oldest first. They are read from the store one by one.</summary>
    public IEnumerable<byte[]> ReadHistory() => State.ReadHistory(Store);

    public IGroupMachine Beside(IKeyValueStore store, long clockMs) => new MetaStateMachine(store, clockMs);

    public void OnStoreReplaced(IKeyValueStore store, long clockMs)
    {
        Store = store;
        ClockMs = clockMs;
        State = MetaState.Load(store);
        Map = State.ToShardMap();
        Changed?.Invoke(null);
    }

    private static bool ChangesMap(MetaCommand command) =>
        command is not (AppendHistory or RecordEvent or SetPolicy or LoadModel or MoveModel or NoteProposals
            or ApproveRecommendation or KeepApproval or EndApproval or VetoRecommendation or JudgeRecommendation
            or SetLearning or SetUsers or ScriptChange or NoteCrossings or EnableSplits or SetParameters
            or SetBackup or SetPeerSecret or BeginPurge);

    private MetaResult ApplyCommand(MetaCommand command)
    {
        if (command is FoundCluster found)
            return Found(found);
        if (State.Cluster is null)
            return MetaResult.Refused("the cluster has not been bootstrapped yet");
        return command switch
        {
            ReportLeaders reported => Report(reported),
            StartMigration start => MigrationLedger.Start(Change, start),
            AdvanceMigration advance => MigrationLedger.Advance(Change, advance),
            SetReadPercent reads => MigrationLedger.SetReads(Change, reads),
            StartReshard start => ReshardLedger.Start(Change, start),
            AdvanceReshard advance => ReshardLedger.Advance(Change, advance),
            SpreadReads spread => ReshardLedger.Spread(Change, spread),
            NoteCrossings crossings => ReshardLedger.Note(Change, crossings),
            EnableSplits => ReshardLedger.Enable(Change),
            SetPolicy policy => Set(policy),
            SetDraining drain => MemberLedger.Drain(Change, drain),
            SetMaintenance maintenance => MemberLedger.Maintain(Change, maintenance),
            SetReplicaCount replicas => Set(replicas),
            AppendHistory history => Append(history),
            RecordEvent entry => Change.Record(entry),
            ReportNode report => MemberLedger.Report(Change, report.Node),
            AdmitNode admit => MemberLedger.Admit(Change, admit.Node, admit.Nonce),
            ReplaceNode replace => MemberLedger.Admit(Change, replace.Node, replace.Nonce, replace.Lost),
            RegisterAbsentNodes absent => MemberLedger.RegisterAbsent(Change, absent.Zone),
            RemoveNode remove => MemberLedger.Remove(Change, remove.Node),
            FinalizeUpgrade upgrade => UpgradeLedger.Finalize(Change, upgrade),
            RecoverCluster recover => RecoveryLedger.Apply(Change, recover),
            SetBackup backup => Set(backup),
            BeginPurge => PurgeLedger.Begin(Change),
            RoleChange role => RoleLedger.Apply(Change, role),
            CreateChangeStream create => ChangeStreamLedger.Create(Change, create),
            DeleteChangeStream delete => ChangeStreamLedger.Delete(Change, delete),
            SetScaling scaling => ScalingLedger.Apply(Change, scaling),
            LoadModel load => Load(load),
            MoveModel move => Move(move),
            SetLearning learning => Set(learning),
            SetParameters parameters => Set(parameters),
            SetUsers users => Set(users),
            SetPeerSecret peers => Set(peers.Secret),
            ScriptChange scripts => ScriptState.Apply(Change, scripts),
            NoteProposals proposals => RecommendationLedger.Note(Change, proposals),
            ApproveRecommendation approve => RecommendationLedger.Approve(Change, approve),
            KeepApproval keep => RecommendationLedger.Keep(Change, keep),
            EndApproval end => RecommendationLedger.End(Change, end),
            VetoRecommendation veto => RecommendationLedger.Veto(Change, veto),
            JudgeRecommendation judge => RecommendationLedger.Judge(Change, judge),
            _ => MetaResult.Refused($"unknown command {command.GetType().Name}"),
        };
    }

    private MetaResult Found(FoundCluster found)
    {
        if (State.Cluster is not null)
            return MetaResult.Refused("the cluster has already been bootstrapped");
        Set(new ClusterRecord(found.ClusterId, _nowMs, 1, FirstFreeIncarnation, 1, 1)
        {
            FoundingNodes = found.NodeCount,
            FinalizedLevel = (found as BootstrapAtLevel)?.Level ?? 0,
        });
        foreach (var shard in BootstrapLayout.Shards(found))
            State.Set(Store, _index, shard);
        var cluster = new EventCluster(found.ClusterId, found.NodeCount, found.Shards);
        var result = Change.Record(new EventFields(EventTypes.ClusterBootstrapped) { Cluster = cluster });
        return found is BootstrapAtLevel { StandbyOf: { } source } ? RoleLedger.Reseed(Change, source) : result;
    }

    private MetaResult Report(ReportLeaders reported)
    {
        foreach (var report in reported.Leaders)
        {
            if (State.Shards.TryGetValue(report.Shard, out var shard) && report.Term > shard.LeaderTerm)
                State.Set(Store, _index, shard with { LeaderNode = report.Node, LeaderTerm = report.Term });
            if (State.Reshards.Unmapped.TryGetValue(report.Shard, out shard) && report.Term > shard.LeaderTerm)
            {
                State.Reshards = State.Reshards.WithUnmapped(
                    Change, shard with { LeaderNode = report.Node, LeaderTerm = report.Term });
            }
        }
        return MetaResult.Success;
    }

    private MetaResult Set(SetReplicaCount replicas)
    {
        if (replicas.Count is < 1 or > SetReplicaCount.CountMax)
            return MetaResult.Refused($"replica count {replicas.Count}: must be 1 to {SetReplicaCount.CountMax}");
        if (replicas.IsInitial && State.Cluster!.ReplicaCount > 0)
            return MetaResult.Refused("the replica count is already set");
        var before = State.ReplicaCount;
        Set(State.Cluster! with { ReplicaCount = replicas.Count });
        return replicas.IsInitial || replicas.Count == before
            ? MetaResult.Success
            : Change.Record(
                new EventFields(EventTypes.ReplicaCountChanged) { Count = replicas.Count, PreviousCount = before });
    }

    private MetaResult Set(SetPolicy policy)
    {
        var current = State.Policy?.Version ?? 0;
        if (policy.Replaces is { } replaces && replaces != current)
            return MetaResult.Refused($"version {replaces}: the policy is now at version {current}; read it again");
        var next = Math.Max(current, State.Cluster!.NumberFloor) + 1;
        State.Set(Store, _index, new PolicyRecord(next, _nowMs, policy.Json));
        return Change.Record(new EventFields(EventTypes.PolicyChanged) { Version = next });
    }

    /// <summary>No event: there is one each quarter of an hour, and the record has its own list.</summary>
    private MetaResult Set(SetLearning command)
    {
        State.SetLearning(Store, _index, command.Learning);
        return MetaResult.Success;
    }

    private MetaResult Set(SetParameters parameters)
    {
        var cluster = State.Cluster!;
        var all = parameters.Values.UnionBy(cluster.Parameters ?? [], pair => pair.Key);
        Set(cluster with
        {
            Parameters = [.. all.OrderBy(pair => pair.Key, StringComparer.Ordinal)],
            ParametersVersion = cluster.ParametersVersion + 1,
        });
        return new MetaResult(true, "", cluster.ParametersVersion + 1);
    }

    private MetaResult Set(PeerSecret secret)
    {
        Set(State.Cluster! with { PeerSecret = State.Cluster.PeerSecret?.Merge(secret) ?? secret });
        return MetaResult.Success;
    }

    private MetaResult Set(SetBackup backup)
    {
        if (RoleRecord.Of(State.Cluster).Role != ClusterRole.Primary)
            return MetaResult.Refused("only a primary can change its continuous backup; see `ctl standby status`");
        Set(State.Cluster! with { Backup = backup.Settings });
        var type = backup.Settings is null ? EventTypes.BackupStopped : EventTypes.BackupStarted;
        return Change.Record(new EventFields(type) { Detail = backup.Settings?.Location });
    }

    private MetaResult Set(SetUsers users)
    {
        var current = State.Users?.Version ?? 0;
        if (users.Replaces != current)
        {
            var error = $"version {users.Replaces}: the users are now at version {current}";
            return new MetaResult(false, error, current);
        }
        // Sorted alike on every node, whatever its language.
        var next = new UserRecords(current + 1, users.Rules.WithComparers(StringComparer.Ordinal));
        if (next.Length > UserRecords.LengthMax)
        {
            return MetaResult.Refused($"the names and rules of all users would have {next.Length} characters; "
                + $"the limit is {UserRecords.LengthMax}");
        }
        State.Set(Store, _index, next);
        Change.Record(new EventFields(EventTypes.UsersChanged) { Version = next.Version, Count = next.Rules.Count });
        return new MetaResult(true, "", next.Version);
    }

    private MetaResult Load(LoadModel load)
    {
        var sha = Convert.ToHexStringLower(SHA256.HashData(load.Onnx));
        if (ModelRules.Refuse(State.Models, load, sha) is { } reason)
            return MetaResult.Refused(reason);
        var model = new ModelRecord(
            State.Models.Next, sha, load.Onnx.Length, _nowMs, load.Note, load.ByHand);
        State.PutModel(Store, _index, model.Number, load.Onnx);
        State.Set(Store, _index, State.Models.WithCandidate(model, _nowMs));
        Change.Record(new EventFields(EventTypes.ModelLoaded)
        {
            ActiveModel = State.Models.Acting.ToEvent(),
            OtherModel = model.ToEvent(),
        });
        return new MetaResult(true, "", model.Number);
    }

    private MetaResult Move(MoveModel move)
    {
        if (ModelRules.Refuse(State.Models, move) is { } reason)
            return MetaResult.Refused(reason);
        State.Set(Store, _index, State.Models.After(move.Step, _nowMs));
        return Change.Record(ModelRules.EventOf(move, State.Models));
    }

    private MetaResult Append(AppendHistory history)
    {
        if (!LoadBatchReader.TryReadExpiry(history.Batch, out var expires, out var error))
            return MetaResult.Refused(error!);
        State.AddHistory(Store, _index, history.Batch, (expires, _nowMs));
        return MetaResult.Success;
    }

    private void Set(ClusterRecord cluster) => Change.Set(cluster);
}

/// <summary>Waits for a command of the meta group.</summary>
public sealed class MetaProposal(Action<MetaResult> done) : IProposal
{
    public void OnApplied(MetaResult result) => done(result);

    public void OnLost() => done(MetaResult.Undecided("another leader took over; try again"));

    public void OnAbandoned() => done(MetaResult.Undecided(
        "the outcome is unknown; check the current state before you retry"));
}
