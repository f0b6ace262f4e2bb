namespace ShardStore.Cli.Backup;

/// <summary>What `ctl restore --json` prints.</summary>
internal sealed record RestoreReport
{
    public required string Directory { get; init; }

    /// <summary>Of the cluster that was backed up, and of the one restored into.</summary>
    public required string FromClusterId { get; init; }
    public required string IntoClusterId { get; init; }
    /// <summary>For a continuous backup, the time that was restored.</summary>
    public required DateTimeOffset BackupStarted { get; init; }
    public required int Shards { get; init; }
    public required long KeysWritten { get; init; }

    /// <summary>Keys whose time was over: not written, or gone before they could be read back.</summary>
    public required long KeysExpired { get; init; }

    /// <summary>Keys found again after they were written.</summary>
    public required long KeysReadBack { get; init; }

    /// <summary>True when values and ends were compared too, not only looked for.</summary>
    public required bool ValuesCompared { get; init; }

    public required int UsersRestored { get; init; }
    public required bool PolicyRestored { get; init; }

    public required int SettingsRestored { get; init; }

    /// <summary>Keys that were not written because the cluster has them.</summary>
    public required long KeysKept { get; init; }

    /// <summary>Keys of the backup that --exclude or --exclude-file has left out.</summary>
    public required long KeysExcluded { get; init; }

    /// <summary>Nothing was written, and the counts say what would have been.</summary>
    public required bool IsDryRun { get; init; }

    /// <summary>Of keys and values written.</summary>
    public required long UserBytes { get; init; }
    public required double Seconds { get; init; }
}
