using ShardStore.Engine;

namespace ShardStore.Cli.Backup;

/// <summary>The state of a cluster at one time, from a single backup or from a continuous one.</summary>
internal interface IRestoreSource : IDisposable
{
    string ClusterId { get; }

    DateTimeOffset Time { get; }

    /// <summary>What the backup knows about versions that were assigned after <see cref="Time"/>.</summary>
    VersionBound Versions { get; }

    bool HasMetadata { get; }

    /// <exception cref="BackupException">It is missing or corrupt.</exception>
    BackupMetadata ReadMetadata();

    /// <summary>Reads and checks everything, so that a problem is found before any key is written.</summary>
    Task<IReadOnlyList<SourceShard>> PrepareAsync(string directory, CancellationToken stop);
}

/// <summary>A shard that can be opened again only after <see cref="UnpackedShard.Close"/>.</summary>
internal sealed record SourceShard(ShardRange Range, long Bytes, Func<Task<UnpackedShard>> OpenAsync);
