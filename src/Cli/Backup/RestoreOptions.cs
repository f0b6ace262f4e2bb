using ShardStore.Cli.Access;
using ShardStore.Engine;

namespace ShardStore.Cli.Backup;

/// <summary>What `ctl restore` was told.</summary>
internal sealed record RestoreOptions
{
    /// <summary>Admin API of any node of the cluster to restore into.</summary>
    public required Uri Admin { get; init; }
    public required BackupLocation From { get; init; }

    /// <summary>For a cluster whose clients must speak it.</summary>
    public required ClientTls Tls { get; init; }

    /// <summary>Where shards are unpacked.</summary>
    public required string TemporaryDirectory { get; init; }

    /// <summary>Also into a cluster that holds keys.</summary>
    public bool Merge { get; init; }

    /// <summary>Compare every value and end, beside looking for every key.</summary>
    public bool Verify { get; init; }

    public bool WithUsers { get; init; }
    public bool WithPolicy { get; init; }

    public bool WithSettings { get; init; }

    /// <summary>Restores only the keys that match this pattern, into a cluster that may be in use.</summary>
    public string? Match { get; init; }

    public KeyExclusions? Exclusions { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>The most shards that are restored at the same time.</summary>
    public int Jobs { get; init; } = 1;

    public bool Resumes { get; init; }

    /// <summary>The option --at as it was typed, because an age means another time in each run.</summary>
    public string? AtText { get; init; }
}

/// <summary>Which keys of a shard are written, and how.</summary>
internal sealed record KeyRules(byte[]? Pattern, bool KeepsExisting, bool ComparesValues, bool IsDryRun)
{
    /// <summary>Other clients may use the keys, so each must appear at once, and may be gone again when it is
    /// read.</summary>
    public bool IsLive => Pattern is not null || KeepsExisting;

    /// <summary>The keys are read back when all of the shard has been written, which also reveals evictions.</summary>
    public bool ReadsBackLater => !IsLive && !IsDryRun;

    /// <summary>The existing keys are those that an earlier run has written, so they must match the backup.</summary>
    public bool ComparesKept { get; init; }

    public KeyExclusions? Exclusions { get; init; }

    public bool Selects(ReadOnlySpan<byte> key) => Matches(key) && Exclusions?.Contains(key) != true;

    /// <summary>Whether the key would be selected if there were no exclusions.</summary>
    public bool Matches(ReadOnlySpan<byte> key) => Pattern is null || Glob.IsMatch(Pattern, key);
}
