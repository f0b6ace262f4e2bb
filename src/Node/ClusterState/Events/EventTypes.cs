namespace ShardStore.Node.ClusterState.Events;

/// <summary>The values of <see cref="EventFields.Type"/>. They are stored and served by the admin API, so they never
/// change.</summary>
public static class EventTypes
{
    public const string NodeDown = "nodeDown";
    public const string NodeUp = "nodeUp";
    public const string NodeJoined = "nodeJoined";
    public const string NodeRemoved = "nodeRemoved";
    public const string DrainStarted = "drainStarted";
    public const string DrainStopped = "drainStopped";
    public const string MigrationStarted = "migrationStarted";
    public const string MigrationDone = "migrationDone";
    public const string MigrationFailed = "migrationFailed";
    public const string ReshardStarted = "reshardStarted";
    public const string ReshardSwitched = "reshardSwitched";
    public const string ReshardFailed = "reshardFailed";
    public const string ReadsSpread = "readsSpread";
    public const string ReadsReturned = "readsReturned";
    public const string RecommendationApproved = "recommendationApproved";
    public const string ApprovalExpired = "approvalExpired";
    public const string RecommendationVetoed = "recommendationVetoed";
    public const string RecommendationEvaluated = "recommendationEvaluated";
    public const string OverloadAvoided = "overloadAvoided";
    public const string OverloadAsForecast = "overloadAsForecast";
    public const string OverloadMissed = "overloadMissed";
    public const string OverloadFalseAlarm = "overloadFalseAlarm";

    /// <summary>Repeats the totals before the event that holds them is discarded.</summary>
    public const string OverloadTotals = "overloadTotals";

    public const string AlertSent = "alertSent";
    public const string AlertResolutionSent = "alertResolutionSent";
    public const string ModelLoaded = "modelLoaded";
    public const string ModelPromoted = "modelPromoted";
    public const string ModelRolledBack = "modelRolledBack";
    public const string ModelDropped = "modelDropped";
    public const string ClusterBootstrapped = "clusterBootstrapped";
    public const string PolicyChanged = "policyChanged";
    public const string UsersChanged = "usersChanged";
    public const string UserAction = "userAction";
    public const string ReplicaCountChanged = "replicaCountChanged";
    public const string MaintenanceStarted = "maintenanceStarted";
    public const string MaintenanceEnded = "maintenanceEnded";
    public const string NodeRestarted = "nodeRestarted";
    public const string UpgradeFinalized = "upgradeFinalized";
    public const string BackupStarted = "backupStarted";
    public const string BackupStopped = "backupStopped";
    public const string RoleChanged = "roleChanged";
    public const string NodeLost = "nodeLost";
    public const string ScalingRecommended = "scalingRecommended";
    public const string ScaleOutStarted = "scaleOutStarted";
    public const string ScaleInStarted = "scaleInStarted";
    public const string ScalingDone = "scalingDone";
    public const string ScalingCanceled = "scalingCanceled";
    public const string ScalingFailed = "scalingFailed";
    public const string LeadersElected = "leadersElected";
    public const string ProcessPaused = "processPaused";
    public const string RequestsSlow = "requestsSlow";
    public const string EventLoopStalled = "eventLoopStalled";
    public const string LogWriteStalled = "logWriteStalled";
    public const string ReplicaCorrupt = "replicaCorrupt";
    public const string ReplicaUnrepairable = "replicaUnrepairable";
    public const string ReplicaRepaired = "replicaRepaired";
    public const string LogCorrupt = "logCorrupt";
    public const string LogRepaired = "logRepaired";

    /// <summary>The broader category of a type, which is all that releases before 1.2.0 recorded.</summary>
    public static string KindOf(string type) => type switch
    {
        NodeDown or NodeUp or NodeJoined or NodeRemoved => EventKinds.Node,
        DrainStarted or DrainStopped => EventKinds.Drain,
        MigrationStarted or MigrationDone or MigrationFailed => EventKinds.Migration,
        ReshardStarted or ReshardSwitched or ReshardFailed => EventKinds.Reshard,
        ReadsSpread or ReadsReturned => EventKinds.Reads,
        RecommendationApproved or ApprovalExpired or RecommendationVetoed or RecommendationEvaluated =>
            EventKinds.Recommendation,
        OverloadAvoided or OverloadAsForecast or OverloadMissed or OverloadFalseAlarm or OverloadTotals =>
            EventKinds.Overload,
        AlertSent or AlertResolutionSent => EventKinds.Notice,
        ModelLoaded or ModelPromoted or ModelRolledBack or ModelDropped => EventKinds.Model,
        ClusterBootstrapped => EventKinds.Bootstrap,
        PolicyChanged => EventKinds.Policy,
        UsersChanged => EventKinds.Users,
        UserAction => EventKinds.Audit,
        ReplicaCountChanged => EventKinds.Replicas,
        MaintenanceStarted or MaintenanceEnded => EventKinds.Maintenance,
        NodeRestarted => EventKinds.Restart,
        UpgradeFinalized => EventKinds.Upgrade,
        BackupStarted or BackupStopped or RoleChanged => EventKinds.Backup,
        NodeLost => EventKinds.Recovery,
        ScalingRecommended or ScaleOutStarted or ScaleInStarted or ScalingDone or ScalingCanceled or ScalingFailed =>
            EventKinds.Scaling,
        LeadersElected => EventKinds.Election,
        ProcessPaused or RequestsSlow or EventLoopStalled or LogWriteStalled => EventKinds.Stall,
        ReplicaCorrupt or ReplicaUnrepairable or LogCorrupt => EventKinds.Corruption,
        ReplicaRepaired or LogRepaired => EventKinds.Repair,
        _ => throw new ArgumentOutOfRangeException(nameof(type), type, "Unknown event type."),
    };
}

public static class EventKinds
{
    public const string Node = "node";
    public const string Drain = "drain";
    public const string Migration = "migration";
    public const string Reshard = "reshard";
    public const string Reads = "reads";
    public const string Recommendation = "recommendation";
    public const string Overload = "overload";
    public const string Notice = "notice";
    public const string Model = "model";
    public const string Bootstrap = "founded";
    public const string Policy = "policy";
    public const string Users = "users";
    public const string Audit = "audit";
    public const string Replicas = "replicas";
    public const string Maintenance = "maintenance";
    public const string Restart = "restart";
    public const string Upgrade = "upgrade";
    public const string Backup = "backup";
    public const string Recovery = "recovery";
    public const string Scaling = "scaling";
    public const string Election = "election";
    public const string Stall = "stall";
    public const string Corruption = "damage";
    public const string Repair = "repair";
}
