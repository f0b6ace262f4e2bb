using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The version that a key had in a database, as one argument of an internal command. The database is in the
/// highest byte, so the argument for database 0 is the plain version that older releases expect.</summary>
public readonly record struct KeyVersion(int Database, ulong Version)
{
    public long Argument => (long)RecordTag.Add((byte)Database, Version);

    internal static KeyVersion Of(long argument) =>
        new(RecordTag.Of((ulong)argument), RecordTag.VersionOf((ulong)argument));
}
