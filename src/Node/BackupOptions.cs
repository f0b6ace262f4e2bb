namespace ShardStore.Node;

/// <summary>The continuous backup that a node's settings ask for. A value that is null stays as it is.</summary>
public sealed record ContinuousBackupOptions(string Location, int? RetentionSeconds, string? KeyFile);

/// <summary>The repository that a new cluster follows as a standby.</summary>
public sealed record StandbyOptions(string Location, string? KeyFile);
