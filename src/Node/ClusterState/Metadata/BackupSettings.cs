namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Where a continuous backup goes. Only the path of the key is stored, and no credentials.</summary>
public sealed record BackupSettings(string Location, long RetentionMs, string? KeyFile, long StartedMs);

/// <summary>Starts a continuous backup, or stops it if there are no settings.</summary>
public sealed record SetBackup(BackupSettings? Settings) : MetaCommand;
