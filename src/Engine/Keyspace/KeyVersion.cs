using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The version that a key had in a database, as one argument of an internal command. The database is in the
/// highest byte, so the argument for database 0 is the plain version that older releases expect. The version of
/// a missing key is 0, or else a flag in that byte with the version that its shard had.</summary>
public readonly record struct KeyVersion(int Database, ulong Version)
{
    private const ulong MissingFlag = 1UL << 62;

    public long Argument => (long)RecordTag.Add((byte)Database, Version);

    /// <summary>The key was missing when its shard had this version.</summary>
    internal ulong? MissingSince => (Version & MissingFlag) != 0 ? Version - MissingFlag : null;

    internal static ulong Missing(ulong shardVersion) => MissingFlag | shardVersion;

    internal static KeyVersion Of(long argument) => new(
        RecordTag.Of((ulong)argument & ~MissingFlag),
        RecordTag.VersionOf((ulong)argument) | ((ulong)argument & MissingFlag));
}
