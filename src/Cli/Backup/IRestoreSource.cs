using ShardStore.Engine;
using ShardStore.Storage;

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

    /// <summary>Returns the shards, each of which must be inspected before any key is written.</summary>
    Task<IReadOnlyList<SourceShard>> PrepareAsync(string directory, CancellationToken stop);
}

/// <summary>A shard that can be opened again only after <see cref="UnpackedShard.Close"/>.</summary>
/// <param name="Range">Its slots.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="InspectAsync">Opens and verifies it, and shows every record to the visitor.</param>
/// <param name="OpenAsync">Opens it after it has been inspected.</param>
internal sealed record SourceShard(
    ShardRange Range, long Bytes, Func<IRecordVisitor, Task<UnpackedShard>> InspectAsync,
    Func<Task<UnpackedShard>> OpenAsync);
